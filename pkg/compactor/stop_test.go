package compactor

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// unwritableBucket fails every put once it is broken.
type unwritableBucket struct {
	objstore.Bucket
	broken bool
}

func (b *unwritableBucket) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	if b.broken {
		return errors.New("unavailable")
	}
	return b.Bucket.Put(ctx, key, body, opts...)
}

func TestUnreleasedLockDoesNotFailTheStop(t *testing.T) {
	inDeletingWorld(t, func(t *testing.T, w *world, _ time.Time) {
		b := &unwritableBucket{Bucket: w.bucket}
		w.comp = w.member("compactor", b)
		w.run()
		b.broken = true
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		require.NoError(t, w.comp.Run(ctx))
	})
}
