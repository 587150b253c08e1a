package schema

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/model"
)

// Series is a stream as found in an index: its labels, and the chunks that match a lookup.
type Series struct {
	ID     SeriesID
	Labels labels.Labels
	Chunks []ChunkName
}

// IndexEntry is one chunk of a stream, to be added to an index.
type IndexEntry struct {
	Ref    model.ChunkRef
	Labels labels.Labels
	// KB and Entries are the chunk's size, as in ChunkName. Zero entries mean that the size is unknown.
	KB, Entries uint32
}

// SortChunks sorts chunks by time and drops duplicates: several tables and files contain the same chunk. A list that is
// sorted and free of duplicates is not written to.
func SortChunks(chunks []ChunkName) []ChunkName {
	ordered := true
	for i := 1; i < len(chunks) && ordered; i++ {
		ordered = compareChunks(&chunks[i-1], &chunks[i]) < 0
	}
	if ordered {
		return chunks
	}
	slices.SortFunc(chunks, func(a, b ChunkName) int { return compareChunks(&a, &b) })
	return slices.CompactFunc(chunks, func(a, b ChunkName) bool { return a.ChunkRef == b.ChunkRef })
}

func compareChunks(a, b *ChunkName) int {
	switch {
	case a.From != b.From:
		return cmp.Compare(a.From, b.From)
	case a.Through != b.Through:
		return cmp.Compare(a.Through, b.Through)
	case a.Fingerprint != b.Fingerprint:
		return cmp.Compare(a.Fingerprint, b.Fingerprint)
	}
	return cmp.Compare(a.Checksum, b.Checksum)
}

// Compare orders ids as the rows of a table are ordered.
func (id *SeriesID) Compare(other *SeriesID) int { return bytes.Compare(id[:], other[:]) }
