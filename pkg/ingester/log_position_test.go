package ingester

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
)

// plainBatch has the segment in which a replay would find a batch: checkpoint, or else data.
type plainBatch struct {
	seq        uint64
	data       uint64
	checkpoint uint64
	// taken is set if the next checkpoint will not have the batch.
	taken bool
}

// positionHistory applies random events to a logPosition, and to a plain list of its batches.
type positionHistory struct {
	t        *testing.T
	r        *rand.Rand
	position logPosition
	events   []string

	batches []*plainBatch
	// data and checkpoints are the current segments of the logs.
	data        uint64
	checkpoints uint64
	// writing are the batches of the running checkpoint.
	writing []*plainBatch
	closed  bool
	flushed bool
}

func seqsOf(batches []*plainBatch) (seqs seqSet) {
	for _, b := range batches {
		seqs.add(b.seq)
	}
	return seqs
}

func (h *positionHistory) add(b plainBatch) *plainBatch {
	b.seq = uint64(len(h.batches) + 1)
	h.batches = append(h.batches, &b)
	return &b
}

func (h *positionHistory) replay() {
	for range h.r.IntN(3) {
		h.checkpoints += h.r.Uint64N(2)
		b := h.add(plainBatch{checkpoint: h.checkpoints, taken: true})
		h.position.replayCheckpoint(seqSet{{b.seq, b.seq}}, b.checkpoint)
		h.events = append(h.events, "replay")
	}
}

// step applies one event, and returns its name.
func (h *positionHistory) step() string {
	h.data += h.r.Uint64N(2)
	h.checkpoints += h.r.Uint64N(2)
	switch n := h.r.IntN(30); {
	case n == 0:
		h.closed, h.flushed = true, true
		h.position.flush()
		return "flush"
	case n == 1 && len(h.batches) > 0:
		h.closed = true
		h.position.relog(h.checkpoints)
		for _, b := range h.batches {
			b.checkpoint, b.taken = h.checkpoints, true
		}
		return "relog"
	case n < 16 && !h.closed:
		b := h.add(plainBatch{data: h.data - h.r.Uint64N(3)}) // Concurrent pushes overtake each other.
		h.position.append(b.seq, b.data)
		return "append"
	case len(h.writing) > 0:
		return h.endCheckpoint()
	default:
		return h.beginCheckpoint()
	}
}

func (h *positionHistory) beginCheckpoint() string {
	for _, b := range h.batches {
		if !b.taken && !h.flushed {
			b.taken, h.writing = true, append(h.writing, b)
		}
	}
	require.Equal(h.t, seqsOf(h.writing), h.position.beginCheckpoint(), h.events)
	return "begin"
}

func (h *positionHistory) endCheckpoint() string {
	written := h.writing
	h.writing = nil
	switch h.r.IntN(5) {
	case 0:
		h.position.failSpill()
		return "failSpill"
	case 1:
		h.position.failCheckpoint(seqsOf(written))
		for _, b := range written {
			b.taken = false
		}
		return "failCheckpoint"
	default:
		h.position.completeCheckpoint(h.checkpoints, 0)
		for _, b := range written {
			if b.checkpoint == 0 {
				b.checkpoint = h.checkpoints
			}
		}
		return "complete"
	}
}

// needed returns the lowest segments that a replay would need, or 0.
func (h *positionHistory) needed() (need segmentPair) {
	for _, b := range h.batches {
		oldest, segment := &need.parts, b.checkpoint
		if segment == 0 {
			oldest, segment = &need.data, b.data
		}
		if !h.flushed && (*oldest == 0 || segment < *oldest) {
			*oldest = segment
		}
	}
	return need
}

// No sequence of events releases a segment that a replay would need, or keeps any other for good.
func TestLogPositionAgainstPlainList(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Of(t), 1))
	for range testshort.Rounds(2000) {
		h := positionHistory{t: t, r: r, data: 3, checkpoints: 1}
		h.replay()
		relogOvertook := false
		for range 30 {
			event := h.step()
			h.events = append(h.events, event)
			running := len(h.writing) > 0
			relogOvertook = relogOvertook || (running && event == "relog")

			// A checkpoint that was overtaken still keeps its data segments, although no batch needs them.
			mayKeepData := relogOvertook
			if h.flushed {
				mayKeepData = running
			}
			need := h.needed()
			if need.data != 0 || !mayKeepData {
				require.Equal(t, need.data, h.position.oldestData(), h.events)
			}
			require.Equal(t, need.parts, h.position.oldestCheckpoint(), h.events)
			require.Equal(t, running, h.position.isCheckpointing(), h.events)
		}
		require.Equal(t, seqsOf(h.batches), h.position.seqs, h.events)
	}
}
