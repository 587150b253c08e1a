package engine

import (
	"cmp"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
)

// Some range aggregations depend on the order of their samples, and many programs log whole seconds. The samples of a
// series are ordered by their timestamps, then by the labels of their streams, then as their stream has them. That
// order depends neither on the worker that reads a stream nor on where its chunks are.
//
// The entries of a stream that share a timestamp are in one task, whose worker adds them in their order. So an
// accumulator needs only the rank of the stream: of samples with equal positions, the one that came later is later.

// samplePosition orders the samples of a series.
type samplePosition struct {
	ts int64
	// stream is stream.rank.
	stream int32
}

func (p samplePosition) before(o samplePosition) bool {
	return p.ts < o.ts || (p.ts == o.ts && p.stream < o.stream)
}

// rankStreams numbers streams in the order of their labels. The slice keeps its order, which suits the skip indexes.
func rankStreams(cpu *cpupool.Slot, streams []*stream) {
	sorted := slices.Clone(streams)
	byLabels := func(a, b *stream) int { return labels.Compare(a.labels, b.labels) }
	slices.SortFunc(sorted, cpupool.Comparing(cpu, len(sorted), byLabels))
	for rank, s := range sorted {
		s.rank = int32(rank)
	}
}

// edge is the cell of a first or last sample.
type edge struct {
	at samplePosition
	v  float64
}

var (
	earliest = edges(func(kept, next samplePosition) bool { return next.before(kept) })
	latest   = edges(func(kept, next samplePosition) bool { return !next.before(kept) })
)

// edges returns the cells that keep the next sample if replaces says so.
func edges(replaces func(kept, next samplePosition) bool) cellKind[edge] {
	pick := func(kept, next edge) edge {
		if replaces(kept.at, next.at) {
			return next
		}
		return kept
	}
	return cellKind[edge]{
		size:  24,
		first: func(at samplePosition, v float64) edge { return edge{at, v} },
		add:   func(c *edge, at samplePosition, v float64) { *c = pick(*c, edge{at, v}) },
		merge: pick,
		value: func(c edge) float64 { return c.v },
	}
}

// orderedAccumulator is a sampleAccumulator whose windows have their ties in order. It notes where the stream changes,
// which takes less memory than a rank in each sample.
type orderedAccumulator struct {
	sampleAccumulator
	runs []streamRun
}

// streamRun says that the samples [from, to) are from one stream.
type streamRun struct {
	stream   int32
	from, to int
}

const streamRunBytes = 24

func (a *orderedAccumulator) add(j int, at samplePosition, v float64) (grown int64) {
	if len(a.runs) == 0 || a.runs[len(a.runs)-1].stream != at.stream {
		a.runs, grown = append(a.runs, streamRun{stream: at.stream, from: len(a.samples)}), streamRunBytes
	}
	a.runs[len(a.runs)-1].to = len(a.samples) + 1
	return grown + a.sampleAccumulator.add(j, at, v)
}

func (a *orderedAccumulator) merge(cpu *cpupool.Slot, other accumulator) int64 {
	o, offset := other.(*orderedAccumulator), len(a.samples)
	for _, r := range o.runs {
		a.runs = append(a.runs, streamRun{stream: r.stream, from: offset + r.from, to: offset + r.to})
	}
	return a.sampleAccumulator.merge(cpu, &o.sampleAccumulator)
}

// evaluate puts the samples in the order of their streams, which the stable sort by time keeps for ties.
func (a *orderedAccumulator) evaluate(cpu *cpupool.Slot, b *buckets, out []float64, has []bool) {
	byStream := func(x, y streamRun) int { return cmp.Compare(x.stream, y.stream) }
	if !slices.IsSortedFunc(a.runs, byStream) {
		slices.SortStableFunc(a.runs, cpupool.Comparing(cpu, len(a.runs), byStream))
		samples := make([]timed, 0, len(a.samples))
		for _, r := range a.runs {
			samples = append(samples, a.samples[r.from:r.to]...)
		}
		a.samples, a.runs = samples, nil
	}
	a.sampleAccumulator.evaluate(cpu, b, out, has)
}
