package blockplan

import (
	"unsafe"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/pipeline"
)

// Chunk is a chunk with the bounds that it had when it was selected.
type Chunk struct {
	logql.LazyChunk
	First int64
	Last  int64
}

// NewChunk returns a chunk with its present bounds.
func NewChunk(c logql.LazyChunk) Chunk {
	first, last := c.Bounds()
	return Chunk{LazyChunk: c, First: first, Last: last}
}

// Step says how one block is answered.
type Step struct {
	Access Access
	// Reason is set if the lines of the block are needed. With Columns, only some of them are.
	Reason Reason
	// Narrowed is set if the block has entries beyond First and Last, which must not be counted.
	Narrowed bool
	// pinned is set if Block is valid only until the pins of the query are released.
	pinned bool
	// lacksOnlyColumns is set if the access would be Columns if the cache had them all.
	lacksOnlyColumns bool
	// First and Last bound the entries, both inclusive.
	First int64
	Last  int64
	// Number is the place of the block in its chunk.
	Number int
	// Index and Described are nil if the chunk was opened without a block index.
	Index     logql.BlockIndex
	Described *skipindex.Block
	// Columns are those of Needs.Columns. They are nil if the timestamps and the metadata in Described suffice.
	Columns []columns.Encoded
	// Summary is set for the access Bounds.
	Summary pipeline.Summary
	// listed are the columns that a vocabulary has.
	listed []wordColumn
	// texts is the part of the block in the names and values of its chunk's metadata, for Sizes.
	texts float64
	// Block is nil until the block is read.
	Block *chunk.Block
	// Sequence is the sequence number of the chunk, once Planner.ReadWithSequence has read the block, or Planner.Fetch
	// has opened the chunk.
	Sequence uint64
}

// Unread reports whether the step needs a block that has not been read.
func (s *Step) Unread() bool { return s.Reason != NoReason && s.Block == nil }

// Entries returns the number of entries in the block. Until the block is read, it includes hidden entries.
func (s *Step) Entries() int {
	if s.Block != nil {
		return s.Block.Entries
	}
	return s.Described.Entries
}

// ValidJSON reports whether the skip index shows that each line of a block that was read is an object without an error.
func (s *Step) ValidJSON() bool {
	// A block that is not sealed may have grown since it was described.
	if s.Described == nil || !s.Block.Compressed() || !isSealed(s.Index, s.Number) {
		return false
	}
	_, problems := s.Described.Field(skipindex.JSON, skipindex.Problems)
	return problems == skipindex.Absent
}

// FallBack makes a step read its lines, because what was planned has failed.
func (s *Step) FallBack(why Reason) { s.Access, s.Reason = Lines, why }

// merge makes a step part of a merge. It keeps a reason that would remain without the overlap.
func (s *Step) merge() {
	s.Access = Merge
	byAccess[Merge].Taken(1)
	if s.Reason != Shape && s.Reason != Masked {
		s.Reason = Overlap
	}
}

// Plan says how the blocks of one chunk are answered.
type Plan struct {
	// Index is nil if the chunk is opened as a whole. Fetch then sets Opened and Steps.
	Index  logql.BlockIndex
	Opened *chunk.Chunk
	// Steps has the blocks that are not skipped, in the order of their numbers.
	Steps []Step
	// RuledOut counts the blocks that their skip index rules out, and Hidden the blocks that the mask covers. They
	// get no step, because a search skips nearly all blocks.
	RuledOut int
	Hidden   int
}

// FetchBytes estimates the memory that Read takes for some steps. It is 0 only if there is nothing to read.
func FetchBytes(steps []Step) (bytes int64) {
	for i := range steps {
		s := &steps[i]
		if !s.Unread() {
			continue
		}
		_, length, compressed := s.Index.Sum(s.Number)
		// The visible entries of a masked block are not compressed again.
		if !compressed || s.Reason == Masked || mayBeCopied(s.Index) {
			length += s.Index.Size(s.Number)
		}
		bytes += int64(max(length, 1))
	}
	return bytes
}

// Memory returns the bytes of some steps, without their blocks and skip indexes.
func Memory(steps []Step) int64 {
	bytes := cap(steps) * int(unsafe.Sizeof(Step{}))
	for i := range steps {
		bytes += len(steps[i].Columns) * int(unsafe.Sizeof(columns.Encoded{}))
	}
	return int64(bytes)
}

// ColumnBytes returns the bytes of the columns that some steps keep in memory.
func ColumnBytes(steps []Step) (bytes int64) {
	for i := range steps {
		for k := range steps[i].Columns {
			bytes += int64(len(steps[i].Columns[k].Data))
		}
	}
	return bytes
}
