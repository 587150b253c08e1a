package store

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// mutableBucket accepts requests and, while it is mute, never responds.
type mutableBucket struct {
	objstore.Bucket
	mute atomic.Bool
}

func (b *mutableBucket) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	if b.mute.Load() {
		<-ctx.Done()
		return objstore.ObjectInfo{}, ctx.Err()
	}
	return b.Bucket.Stat(ctx, key)
}

// TestBucketIsBack omits recent chunks while the bucket is unresponsive, and reads them again as soon as it responds.
func TestBucketIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &mutableBucket{Bucket: objstoretest.NewMemory()}
		bucket := objstore.FailWhenUnavailable(b)
		s := &Store{deps: Deps{WithoutLost: true}, downloads: &downloadPlaces{}}
		readOf := func(at int64) error {
			return s.fetch(t.Context(), model.ChunkRef{From: at, Through: at}, func(ctx context.Context) error {
				if _, err := bucket.Stat(ctx, "chunk"); !errors.Is(err, objstore.ErrNotFound) {
					return err
				}
				return nil
			})
		}
		now := time.Now().UnixMilli()
		read := func() error { return readOf(now) }
		require.NoError(t, read())
		b.mute.Store(true)
		begin := time.Now()
		require.ErrorIs(t, read(), errUnavailable)
		require.Less(t, time.Since(begin), 2*time.Second)
		begin = time.Now()
		require.ErrorIs(t, read(), errUnavailable)
		require.Zero(t, time.Since(begin), "others need not wait")
		begin = time.Now()
		require.ErrorIs(t, readOf(now-recent.Milliseconds()), objstore.ErrUnavailable, "old chunks are nowhere else")
		require.Less(t, time.Since(begin), objstore.UnavailableTimeout)
		begin = time.Now()
		bucketOnly := logql.WithMemoryAnswers(t.Context(), func() bool { return false })
		require.ErrorIs(t, s.fetch(bucketOnly, model.ChunkRef{From: now, Through: now}, func(ctx context.Context) error {
			_, err := bucket.Stat(ctx, "chunk")
			return err
		}), objstore.ErrUnavailable, "memory has nothing that is asked for")
		require.Less(t, time.Since(begin), objstore.UnavailableTimeout)
		b.mute.Store(false)
		time.Sleep(3 * time.Second)
		require.NoError(t, read())
	})
}
