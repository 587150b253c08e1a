package ingester

import (
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
)

// memChunk is a chunk of a stream in memory: its content, the log segments that it needs until it is flushed, and the
// state of its flush. The stream's lock guards all of it, except for the fields that belong to the running flush.
type memChunk struct {
	stream *stream
	// id is the stream's number, or an older number of the same labels for entries from a replay.
	id    uint64
	state chunkState
	// opened and appended are clock times in nanoseconds.
	opened, appended int64
	// memory and head are the chunk's part of Ingester.memory and Ingester.heads.
	memory, head int64
	// unlinked is set when the stream has removed the chunk.
	unlinked bool

	chunkContent
	logPosition
	flushState
}

type chunkState uint8

// The life of a chunk.
const (
	// chunkOpen: entries are appended.
	chunkOpen chunkState = iota
	// chunkClosed: no more entries; blocks may still be in compression.
	chunkClosed
	// chunkQueued: it waits for a flush or is being flushed.
	chunkQueued
	// chunkIndexed: it is in the bucket and in the index.
	chunkIndexed
)

// chunkContent is the entries of a chunk. They are in small and in spilled pages while the chunk is small, and in the
// builder b later.
type chunkContent struct {
	// version is the version of the chunk format.
	version byte
	// first and last bound the entries in nanoseconds, both inclusive; size is the encoded size of all batches.
	first, last int64
	size        int

	// small has the batches as they were pushed. Spilled ones are in fragments, and in spilling while their page is
	// being written. Written bytes never change.
	small, spilling []byte
	fragments       []fragment
	// These are set if a reader may hold the buffer.
	smallShared, spillingShared bool
	// The number and the time range of the entries in small.
	smallEntries             int
	smallOldest, smallNewest int64

	// b is nil while the chunk is small.
	b *chunk.Builder
	// blockStart is the newest timestamp when the last block was closed; initially that of the first entry.
	blockStart int64
	// withMetadata is set if the head block has the layout with metadata.
	withMetadata bool
	// sealing is the number of blocks in compression, rawBytes their size.
	sealing, rawBytes int
	// descriptions are the skip indexes of the builder's sealed blocks, by block index; descriptionBytes is their size.
	descriptions     []skipindex.Block
	descriptionBytes int
}

// logPosition has the segments of the write-ahead logs with entries of a chunk, which are kept until it is flushed.
// Segments are numbers; 0 is none.
type logPosition struct {
	// seqs are the sequence numbers in the chunk, fresh those that are in no checkpoint.
	seqs, fresh seqSet
	// segment is the lowest data segment of the fresh batches.
	segment uint64
	// checkpointing is that of the batches that are being written to the log of checkpoints, and unlogged that of
	// spilled batches for which this write failed.
	checkpointing, unlogged uint64
	// checkpoint is the lowest segment of the log of checkpoints that has entries of the chunk.
	checkpoint uint64
	// The blocks of the builder below checkpointed are in a checkpoint. replayed is set if all entries so far are.
	checkpointed int
	replayed     bool
}

// oldestSegmentLocked returns the lowest data segment that the chunk needs, 0 if none.
func (p *logPosition) oldestSegmentLocked() uint64 {
	return lowest(lowest(p.segment, p.checkpointing), p.unlogged)
}

// lowest returns the lower of two segments, where 0 is none.
func lowest(a, b uint64) uint64 {
	if a == 0 || b != 0 && b < a {
		return b
	}
	return a
}

// flushState is the state of the flush of a closed chunk (flush.go).
type flushState struct {
	reason flushReason
	// entry and key are set once the object's bytes are known.
	entry schema.IndexEntry
	key   string
	// indexed is the time at which the chunk was stored and indexed, in nanoseconds.
	indexed int64

	// The others belong to the goroutine that flushes the chunk: the number of failed attempts, whether the object is
	// in the bucket, whether the chunk is empty, the size of its spilled entries, and those that were read back.
	attempts  int
	stored    bool
	empty     bool
	paged     int
	unspilled *unspilled
}
