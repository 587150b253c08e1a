package objstore_test

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

func TestWriteGuard(t *testing.T) {
	b := objstore.Guarded(objstoretest.NewMemory())
	var refusal error
	ctx := objstore.WithWriteGuard(t.Context(), func() error { return refusal })
	require.NoError(t, b.Put(ctx, "a", []byte("first")))

	refusal = errors.New("the lease has ended")
	require.ErrorIs(t, b.Put(ctx, "a", []byte("second")), refusal)
	require.ErrorIs(t, b.Create(ctx, "b", nil), refusal)
	require.ErrorIs(t, b.Delete(ctx, "a"), refusal)
	body, err := b.Get(ctx, "a")
	require.NoError(t, err)
	require.Equal(t, "first", string(body))
	require.NoError(t, b.Create(t.Context(), "b", nil))
}
