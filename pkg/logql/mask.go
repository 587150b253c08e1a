package logql

import "logstore/pkg/format/skipindex"

// Mask describes the entries that a chunk hides: those of pending delete requests, and those older than the lookback.
//
// A chunk with a mask never returns a hidden entry, and never counts one in its Sizes. But its BlockIndex describes the
// blocks as they are stored. Bloom filters and bounds stay valid, because hiding only removes entries. Statistics,
// columns and catalogues are valid only for the blocks that the mask does not touch.
//
// A Mask is safe for concurrent use.
type Mask interface {
	// Parts returns the parts of a skip index with which Touches rules out the most blocks.
	Parts() skipindex.Parts
	// Touches reports whether some entry of a block may be hidden.
	Touches(b *skipindex.Block) bool
	// Covers reports whether all entries from first to last, both inclusive, are hidden.
	Covers(first, last int64) bool
	// Key returns a text that is equal only for masks that hide the same entries of a stream, within this process.
	Key() string
}
