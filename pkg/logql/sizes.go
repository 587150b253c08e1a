package logql

import "logstore/pkg/format/skipindex"

// SizeKind says which fields of Sizes a caller needs. A chunk computes no others.
type SizeKind uint8

const (
	// IndexSize asks for Bytes and Entries as the index has them. They are estimates: the bytes of lines and metadata
	// are rounded to whole KiB, and an entry may count twice.
	IndexSize SizeKind = iota
	// MemorySize asks for an estimate of Bytes. Only the chunks in the memory of some member have one.
	MemorySize
	// EntryCount asks for the exact number of Entries. It may be unknown where BlockStats are known.
	EntryCount
	// BlockStats asks for all exact Stats. They are unknown if the chunk may hold an entry twice.
	BlockStats
	// Totals asks for exact First, Last, Entries and Bytes, which a volume needs. Bytes are those of IndexSize, but not
	// rounded. The chunk may count its entries in memory for them, also those that have arrived since Select.
	Totals
	// SizeKinds is the number of kinds.
	SizeKinds
)

// Accuracy says how far Sizes can be trusted.
type Accuracy uint8

// Exact sizes count each visible entry once. The fields of unknown sizes mean nothing.
const (
	Unknown Accuracy = iota
	Estimated
	Exact
)

// Sizes are what a chunk knows of its entries without a fetch. The zero value knows nothing.
type Sizes struct {
	skipindex.Stats
	Bytes    int64
	Accuracy Accuracy
}

// Known reports whether the sizes are at least an estimate.
func (s Sizes) Known() bool { return s.Accuracy != Unknown }

// Exact reports whether a query may count by the sizes.
func (s Sizes) Exact() bool { return s.Accuracy == Exact }
