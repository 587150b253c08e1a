package tail

import "logstore/internal/membudget"

// All that a tail keeps between two pushes comes from one membudget.Backlog of the process. Without room, entries are
// dropped and named, streams are matched anew for each push, and fewer entries are remembered.

const (
	// tailsBytes is the memory of all tails, in a process with ample memory.
	tailsBytes = 512 << 20
	// tailQueue is how many bytes of entries may wait for a slow reader. It is far more than a reader that keeps up
	// ever has waiting, even where a single push brings many thousand lines.
	tailQueue = 8 << 20
	// waitingBytes is about what a waiting entry takes besides its line and metadata.
	waitingBytes = 160
	// tailStreamsBytes bounds the streams that one tail remembers.
	tailStreamsBytes = 16 << 20
	// tailStreamBytes is the memory of a stream besides its labels, and tailPipeBytes that of its pipeline.
	tailStreamBytes = 160
	tailPipeBytes   = 1 << 10
	// recentStep is the number of entries that a generation can always remember, and for which it takes more memory at
	// a time. recentBytes is that memory.
	recentStep  = 2000
	recentBytes = 20 * recentStep
)

// tailMemory is what one tail holds of the backlog. The mutex of the tail guards it.
type tailMemory struct {
	backlog *membudget.Backlog
	// entries is for the entries that are not sent yet, streams for tail.streams, and recent and older for the
	// generations of these names.
	entries, streams, recent, older int64
}

// takeEntry takes the memory of an entry, unless the entries would exceed limit.
func (m *tailMemory) takeEntry(bytes, limit int64) bool {
	if m.backlog == nil || m.entries+bytes > limit || !m.backlog.Take(m.entries, bytes) {
		return false
	}
	m.entries += bytes
	return true
}

// takeSpare takes memory for one of the counts whose data the tail can do without.
func (m *tailMemory) takeSpare(count *int64, bytes int64) bool {
	if m.backlog == nil || !m.backlog.TakeSpare(bytes) {
		return false
	}
	*count += bytes
	return true
}

// give returns memory of one of the counts.
func (m *tailMemory) give(count *int64, bytes int64) {
	if m.backlog != nil {
		*count -= bytes
		m.backlog.Give(bytes)
	}
}

// close returns all memory. A push that is still under way gets none.
func (t *tail) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	m := &t.memory
	m.backlog.Give(m.entries + m.streams + m.recent + m.older)
	*m = tailMemory{}
}

// resultBytes is the memory of an entry after the pipeline, which may have made its line and its labels longer.
func resultBytes(e *tailEntry, of *tailStream) int64 {
	labelBytes := int64(e.labels.ByteSize() + e.entry.Metadata.ByteSize() + e.entry.Parsed.ByteSize())
	return waitingBytes + int64(len(e.entry.Line)) + labelBytes - int64(of.labels.ByteSize())
}
