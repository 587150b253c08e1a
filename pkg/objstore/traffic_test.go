package objstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

func TestTrafficCountsTheRequestsOfItsContext(t *testing.T) {
	b := objstore.Metered(objstoretest.NewMemory(), objstore.StoreKind{Name: "memory"}, 0, nil)
	require.NoError(t, b.Put(t.Context(), "key", []byte("0123456789")))

	var traffic objstore.Traffic
	ctx := objstore.WithTraffic(t.Context(), &traffic)
	_, err := b.GetRange(ctx, "key", 2, 4)
	require.NoError(t, err)
	_, err = b.GetRange(ctx, "absent", 0, 4)
	require.ErrorIs(t, err, objstore.ErrNotFound)

	require.EqualValues(t, 2, traffic.Requests.Load())
	require.EqualValues(t, 4, traffic.Bytes.Load())
}
