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

// MergeSeries merges lists of series, each ascending by id without duplicates, into one such list. The chunks of equal
// series are sorted and deduplicated. The lists must not be used afterwards.
func MergeSeries(lists ...[]Series) []Series {
	lists = slices.DeleteFunc(lists, func(l []Series) bool { return len(l) == 0 })
	for len(lists) > 1 {
		// Pairs are merged, so each series is copied log2(len(lists)) times.
		half := lists[:0]
		for i := 0; i < len(lists); i += 2 {
			if i+1 < len(lists) {
				half = append(half, mergeTwo(lists[i], lists[i+1]))
			} else {
				half = append(half, lists[i])
			}
		}
		clear(lists[len(half):]) // Otherwise the lists of all rounds would stay in memory until the last round ends.
		lists = half
	}
	if len(lists) == 0 {
		return nil
	}
	for i := range lists[0] {
		lists[0][i].Chunks = SortChunks(lists[0][i].Chunks)
	}
	return lists[0]
}

func mergeTwo(a, b []Series) []Series {
	out := make([]Series, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		switch c := a[0].ID.Compare(&b[0].ID); {
		case c < 0:
			out, a = append(out, a[0]), a[1:]
		case c > 0:
			out, b = append(out, b[0]), b[1:]
		default:
			s := a[0]
			s.Chunks = append(s.Chunks[:len(s.Chunks):len(s.Chunks)], b[0].Chunks...)
			out, a, b = append(out, s), a[1:], b[1:]
		}
	}
	return append(append(out, a...), b...)
}
