package compactor

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
)

// unwritableBucket fails every put.
type unwritableBucket struct{ objstore.Bucket }

func (unwritableBucket) Put(context.Context, string, []byte) error { return errors.New("unavailable") }

func TestUnreleasedLockDoesNotFailTheStop(t *testing.T) {
	inDeletingWorld(t, func(t *testing.T, w *world, _ time.Time) {
		w.run()
		w.comp.lock.bucket = unwritableBucket{w.bucket}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		require.NoError(t, w.comp.Run(ctx))
	})
}
