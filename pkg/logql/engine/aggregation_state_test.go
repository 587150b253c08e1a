package engine

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

// naive computes each aggregation from all samples of a window, in the order of their timestamps.
var naive = map[string]func(v []float64) float64{
	"sum": func(v []float64) float64 {
		sum := 0.0
		for _, x := range v {
			sum += x
		}
		return sum
	},
	"total": func(v []float64) float64 { return mean2(v) * float64(len(v)) },
	"min":   func(v []float64) float64 { return slices.Min(v) },
	"max":   func(v []float64) float64 { return slices.Max(v) },
	"avg":   func(v []float64) float64 { return mean2(v) },
	"stdvar": func(v []float64) float64 {
		m, sum := mean2(v), 0.0
		for _, x := range v {
			sum += (x - m) * (x - m)
		}
		return sum / float64(len(v))
	},
	"first":  func(v []float64) float64 { return v[0] },
	"last":   func(v []float64) float64 { return v[len(v)-1] },
	"median": func(v []float64) float64 { return quantileOfAll(0.5, v) },
}

func quantileOfAll(q float64, v []float64) float64 {
	samples := make([]timed, len(v))
	for i := range v {
		samples[i].v = v[i]
	}
	got, _ := quantileOf(q)(nil, samples, 0, 0, nil)
	return got
}

func mean2(v []float64) float64 {
	sum := 0.0
	for _, x := range v {
		sum += x
	}
	return sum / float64(len(v))
}

var newStores = map[string]func(*buckets) accumulator{
	"sum": cells(&sums), "total": cells(&totals), "min": cells(&minima), "max": cells(&maxima), "avg": cells(&means), "stdvar": cells(&variances),
	"first": cells(&earliest), "last": cells(&latest),
	"median": func(b *buckets) accumulator { return newQuantileAccumulator(0.5, b, nil) },
}

func TestStores(t *testing.T) {
	testshort.Skip(t)
	r := rand.New(rand.NewPCG(5, 6))
	for round := range 200 {
		s := steps{start: 1000, step: 1 + r.Int64N(20), n: 1 + r.IntN(150)}
		b := newBuckets(s, time.Duration(1+r.Int64N(120)), 0)
		samples := make([]timed, r.IntN(600))
		first, last := b.span()
		if round%2 == 1 { // a series that lives for a part of the time
			first += r.Int64N(last - first + 1)
			last = first + r.Int64N(last-first+1)
			samples = samples[:min(len(samples), r.IntN(8))]
		}
		for i := range samples {
			samples[i] = timed{first - 3 + r.Int64N(last-first+6), math.Round(r.NormFloat64() * 100)}
		}
		// Each timestamp is unique, so that first and last have one result.
		slices.SortFunc(samples, func(a, b timed) int { return cmp.Compare(a.ts, b.ts) })
		samples = slices.CompactFunc(samples, func(a, b timed) bool { return a.ts == b.ts })
		for name, newStore := range newStores {
			parts := []accumulator{newStore(b), newStore(b), newStore(b)}
			for _, i := range r.Perm(len(samples)) {
				if j := b.index(samples[i].ts); b.wanted(j) {
					parts[r.IntN(3)].add(j, samplePosition{ts: samples[i].ts}, samples[i].v)
				}
			}
			parts[0].merge(nil, parts[1])
			parts[0].merge(nil, parts[2])
			out, has := make([]float64, s.n), make([]bool, s.n)
			parts[0].evaluate(nil, b, out, has)
			for k := range s.n {
				var window []float64
				for _, x := range samples {
					if x.ts > b.bounds[b.from[k]] && x.ts <= b.bounds[b.to[k]] {
						window = append(window, x.v)
					}
				}
				require.Equal(t, len(window) > 0, has[k], "%s at %d", name, k)
				if len(window) > 0 {
					require.InDelta(t, naive[name](window), out[k], 1e-6, "%s at %d of %d", name, k, s.n)
				}
			}
		}
	}
}

func TestExtremesPassOverNaN(t *testing.T) {
	b := newBuckets(steps{start: 10, step: 1, n: 1}, 10, 0)
	for name, want := range map[string]float64{"min": 3, "max": 5} {
		s := newStores[name](b)
		for _, v := range []float64{math.NaN(), 3, math.NaN(), 5} {
			s.add(0, samplePosition{ts: 1}, v)
		}
		out, has := make([]float64, 1), make([]bool, 1)
		s.evaluate(nil, b, out, has)
		require.Equal(t, want, out[0], name)
	}
}

func TestQuantile(t *testing.T) {
	f := func(q, want float64, v ...float64) {
		t.Helper()
		got := quantileOfAll(q, v)
		require.True(t, got == want || math.IsNaN(got) && math.IsNaN(want), "want %v got %v", want, got)
	}
	f(0.5, 2.5, 4, 1, 3, 2)
	f(0, 1, 4, 1)
	f(1, 4, 4, 1)
	f(0.25, 1.75, 4, 1)
	f(-1, math.Inf(-1), 1)
	f(2, math.Inf(1), 1)
	f(0.5, math.NaN())
	f(math.NaN(), math.NaN(), 1)
}

func TestCounterRate(t *testing.T) {
	const second = int64(1e9)
	// steady returns samples at these seconds of a counter that started at 100000 and increases by 10 per second.
	steady := func(at ...int64) (window []timed) {
		for _, s := range at {
			window = append(window, timed{s * second, float64(100000 + 10*s)})
		}
		return window
	}
	f := func(want float64, window []timed) {
		t.Helper()
		got, ok := counterRate(nil, window, 0, 120*second, nil)
		require.True(t, ok)
		require.InDelta(t, want, got, 1e-9)
	}
	f(10, steady(30, 90))
	f(10, steady(1, 61))
	f(10, steady(60, 120))
	f(10, steady(5, 20, 25, 60, 62, 110))
	f(10, steady(10, 20, 30, 40, 50, 60, 70, 80, 90, 100, 110, 120))
	// The series starts in the window: it is extrapolated by half a gap before the first sample.
	f(10*65.0/120, steady(60, 70, 80, 90, 100, 110, 120))
	// A counter is not extrapolated below zero.
	f(60.0/120, []timed{{60 * second, 0}, {120 * second, 60}})
	// A counter reset: the increases before and after it are added.
	f((20.0+5)*120/90/120, []timed{{15 * second, 100}, {45 * second, 120}, {75 * second, 0}, {105 * second, 5}})
	f(0, []timed{{30 * second, 7}, {90 * second, 7}})
	for _, window := range [][]timed{steady(60), {{second, 1}, {second, 2}}} {
		_, ok := counterRate(nil, window, 0, 120*second, nil)
		require.False(t, ok, "nothing is known of the time between")
	}
}
