package chunktest

import (
	"fmt"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Expected says what a chunk holds and knows. The suite also fails if the chunk knows less, so that a source cannot
// lose a method to the defaults of logql.Unindexed.
type Expected struct {
	// Entries are the visible entries, at least two, with ascending timestamps. Their metadata are not compared.
	Entries []model.Entry
	// Sizes are the kinds that the chunk knows after it was read.
	Sizes []logql.SizeKind
	// Stored is set if the chunk has the identity of an object in the bucket.
	Stored bool
	// Indexed is set if the chunk has a block index, and Resident if its last block is read without waiting.
	Indexed  bool
	Resident bool
	// Replica is set if the chunk can be compared with those of other members.
	Replica bool
}

// HideBefore is deletes.HideBefore, which belongs to a higher layer.
type HideBefore func(chunks []logql.LazyChunk, oldest int64) []logql.LazyChunk

// AcceptanceTest checks a chunk that hides nothing: as it is, under a mask, and with a second filter in that mask.
func AcceptanceTest(t *testing.T, c logql.LazyChunk, want Expected, hide HideBefore) {
	require.Nil(t, c.Mask())
	check(t, c, want)

	_, hidden, _ := c.Identity().CacheKey()
	keys := []string{hidden}
	for _, n := range []int{len(want.Entries) / 2, len(want.Entries) - 1} {
		masked := hide([]logql.LazyChunk{c}, want.Entries[n].Timestamp)[0]
		require.NotNil(t, masked.Mask())
		require.Equal(t, c.Key(), masked.Key())
		check(t, masked, Expected{Entries: want.Entries[n:], Stored: want.Stored, Indexed: want.Indexed})

		if _, hidden, ok := masked.Identity().CacheKey(); ok {
			require.NotContains(t, keys, hidden, "each mask has a key of its own")
			require.Contains(t, hidden, keys[0], "a mask keeps the processed delete requests in the key")
			keys = append(keys, hidden)
		}
		c = masked
	}
}

func check(t *testing.T, c logql.LazyChunk, want Expected) {
	var pins mapped.Pins
	defer pins.Release()
	first, last := c.Bounds()
	require.LessOrEqual(t, first, want.Entries[0].Timestamp)
	require.GreaterOrEqual(t, last, want.Entries[len(want.Entries)-1].Timestamp)
	checkSizes(t, c, want.Entries) // Some are known only before a read.

	opened, err := c.Open(t.Context())
	require.NoError(t, err)
	checkEntries(t, opened, want.Entries)

	index, err := c.BlockIndex(t.Context(), &pins, skipindex.Whole)
	require.NoError(t, err)
	require.Equal(t, want.Indexed, index != nil, "block index")
	for _, index := range []logql.BlockIndex{index, c.CachedBlockIndex(&pins, skipindex.Whole)} {
		if index != nil {
			checkIndex(t, index, c.Mask(), want.Entries)
			require.Equal(t, want.Resident, index.Resident(len(index.Blocks())-1), "resident")
		}
	}

	require.Equal(t, want.Replica, c.Replica() != nil, "replica")
	if want.Replica {
		index, err := c.Replica().ReplicaIndex(t.Context())
		require.NoError(t, err)
		checkIndex(t, index, nil, want.Entries)
	}

	_, _, cacheable := c.Identity().CacheKey()
	require.Equal(t, want.Stored, cacheable, "key for caches")
	_, fetchable := c.Identity().Ref()
	require.Equal(t, want.Stored && c.Mask() == nil, fetchable, "reference")

	require.ElementsMatch(t, want.Sizes, checkSizes(t, c, want.Entries), "known sizes")
	if c.Mask() != nil {
		require.Nil(t, c.AsBlock(&pins), "the bounds of fields include hidden entries")
	}
	checkSearch(t, c, want.Entries[0])
	checkSearch(t, c, want.Entries[len(want.Entries)-1])
}

func checkEntries(t *testing.T, c *chunk.Chunk, want []model.Entry) {
	var got []model.Entry
	it := chunk.Iterate(c)
	defer it.Close()
	for it.Next() {
		got = append(got, model.Entry{Timestamp: it.Timestamp(), Line: string(it.Line())})
	}
	require.NoError(t, it.Err())
	require.Len(t, got, len(want))
	same := func(a, b model.Entry) bool { return a.Timestamp == b.Timestamp && a.Line == b.Line }
	require.True(t, slices.EqualFunc(got, want, same), "the entries differ")
}

// checkIndex reads each block alone, and compares it with its description. The mask may be nil.
func checkIndex(t *testing.T, index logql.BlockIndex, mask logql.Mask, want []model.Entry) {
	var all chunk.Chunk
	for i := range index.Blocks() {
		read, err := index.Read(t.Context(), []int{i}, logql.ReadOptions{})
		require.NoError(t, err)
		require.Len(t, read.Blocks, 1)
		b, described := &read.Blocks[0], &index.Blocks()[i]
		if mask == nil || !mask.Touches(described) {
			require.Equal(t, described.Entries, b.Entries)
			require.GreaterOrEqual(t, index.Size(i), b.Size)
		}
		if b.Entries > 0 {
			require.LessOrEqual(t, described.MinTime, b.MinTime)
			require.GreaterOrEqual(t, described.MaxTime, b.MaxTime)
			all.Blocks = append(all.Blocks, *b)
		}
	}
	checkEntries(t, &all, want)

	if cached := index.CachedBlock(nil); cached != nil {
		checkEntries(t, &chunk.Chunk{Blocks: []chunk.Block{*cached}}, want)
	}
}

// checkSizes returns the kinds that a chunk knows.
func checkSizes(t *testing.T, c logql.LazyChunk, want []model.Entry) (known []logql.SizeKind) {
	lineBytes := int64(0)
	for _, e := range want {
		lineBytes += int64(len(e.Line))
	}
	for kind := range logql.SizeKinds {
		sizes := c.Sizes(kind)
		if !sizes.Known() {
			continue
		}
		known = append(known, kind)
		require.Equal(t, kind != logql.IndexSize && kind != logql.MemorySize, sizes.Exact())
		if kind != logql.MemorySize {
			require.Len(t, want, sizes.Entries)
		}
		if kind == logql.BlockStats || kind == logql.Totals {
			require.Equal(t, want[0].Timestamp, sizes.First)
			require.Equal(t, want[len(want)-1].Timestamp, sizes.Last)
		}
		if kind == logql.BlockStats {
			require.Equal(t, lineBytes, sizes.LineBytes)
		} else if kind != logql.EntryCount {
			require.Positive(t, sizes.Bytes)
		}
	}
	return known
}

// checkSearch shows that a search for the line of a visible entry does not rule the chunk out.
func checkSearch(t *testing.T, c logql.LazyChunk, e model.Entry) {
	query, err := syntax.ParseStoredLog(fmt.Sprintf(`{app="any"} |= %q`, e.Line))
	require.NoError(t, err)
	pipe, err := pipeline.Build(query.Stages)
	require.NoError(t, err)
	predicates := pipe.Predicates(labels.EmptyLabels())

	_, skipped := c.CanSkip(predicates, e.Timestamp, e.Timestamp)
	require.False(t, skipped)
	if search := skipindex.SeekIDs(predicates); search != nil {
		_, lacks := c.LacksIDs(t.Context(), search, skipindex.Whole)
		require.False(t, lacks)
	}
}

// Entries returns so many entries with IDs, one for each second after a time.
func Entries(after int64, n int) []model.Entry {
	entries := make([]model.Entry, n)
	for i := range entries {
		id := uint64(i+1) * 0x9e3779b97f4a7c15
		entries[i].Timestamp = after + int64(i+1)*1e9
		entries[i].Line = fmt.Sprintf("request finished n=%d trace=%016x%016x", i, id, id*id)
	}
	return entries
}
