package ingester

// logPosition knows which segments of the write-ahead logs have the batches of a chunk. They are kept until the chunk
// is flushed. Segments are numbers, and 0 is none. The stream's lock guards a logPosition, and only its methods
// change it.
//
// A batch is fresh while only a data segment has it. A checkpoint, which for a small chunk is a page, copies all fresh
// batches to the log of checkpoints. That write runs without the lock, so the data segments stay needed from
// beginCheckpoint until one of completeCheckpoint, failCheckpoint and failSpill. Pushes and the flush may come between.
type logPosition struct {
	// seqs are the sequence numbers of all batches, and fresh those of the fresh ones.
	seqs  seqSet
	fresh seqSet

	// These are the lowest data segments of the fresh batches, of the batches in the running checkpoint, and of
	// spilled batches whose page is only in memory.
	freshSegment    uint64
	writingSegment  uint64
	unloggedSegment uint64
	// checkpointSegment is the lowest segment of the log of checkpoints that has entries of the chunk.
	checkpointSegment uint64

	// checkpointedBlocks is the number of blocks of the builder that are in a checkpoint. replayed is set if all
	// entries of the builder are, also those of its head block.
	checkpointedBlocks int
	replayed           bool
	flushed            bool
}

// append notes a batch in a data segment, which is 0 if the member has no logs.
func (l *logPosition) append(seq, segment uint64) {
	l.seqs.add(seq)
	if segment != 0 {
		l.fresh.add(seq)
		l.freshSegment = lowest(l.freshSegment, segment)
	}
}

// replayPage notes batches that a replay has found in a page.
func (l *logPosition) replayPage(seqs seqSet, segment uint64) {
	l.seqs.union(seqs)
	l.checkpointSegment = lowest(l.checkpointSegment, segment)
}

// replayCheckpoint notes batches that a replay has moved from a checkpoint to the builder. Before the next batch, the
// caller cuts the head block and calls endReplay.
func (l *logPosition) replayCheckpoint(seqs seqSet, segment uint64) {
	l.replayPage(seqs, segment)
	l.replayed = true
}

// endReplay notes how many blocks the replayed entries fill.
func (l *logPosition) endReplay(blocks int) { l.checkpointedBlocks, l.replayed = blocks, false }

// beginCheckpoint returns the fresh batches, which the caller has to write. No other checkpoint may be running.
func (l *logPosition) beginCheckpoint() seqSet {
	seqs := l.fresh
	l.writingSegment = l.freshSegment
	l.fresh, l.freshSegment = nil, 0
	return seqs
}

// completeCheckpoint releases the data segments of the running checkpoint. blocks is the number of blocks of the
// builder when the checkpoint began, which is 0 for a page.
func (l *logPosition) completeCheckpoint(segment uint64, blocks int) {
	l.writingSegment = 0
	l.checkpointedBlocks = max(l.checkpointedBlocks, blocks)
	if !l.flushed && l.checkpointSegment == 0 {
		l.checkpointSegment = segment
	}
}

// failCheckpoint makes the batches of the running checkpoint fresh again, so that the next checkpoint has them.
func (l *logPosition) failCheckpoint(seqs seqSet) {
	if !l.flushed {
		l.fresh.union(seqs)
		l.freshSegment = lowest(l.freshSegment, l.writingSegment)
	}
	l.writingSegment = 0
}

// failSpill ends a checkpoint whose page stays in memory. No later page has its batches, so their data segments stay
// needed.
func (l *logPosition) failSpill() {
	if !l.flushed {
		l.unloggedSegment = lowest(l.unloggedSegment, l.writingSegment)
	}
	l.writingSegment = 0
}

// relog notes a checkpoint with all batches of a closed chunk, which replaces all earlier records.
func (l *logPosition) relog(segment uint64) {
	if !l.flushed {
		l.keepOnly(segment)
	}
}

// flush releases all segments, because the entries are in the bucket. A running checkpoint keeps its data segments
// until it ends.
func (l *logPosition) flush() {
	l.flushed = true
	l.keepOnly(0)
}

func (l *logPosition) keepOnly(checkpointSegment uint64) {
	l.fresh, l.freshSegment, l.unloggedSegment = nil, 0, 0
	l.checkpointSegment = checkpointSegment
}

// oldestData returns the lowest data segment that the chunk needs, or 0.
func (l *logPosition) oldestData() uint64 {
	return lowest(lowest(l.freshSegment, l.writingSegment), l.unloggedSegment)
}

// oldestCheckpoint returns the lowest segment of the log of checkpoints that the chunk needs, or 0.
func (l *logPosition) oldestCheckpoint() uint64 { return l.checkpointSegment }

// hasFresh reports whether a checkpoint would have any batch.
func (l *logPosition) hasFresh() bool { return len(l.fresh) > 0 }

// hasFreshBefore reports whether a fresh batch is in a data segment below the given one.
func (l *logPosition) hasFreshBefore(segment uint64) bool { return isBelow(l.freshSegment, segment) }

// isCheckpointing reports whether batches are on their way from data segments to the log of checkpoints.
func (l *logPosition) isCheckpointing() bool { return l.writingSegment != 0 }

// memory returns the size of the sequence numbers in bytes.
func (l *logPosition) memory() int64 { return spanMemory * int64(cap(l.seqs)+cap(l.fresh)) }

// isBelow reports whether a segment exists and is below a limit.
func isBelow(segment, limit uint64) bool { return segment != 0 && segment < limit }

// lowest returns the lower of two segments, where 0 is none.
func lowest(a, b uint64) uint64 {
	if a == 0 || isBelow(b, a) {
		return b
	}
	return a
}
