package engine

import (
	"context"
	"math"
	"slices"
	"time"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// total has the statistics of all entries of a chunk.
type total struct {
	skipindex.Stats
	// known is set if there are BlockStats; else First and Last are the bounds of the chunk.
	known bool
	// after is the first timestamp of any later chunk.
	after int64
}

// count adds what the totals of chunks answer: those all entries of which are of one series and fall into one bucket,
// and that share no timestamp with another chunk of the stream, so that there can be no duplicates. It returns the
// streams with the chunks that are left. In most counts over much recent data these are few or none, so that workers
// have nothing to do.
func (s *scan) count(ctx context.Context, w *worker, streams []*stream) ([]*stream, error) {
	if !s.skip.columns || !s.plan.pipe.Trivial() {
		return streams, nil
	}
	left := streams[:0]
	for i, st := range streams {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		s.q.prefetch(streams, i, nil)
		if s.countStream(w, st); len(st.chunks) > 0 {
			left = append(left, st)
		}
	}
	return left, w.flush()
}

// countStream adds chunks of a stream by their totals and removes them from it.
func (s *scan) countStream(w *worker, st *stream) {
	totals := s.totalsOf(w.totals[:0], st)
	w.totals = totals
	var b *binding
	before, k := int64(math.MinInt64), -1 // the last timestamp of any chunk before this one
	st.chunks = slices.DeleteFunc(st.chunks, func(boundedChunk) bool {
		k++
		t := &totals[k]
		alone := k == 0 || before < t.First
		before = max(before, t.Last)
		if !t.known || !alone || t.after <= t.Last || !s.plan.fixed(st.labels, t.MetaBytes > 0) {
			return false
		}
		j := s.buckets.index(t.First)
		if j != s.buckets.index(t.Last) {
			return false
		}
		if b == nil {
			b = &binding{stream: st}
		}
		s.q.acct.chunks.Add(1)
		w.addTotal(b, j, &t.Stats)
		return true
	})
}

// addTotal adds all entries of a chunk to bucket j, by their statistics.
func (w *worker) addTotal(b *binding, j int, t *skipindex.Stats) {
	w.q.acct.counted.Add(int64(t.Blocks))
	if !w.buckets.wanted(j) {
		return
	}
	sum := float64(t.Entries)
	if w.skip.lengths {
		sum = float64(t.LineBytes)
	}
	w.passed += int64(t.Entries)
	w.grown += w.fixedSeries(b).sum.addCell(j, sum)
}

// count takes the number of entries from the index, which has neither their lengths nor whether some have metadata.
func (t *total) count(p *boundedChunk) {
	if asked, ok := p.LazyChunk.(logql.LazyChunk); ok {
		if n, ok := asked.Count(); ok {
			t.Blocks, t.Entries, t.MetaBytes, t.known = 1, n, 1, true
		}
	}
}

// totalsOf appends the totals of the chunks of a stream, in their order. The statistics of chunks longer than a bucket
// are not read.
func (s *scan) totalsOf(dst []total, st *stream) []total {
	const rounding = int64(time.Millisecond) // of the bounds
	for i := range st.chunks {
		p := &st.chunks[i]
		t := total{Stats: skipindex.Stats{First: p.first, Last: p.last}}
		if long := p.last-p.first > 2*rounding && s.buckets.index(p.first+rounding) != s.buckets.index(p.last-rounding); !long {
			if asked, ok := p.LazyChunk.(logql.LazyChunk); ok {
				if known, ok := asked.BlockStats(); ok {
					t.Stats, t.known = known, true
				}
			}
			if !t.known && !s.skip.lengths {
				t.count(p)
			}
		}
		dst = append(dst, t)
	}
	after := int64(math.MaxInt64)
	for i := len(dst) - 1; i >= 0; i-- {
		dst[i].after = after
		after = min(after, dst[i].First)
	}
	return dst
}
