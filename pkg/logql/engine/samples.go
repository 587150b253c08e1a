package engine

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"logstore/internal/cpupool"
)

// sampleAccumulator keeps all samples of a series.
type sampleAccumulator struct {
	samples []timed
	value   windowFunc
}

// windowFunc calculates a window's value of its samples in the order of time; ok is false if they have none. It may
// reorder scratch, which has at least as much room as there are samples. It reports to cpu what exceeds one pass.
type windowFunc func(cpu *cpupool.Slot, window []timed, start, end int64, scratch []float64) (v float64, ok bool)

const sampleBytes = 16

func (s *sampleAccumulator) add(_ int, at samplePosition, v float64) int64 {
	before := cap(s.samples)
	s.samples = append(s.samples, timed{at.ts, v})
	return int64(cap(s.samples)-before) * sampleBytes
}

func (s *sampleAccumulator) merge(_ *cpupool.Slot, other accumulator) int64 {
	before := cap(s.samples)
	s.samples = append(s.samples, other.(*sampleAccumulator).samples...)
	return int64(cap(s.samples)-before) * sampleBytes
}

func (s *sampleAccumulator) evaluate(cpu *cpupool.Slot, b *buckets, out []float64, has []bool) {
	// This is cpupool.Comparing without its second call for each comparison, as many queries spend most time here.
	slices.SortStableFunc(s.samples, func(x, y timed) int {
		if !cpu.Work(valueCost) {
			return 0
		}
		return cmp.Compare(x.ts, y.ts)
	})
	if cpu.Err() != nil {
		return
	}
	scratch := make([]float64, 0, len(s.samples))
	at := func(ts int64) int {
		return sort.Search(len(s.samples), func(i int) bool { return s.samples[i].ts > ts })
	}
	for k := range b.from {
		start, end := b.bounds[b.from[k]], b.bounds[b.to[k]]
		window := s.samples[at(start):at(end)]
		if !cpu.Work((1 + len(window)) * valueCost) {
			return
		}
		if len(window) > 0 {
			out[k], has[k] = s.value(cpu, window, start, end, scratch)
		}
	}
}

// quantileOf returns the value function of quantile_over_time.
func quantileOf(q float64) windowFunc {
	return func(cpu *cpupool.Slot, window []timed, _, _ int64, scratch []float64) (float64, bool) {
		values := scratch[:0]
		for _, s := range window {
			values = append(values, s.v)
		}
		cpupool.Sort(cpu, values) // NaN first
		at := func(rank int) float64 { return values[rank] }
		if v := quantile(q, len(values), at); v != 0 || !slices.ContainsFunc(window, isNegativeZero) {
			return v, true
		}
		// 0 and -0 are equal, so the sign depends on the algorithm. Package slices gives the same sign in each run.
		for i, s := range window {
			values[i] = s.v
		}
		slices.SortFunc(values, cpupool.Comparing(cpu, len(values), cmp.Compare[float64]))
		return quantile(q, len(values), at), true
	}
}

func isNegativeZero(s timed) bool { return s.v == 0 && math.Signbit(s.v) }

// quantile interpolates between the two of n values nearest to q; at returns the value of a rank.
func quantile(q float64, n int, at func(rank int) float64) float64 {
	switch {
	case n == 0 || math.IsNaN(q):
		return math.NaN()
	case q < 0:
		return math.Inf(-1)
	case q > 1:
		return math.Inf(1)
	}
	// The conversions forbid fused multiply-adds, with which arm64 would give other results than amd64.
	rank := float64(q * float64(n-1))
	low := math.Floor(rank)
	weight := rank - low
	return float64(at(int(low))*(1-weight)) + float64(at(min(int(low)+1, n-1))*weight)
}

// counterRate is the value function of rate_counter: by how much a counter rises per second over the window. A value
// below the one before means that the counter was reset to zero.
//
// As in PromQL, the increase is extrapolated to the bounds of the window if these are about as near as another sample
// would be, and else by half of what lies between two samples. Lines arrive less evenly than scrapes, so that the
// longest gap between samples is the measure and not the average one. A single sample has no rate.
func counterRate(_ *cpupool.Slot, window []timed, start, end int64, _ []float64) (float64, bool) {
	first, last := window[0], window[len(window)-1]
	sampled := float64(last.ts - first.ts)
	if sampled == 0 {
		return 0, false
	}
	increase, longest := 0.0, int64(0)
	for i := 1; i < len(window); i++ {
		if v, before := window[i].v, window[i-1].v; v < before {
			increase += v
		} else {
			increase += v - before
		}
		longest = max(longest, window[i].ts-window[i-1].ts)
	}
	beyond := func(gap int64) float64 {
		if float64(gap) <= 1.1*float64(longest) {
			return float64(gap)
		}
		return float64(longest) / 2
	}
	before := beyond(first.ts - start)
	if increase > 0 && first.v >= 0 {
		before = min(before, sampled*first.v/increase) // a counter does not begin below zero
	}
	covered := before + sampled + beyond(end-last.ts)
	return increase * covered / sampled / time.Duration(end-start).Seconds(), true
}
