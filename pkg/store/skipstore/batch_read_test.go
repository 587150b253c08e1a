package skipstore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// TestWithoutMemory checks that no more of the chunks is read if no skip index stays in memory.
func TestWithoutMemory(t *testing.T) {
	d := newPacked(t)
	fetched := func() float64 { return d.metric("loki_chunk_store_fetched_chunk_bytes_total") }
	for _, q := range queries {
		d.cfg.CacheBytes = 64 << 20
		d.open()
		want, read := d.run(q, 5000), fetched()
		d.cfg.CacheBytes = 0
		d.open()
		require.Equal(t, want, d.run(q, 5000), q)
		require.Equal(t, read, fetched(), "of chunks: %s", q)
		require.Zero(t, d.results("missing"), q)
	}
}

// TestSingleChunk reads the skip index of a chunk that is not part of a batch, without requests for objects that do not exist.
func TestSingleChunk(t *testing.T) {
	d := newDescribed(t)
	d.cache = nil
	d.bundle(0, d.refs[1:]...)
	d.open()
	blockIndex := func(i int) bool {
		t.Helper()
		d.Reset()
		o, err := d.store.Chunk(d.refs[i]).BlockIndex(d.ctx, nil, skipindex.Filters)
		require.NoError(t, err)
		return o != nil
	}
	require.True(t, blockIndex(2))
	require.Equal(t, []int{1, 1, 0}, []int{d.Lists, d.Ranges, d.Whole}, "the list and the bundle, which is small")
	for i := range d.refs {
		require.Equal(t, i > 0, blockIndex(i))
		require.Zero(t, d.Ranges+d.Whole)
		require.Equal(t, i == 0, d.Lists > 0, "shared objects are listed for the chunk that the bundle lacks")
	}
}

// TestForgottenSkipIndexes reads skip indexes from their bundle that were evicted from memory after a query began.
func TestForgottenSkipIndexes(t *testing.T) {
	d := newPacked(t)
	known, _ := d.store.Chunk(d.refs[4]).BlockIndex(d.ctx, nil, skipindex.Filters)
	require.NotNil(t, known)
	streams, err := d.store.Select(d.ctx, logql.Selection{Interval: model.Interval{Start: midnight, End: at(describedLines)}})
	require.NoError(t, err)
	for range 2 {
		for _, s := range streams {
			for _, p := range s.Chunks {
				o, err := p.BlockIndex(d.ctx, nil, skipindex.Filters)
				require.NoError(t, err)
				require.NotNil(t, o)
				for _, ref := range d.refs {
					d.store.SkipIndexes().Forget(ref)
				}
			}
		}
	}
	require.Zero(t, d.Whole)
}
