package compactor

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store"
	"logstore/pkg/store/skipstore"
)

// countedReads counts the requests that read objects.
type countedReads struct {
	objstore.Bucket
	heads, gets atomic.Int64
}

func (b *countedReads) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	b.heads.Add(1)
	return b.Bucket.Stat(ctx, key)
}

func (b *countedReads) Get(ctx context.Context, key string) ([]byte, error) {
	b.gets.Add(1)
	return b.Bucket.Get(ctx, key)
}

func (b *countedReads) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	b.gets.Add(1)
	return b.Bucket.GetRange(ctx, key, offset, length)
}

func TestSmallLoneChunksCostNoRequests(t *testing.T) {
	const jobs = 2 * minSizeLookup
	run := func(t *testing.T, damaged bool) (heads, gets int64) {
		w := newWorldIn(t, schema.StoreBoltDB, func(cfg *Config, _ *limits.Limits) {
			cfg.MergeAfter, cfg.ChunkEncoding = 48*time.Hour, compress.Zstd
		})
		time.Sleep(12 * time.Hour)
		old := time.Now().Add(-4 * 24 * time.Hour)
		for i := range jobs {
			w.put("acme", app(fmt.Sprint("job", i)), model.Entry{Timestamp: old.UnixNano(), Line: "finished"})
		}
		w.putLarge("described", old, compress.Zstd)
		var refs []model.ChunkRef
		require.NoError(t, w.store.EachChunk(t.Context(), func(name schema.ChunkName, _ int64) error {
			refs = append(refs, name.ChunkRef)
			return nil
		}))
		w.describe(refs...)()
		w.putLarge("undescribed", old, compress.Zstd)
		w.flush()
		if damaged {
			key := w.keys(skipstore.BundlePrefix)[0]
			bundle, err := w.bucket.Get(t.Context(), key)
			require.NoError(t, err)
			require.NoError(t, w.bucket.Put(t.Context(), key, make([]byte, len(bundle))))
		}

		counted := &countedReads{Bucket: w.bucket}
		var err error
		w.deps.Chunks, err = store.New(store.Deps{
			Periods:     w.periods,
			Stores:      map[string]store.ObjectStore{schema.Filesystem: {Bucket: counted, Filesystem: true}},
			SkipIndexes: skipstore.DefaultConfig,
		})
		require.NoError(t, err)
		w.restart()
		time.Sleep(w.cfg.Interval)
		w.run()
		dense, _ := w.denseChunks()
		require.Equal(t, 2, dense, "large chunks are compressed again, with or without a skip index")
		return counted.heads.Load(), counted.gets.Load()
	}
	synctest.Test(t, func(t *testing.T) {
		heads, gets := run(t, false)
		require.EqualValues(t, 2, heads, "the large chunks")
		require.LessOrEqual(t, gets, int64(4), "the large chunks and the bundle")
	})
	if !testing.Short() {
		synctest.Test(t, func(t *testing.T) {
			heads, _ := run(t, true)
			require.EqualValues(t, jobs+2, heads, "a damaged bundle tells no size")
		})
	}
}
