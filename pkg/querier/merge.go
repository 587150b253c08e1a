package querier

import (
	"cmp"
	"context"
	"slices"
	"sort"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

// itemCost is what cpupool.Slot.Work is told for an entry or for the labels of a series, and pointCost for a point.
const itemCost, pointCost = 128, 16

// compute runs work between the runs of the engine, in turns with other queries. After an error the work is incomplete.
func (q *Querier) compute(ctx context.Context, work func(cpu *cpupool.Slot)) error {
	cpu := cpupool.NewUnpausedSlot(q.deps.Pool.Enter(ctx))
	defer cpu.Release()
	work(cpu)
	return cpu.Err()
}

// matrixPart is the series of a metric query for a stretch of its steps. The series must not be changed: others may
// share them.
type matrixPart struct {
	first, last int64 // steps in nanoseconds, both inclusive
	series      engine.Matrix
}

// joinMatrix joins parts that do not overlap.
func joinMatrix(cpu *cpupool.Slot, parts []matrixPart) engine.Matrix {
	if len(parts) == 1 {
		return parts[0].series
	}
	slices.SortFunc(parts, func(a, b matrixPart) int { return cmp.Compare(a.first, b.first) })
	var numbers engine.LabelNumbers
	var out engine.Matrix
	// Points are counted first, so that each series gets its memory once.
	var sizes []int
	for i := range parts {
		for _, in := range parts[i].series {
			if !cpu.Work(itemCost) {
				return nil
			}
			n, known := numbers.Of(in.Labels)
			if !known {
				out, sizes = append(out, engine.Series{Labels: in.Labels}), append(sizes, 0)
			}
			sizes[n] += len(in.Points)
		}
	}
	for i := range parts {
		for _, in := range parts[i].series {
			if !cpu.Work(itemCost + len(in.Points)*pointCost) {
				return nil
			}
			n, _ := numbers.Of(in.Labels)
			out[n].Points = append(slices.Grow(out[n].Points, sizes[n]), in.Points...)
			sizes[n] -= len(in.Points)
		}
	}
	byLabels := func(a, b engine.Series) int { return labels.Compare(a.Labels, b.Labels) }
	slices.SortFunc(out, cpupool.Comparing(cpu, len(out), byLabels))
	return out
}

// cutMatrix returns the points between two steps in nanoseconds, both inclusive. The points are shared.
func cutMatrix(m engine.Matrix, first, last int64) engine.Matrix {
	from, to := model.FloorDiv(first, 1e6), model.FloorDiv(last, 1e6)
	out := make(engine.Matrix, 0, len(m))
	for i := range m {
		points := m[i].Points
		lo := sort.Search(len(points), func(k int) bool { return points[k].T >= from })
		hi := lo + sort.Search(len(points)-lo, func(k int) bool { return points[lo+k].T > to })
		if lo < hi {
			s := engine.Series{Labels: m[i].Labels, Points: points[lo:hi:hi]}
			if m[i].Rests != nil {
				s.Rests = m[i].Rests[lo:hi:hi]
			}
			out = append(out, s)
		}
	}
	return out
}

// matrixBytes is about how much memory the series take.
func matrixBytes(m engine.Matrix) int64 {
	n := int64(0)
	for i := range m {
		n += int64(m[i].Labels.ByteSize()) + 64 + 16*int64(len(m[i].Points)) + 8*int64(len(m[i].Rests))
	}
	return n
}

// joinLogs appends the entries of later parts, which come behind those of earlier ones in the query's direction.
func joinLogs(cpu *cpupool.Slot, parts []engine.Streams) engine.Streams {
	if len(parts) == 1 {
		return parts[0]
	}
	var out streamSet
	for _, part := range parts {
		for i := range part {
			if !cpu.Work(len(part[i].Entries) * itemCost) {
				return nil
			}
			out.add(part[i].Labels, part[i].Entries...)
		}
	}
	return out.sorted(cpu)
}

// streamSet gathers entries by the labels of their streams.
type streamSet struct {
	numbers engine.LabelNumbers
	streams engine.Streams
}

func (s *streamSet) add(l labels.Labels, entries ...engine.LogEntry) {
	n, known := s.numbers.Of(l)
	if !known {
		s.streams = append(s.streams, engine.LogStream{Labels: l})
	}
	s.streams[n].Entries = append(s.streams[n].Entries, entries...)
}

func (s *streamSet) sorted(cpu *cpupool.Slot) engine.Streams {
	byLabels := func(a, b engine.LogStream) int { return labels.Compare(a.Labels, b.Labels) }
	slices.SortFunc(s.streams, cpupool.Comparing(cpu, len(s.streams), byLabels))
	return append(engine.Streams{}, s.streams...)
}

// countEntries returns how many entries the streams have, and about how much memory they take.
func countEntries(streams engine.Streams) (entries int, bytes int64) {
	for i := range streams {
		entries += len(streams[i].Entries)
		for j := range streams[i].Entries {
			bytes += int64(len(streams[i].Entries[j].Line)) + 64
		}
	}
	return entries, bytes
}
