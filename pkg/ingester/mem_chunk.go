package ingester

import (
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
)

// memChunk is a chunk of a stream in memory: its content, the log segments that it needs until it is flushed, and the
// state of its flush. The stream's lock guards all of it, except for the fields that belong to the running flush.
type memChunk struct {
	stream *stream
	// id is the stream's number, or an older number of the same labels for entries from a replay.
	id    uint64
	state chunkState
	// sequence is chunk.Chunk.Sequence. It never changes.
	sequence uint64
	// opened and appended are clock times in nanoseconds.
	opened, appended int64
	// memory and head are the chunk's part of memoryAccount.used and memoryAccount.heads.
	memory, head int64
	// unlinked is set when the stream has removed the chunk.
	unlinked bool

	position  logPosition
	summaries chunkSummaries

	chunkContent
	peerState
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
	// fragmentBytes is the part of the fragments in the memory of their pages.
	fragmentBytes int
	// These are set if a reader may hold the buffer.
	smallShared, spillingShared bool
	// The number and the times of the entries in small.
	smallEntries             int
	smallOldest, smallNewest int64
	smallMarks               batchMarks

	// attributed is set once a batch has begun with more metadata than a level.
	attributed bool
	// verbatim is set as long as all lines of the heads have been verbatim (skipindex.IsVerbatim).
	verbatim bool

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

// peerState is what the other holders of the stream have to do with a chunk (covers.go, offer.go).
type peerState struct {
	// covers are the stored chunks of peers that overlap the chunk. They are only appended to.
	covers []StoredChunk
	// firstOfStream is set if the member had no earlier chunk of the stream, so that a peer may have earlier entries.
	firstOfStream bool
	// promised is set if the chunk was promised to a peer as a cover, and awaitsCover if a peer has promised one.
	promised    bool
	awaitsCover bool
}

// flushState is the state of the flush of a closed chunk (flush.go).
type flushState struct {
	reason flushReason
	// key is set once the bytes of an object with all entries are known.
	key string
	// indexed is the time at which the chunk was stored and indexed, in nanoseconds.
	indexed int64
	// failure is the last attempt that has failed, or nil.
	failure *flushFailure

	// The others belong to the goroutine that flushes the chunk: the number of failed attempts, and whether the object
	// is in the bucket.
	attempts int
	stored   bool
	// rows are the index rows of the objects with the chunk's entries. written is set if this member uploaded one.
	rows    []indexRow
	written bool
	// trimmed is set if covers have some of the entries.
	trimmed bool
	// offers is the number of times that shouldOffer has decided.
	offers int
}
