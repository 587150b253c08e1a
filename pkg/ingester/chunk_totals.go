package ingester

import (
	"bytes"
	"slices"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/logline"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

// chunkTotals counts the entries of a chunk as they arrive, so that a volume of very many streams needs no plan for
// each of them. It covers the usual chunk: its entries arrive in order, so none is a duplicate, and they have no
// metadata other than levels, so a bitmap knows the distinct texts. Any other chunk is counted by the first query
// that needs its totals (chunk_recount.go).
type chunkTotals struct {
	// covered is the part of memChunk.size that is counted. Once it falls behind, it stays behind.
	covered int
	entries int
	// size is the sum of chunk.Block.Size.
	size int
	// levels has a bit for each logline.Level that some entry has.
	levels uint16
}

// pairBytes is what a pair of metadata adds to chunk.Block.Size.
const pairBytes = 8

// addBatch adds a batch to the totals, before it is added to the size and the bounds of the chunk.
func (t *chunkTotals) addBatch(before *chunkContent, r *entryBatch, data []byte, pairs *[]model.Pair) {
	followsAll := before.size == 0 || r.Oldest > before.last
	if t.covered == before.size && followsAll && t.add(r.Kind(), data, pairs) {
		t.covered += len(data)
	}
}

// add counts the entries of a batch, and reports whether the totals still hold. pairs is scratch memory.
func (t *chunkTotals) add(kind byte, data []byte, pairs *[]model.Pair) bool {
	// tied has the lines with the timestamp last. They are distinct entries if they differ.
	var room [8][]byte
	tied, last := room[:0], int64(0)
	for len(data) > 0 {
		ts, line, rest, err := chunk.ReadEntry(data)
		if *pairs = (*pairs)[:0]; err == nil && kind == writeapi.KindWithMetadata {
			*pairs, rest, err = chunk.ReadPairs(rest, *pairs)
		}
		if err != nil || !t.addLevel(*pairs) {
			return false
		}

		if ts > last {
			tied = tied[:0]
		}
		isLine := func(other []byte) bool { return bytes.Equal(other, line) }
		if ts < last || len(tied) == len(room) || slices.ContainsFunc(tied, isLine) {
			return false
		}
		tied, last, data = append(tied, line), ts, rest
		t.entries++
		t.size += len(line) + pairBytes*len(*pairs)
	}
	return true
}

// addLevel notes the level of an entry. It reports false if the entry has other metadata.
func (t *chunkTotals) addLevel(metadata []model.Pair) bool {
	if len(metadata) == 0 {
		return true
	}
	if hasAttributes(metadata) || metadata[0].Name != logline.DetectedLevel {
		return false
	}
	for level := logline.Trace; level < logline.Levels; level++ {
		if level.String() == metadata[0].Value {
			t.levels |= 1 << level
			return true
		}
	}
	return false
}

// texts is chunk.Chunk.Texts of the entries.
func (t *chunkTotals) texts() int {
	if t.levels == 0 {
		return 0
	}
	size := len(logline.DetectedLevel)
	for level := range logline.Levels {
		if t.levels>>level&1 != 0 {
			size += len(level.String())
		}
	}
	return size
}

// entryTotals are the fields of logql.Totals.
type entryTotals struct {
	First   int64
	Last    int64
	Entries int
	Bytes   int64
}

// totals reads nothing but memory. It may include entries that have arrived since Select.
func (v *chunkView) totals() (_ entryTotals, ok bool) {
	p := v.p
	p.stream.mu.Lock()
	t := &p.summaries.totals
	totals := entryTotals{First: p.first, Last: p.last, Entries: t.entries, Bytes: int64(t.size + t.texts())}
	covered := t.covered == p.size
	p.stream.mu.Unlock()
	if covered || !v.selection.oneOfMany {
		return totals, covered
	}
	return p.recount()
}
