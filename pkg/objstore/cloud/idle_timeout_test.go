package cloud

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// stalling is a bucket in whose reads no byte moves.
type stalling struct{ objstore.Bucket }

func (stalling) Get(ctx context.Context, _ string) ([]byte, error) {
	attempt, dog := newIdleTimeout(ctx, time.Minute)
	defer dog.stop()
	<-attempt.Done()
	return nil, requestError(ctx, attempt, errors.New("canceled"))
}

// TestOneReadHangs checks that a read that stalls is given up though others work, if a query can do without it.
func TestOneReadHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner := stalling{objstoretest.NewMemory()}
		b := objstore.Retried(inner, objstore.DefaultBackoffConfig(), slog.New(slog.DiscardHandler), nil)
		ctx := objstore.RetryUntilDone(objstore.WithUnavailableTimeout(t.Context(), objstore.ShortUnavailableTimeout))
		begin := time.Now()
		_, err := b.Get(ctx, "a")
		require.ErrorIs(t, err, objstore.ErrUnavailable)
		require.ErrorIs(t, err, objstore.ErrGaveUp)
		require.Equal(t, shortStall, time.Since(begin))
	})
}
