package ingester

import (
	"os"
	"path/filepath"
	"time"

	"logstore/pkg/format/chunk"
)

// Entries with one timestamp may fill several chunks, or arrive before and after a flush. These chunks have equal
// bounds, so they get ascending sequence numbers (chunk.Position). All other chunks get 0, which is not stored.
//
// A stream counts its chunks, so that replicas write the same objects. The count is lost when the stream leaves memory
// or the process ends. A new stream whose entries are old enough to continue such a stream counts on from the clock.

const (
	// sequenceStep leaves a number free for the rest of a chunk, which follows its cover (covers.go).
	sequenceStep = 2
	// replicaClockUnit is so coarse that replicas mostly read the same time.
	replicaClockUnit = int64(time.Second)
)

// nextSequenceLocked returns the sequence number of a new chunk, given the oldest timestamp of its first batch.
func (a *appender) nextSequenceLocked(s *stream, oldest, now int64) uint64 {
	continues := func(newest int64) bool { return oldest-int64(time.Millisecond) < newest }
	switch {
	case s.hadChunk && continues(s.newest):
		s.chunkSequence += sequenceStep
	case s.hadChunk || !continues(a.streams.newestForgotten.Load()):
		s.chunkSequence = 0
	case !a.peers.exist():
		s.chunkSequence = uint64(time.Now().UnixNano())
	default:
		wall := time.Now().UnixNano()
		s.chunkSequence = uint64(wall - wall%replicaClockUnit)
		// The count must last until the clock gives a higher number.
		s.keepUntil = max(s.keepUntil, now-wall%replicaClockUnit+replicaClockUnit)
	}
	return s.chunkSequence
}

// followsInSequence reports whether a stored chunk has the bounds of c and a higher sequence number. It must not cover
// c: replicas that have diverged count differently, so entries of c would move behind those of its successor.
func followsInSequence(stored, c *chunk.Chunk) bool {
	first, last, _ := c.Bounds()
	at := chunk.NewPosition(first, last)
	return stored.From == at.From && stored.Through == at.Through && stored.Sequence > c.Sequence
}

// newestOfEarlierRuns estimates the newest timestamp that earlier processes have flushed. Call it before the logs are
// opened: if their directory does not exist, this is the first process.
func newestOfEarlierRuns(walDir string) int64 {
	if walDir != "" {
		if _, err := os.Stat(filepath.Join(walDir, "data")); err != nil {
			return minTime
		}
	}
	return time.Now().UnixNano()
}
