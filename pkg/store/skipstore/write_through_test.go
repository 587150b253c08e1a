package skipstore_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/store/skipstore"
)

// TestFlushedChunksAreReadFromTheCache has a member read blocks and skip indexes that another member has just stored.
func TestFlushedChunksAreReadFromTheCache(t *testing.T) {
	d := newDescribed(t)
	var want []string
	for _, q := range queries {
		want = append(want, d.run(q, 5000))
	}

	d.writeThrough = true
	d.open()
	for _, ref := range d.refs {
		object, err := d.Bucket.Get(d.ctx, schema.ChunkName{ChunkRef: ref, Layout: schema.Nested}.Key())
		require.NoError(t, err)
		_, err = d.store.PutObject(d.ctx, ref, object)
		require.NoError(t, err)
		require.NoError(t, d.store.SkipIndexes().PutDescribed(d.ctx, ref, object, nil))
	}
	require.NoError(t, d.store.SkipIndexes().FlushBuffer(d.ctx))
	written := maps.Clone(d.cache.objects)
	openOtherMember := func() {
		d.open()
		maps.Copy(d.cache.objects, written)
	}

	for i, q := range queries {
		openOtherMember()
		require.Equal(t, want[i], d.run(q, 5000), q)
		require.Zero(t, d.Whole+d.Ranges, q)
		require.Zero(t, d.metric("loki_chunk_store_fetched_chunks_total"), "no whole chunk is opened: %s", q)
	}

	// The bucket has what the cache has cut short, or has lost.
	slices := 0
	for key, value := range written {
		if !strings.HasPrefix(key, skipstore.BundlePrefix) {
			continue
		}
		slices++
		for _, rest := range [][]byte{value[:len(value)/2], nil} {
			openOtherMember()
			d.cache.objects[key] = rest
			require.Equal(t, want[0], d.run(queries[0], 5000))
			require.Zero(t, d.ChunkBytes)
			require.Zero(t, d.metric("loki_chunk_store_fetched_chunks_total"))
		}
	}
	require.Greater(t, slices, 1)
}
