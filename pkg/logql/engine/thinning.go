package engine

import (
	"math/bits"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

// Thinning makes a log query return a pseudo-random part of its entries. A hash of the stored entry decides before any
// stage runs, so that replicas and runs agree. Its methods are called concurrently.
type Thinning interface {
	// Block reports whether a block of a stream is read. The lot is a pseudo-random number that identifies the block.
	Block(stream labels.Labels, lot uint64) bool
	// Entries returns a function that returns n if one in n entries with that metadata is kept, within the blocks that
	// are read. One goroutine calls the function, for entries of one block. No n is below least.
	Entries(stream labels.Labels) (oneIn func(metadata []model.Pair) int64, least int64)
}

// skipsBlock reports whether thinning leaves out a block, given its number in its chunk and its first timestamp.
func (r *logRun) skipsBlock(stream labels.Labels, number int, first int64) bool {
	thinning := r.req.Thinning
	return thinning != nil && !thinning.Block(stream, drawLot(stream.Hash()^scramble(uint64(number)), first))
}

// thin removes the entries that thinning leaves out from the selection. The timestamp identifies most entries, so that
// neither their lines nor their metadata are looked at. Only if the end of a block separates entries of one timestamp
// can two replicas give an entry different lots.
func (r *logReader) thin(s *stream) {
	if r.run.req.Thinning == nil {
		return
	}

	oneIn, least := r.run.req.Thinning.Entries(s.labels)
	ofStream, ts := s.labels.Hash(), r.batch.Ts
	r.sel = slices.DeleteFunc(r.sel, func(index pipeline.Selected) bool {
		i, hash := int(index), ofStream
		if i > 0 && ts[i-1] == ts[i] || i+1 < len(ts) && ts[i+1] == ts[i] {
			hash += r.dupes.Hash(r.batch, i)
		}
		if !isDrawn(hash, ts[i], least) {
			return true
		}

		r.meta = r.batch.Metadata(i, r.meta[:0])
		return !isDrawn(hash, ts[i], oneIn(r.meta))
	})
}

// isDrawn is true for one in n pairs of a hash and a timestamp. What is drawn at n is drawn at any lower n.
func isDrawn(hash uint64, ts, n int64) bool {
	lot, _ := bits.Mul64(drawLot(hash, ts), uint64(n))
	return lot == 0
}

func drawLot(hash uint64, ts int64) uint64 { return scramble(hash + scramble(uint64(ts))) }

// scramble spreads regular numbers, such as timestamps, over all bits.
func scramble(x uint64) uint64 {
	const goldenRatio = 0x9e3779b97f4a7c15
	x = (x ^ x>>32) * goldenRatio
	return (x ^ x>>32) * goldenRatio
}
