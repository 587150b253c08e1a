package querier

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/model"
)

// placedChunk is a chunk that only knows whether it is in the bucket.
type placedChunk struct {
	logql.LazyChunk
	stored bool
}

func (c placedChunk) Identity() logql.Identity {
	if !c.stored {
		return logql.Identity{}
	}
	return logql.StoredIdentity(&model.ChunkRef{}, "")
}

func (placedChunk) Mask() logql.Mask { return nil }

func TestEstimatesLeaveOutCopies(t *testing.T) {
	const milli = int64(time.Millisecond)
	type chunks = []blockplan.Chunk
	stored := func(first, last int64) blockplan.Chunk {
		return blockplan.Chunk{LazyChunk: placedChunk{stored: true}, First: first * milli, Last: last * milli}
	}
	memory := func(first, last int64) blockplan.Chunk {
		return blockplan.Chunk{LazyChunk: placedChunk{}, First: first*milli + 7, Last: last*milli - 7}
	}
	for name, c := range map[string]struct{ copies, kept chunks }{
		"sources of a merge":         {chunks{stored(0, 10), stored(20, 30)}, chunks{stored(0, 30), stored(40, 50)}},
		"one line begins a merge":    {chunks{stored(0, 1), stored(20, 30)}, chunks{stored(0, 30)}},
		"a replica has not flushed":  {chunks{stored(0, 10)}, chunks{memory(0, 15)}},
		"late lines":                 {kept: chunks{stored(0, 30), stored(10, 20), memory(12, 18)}},
		"chunks of one timestamp":    {kept: chunks{stored(5, 6), stored(5, 6), stored(5, 6)}},
		"replicas that are compared": {kept: chunks{memory(0, 15), memory(0, 10)}},
	} {
		t.Run(name, func(t *testing.T) {
			require.Equal(t, c.kept, withoutCopies(append(c.copies, c.kept...)))
		})
	}
}
