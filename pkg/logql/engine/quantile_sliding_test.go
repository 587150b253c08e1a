package engine

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/cpupool"
	"logstore/internal/membudget"
	"logstore/internal/testseed"
	"logstore/internal/testshort"
)

var negativeZero = math.Copysign(0, -1)

// drawSamples draws samples with ties and gaps, some of them outside of all buckets.
func drawSamples(r *rand.Rand, b *buckets, n int) []timed {
	odd := []float64{math.NaN(), math.Inf(1), math.Inf(-1), 0, negativeZero, math.SmallestNonzeroFloat64}
	kinds := []func() float64{
		r.NormFloat64,
		func() float64 { return float64(r.IntN(5) - 2) },
		func() float64 { return math.Round(r.NormFloat64()) }, // It has both zeros.
		func() float64 { return math.Float64frombits(r.Uint64()) },
		func() float64 { return 1 + float64(r.IntN(1000))*0x1p-52 },
		func() float64 { return odd[r.IntN(len(odd))] },
	}
	r.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	kinds = kinds[:1+r.IntN(2)]
	first, last := b.span()
	grain := int64(1) << r.IntN(7)
	samples := make([]timed, n)
	for i := range samples {
		samples[i] = timed{(first - 2 + r.Int64N(last-first+5)) / grain * grain, kinds[r.IntN(len(kinds))]()}
	}
	return samples
}

// requirePlainQuantiles compares texts, which tell all values apart, also the two zeros.
func requirePlainQuantiles(t *testing.T, a *quantileAccumulator, name string) {
	t.Helper()
	b := a.buckets
	byTime := slices.SortedStableFunc(slices.Values(a.samples), func(x, y timed) int { return cmp.Compare(x.ts, y.ts) })
	got, has := make([]float64, len(b.from)), make([]bool, len(b.from))
	a.evaluate(nil, b, got, has)
	for k := range got {
		var values []float64
		for _, s := range byTime {
			if b.bounds[b.from[k]] < s.ts && s.ts <= b.bounds[b.to[k]] {
				values = append(values, s.v)
			}
		}
		slices.Sort(values)
		require.Equal(t, len(values) > 0, has[k], name)
		if has[k] {
			want := quantile(a.q, len(values), func(rank int) float64 { return values[rank] })
			require.Equal(t, fmt.Sprint(want), fmt.Sprint(got[k]), name)
		}
	}
}

func TestSlidingQuantilesAgainstPlain(t *testing.T) {
	first, _ := testseed.Named(t, "PLAIN_SEED")
	for round := range uint64(testshort.Rounds(500)) {
		r := rand.New(rand.NewPCG(first+round, 1))
		s := steps{start: 1000, step: 1 + r.Int64N(10), n: 1 + r.IntN(40)}
		b := newBuckets(s, time.Duration(1+r.IntN(100)), time.Duration(r.IntN(5)))
		a := newQuantileAccumulator([]float64{0, 0.5, 0.95, 1, r.Float64(), r.NormFloat64()}[r.IntN(6)], b, nil)
		a.samples = drawSamples(r, b, r.IntN(1000))
		requirePlainQuantiles(t, a, fmt.Sprint("PLAIN_SEED=", first+round))
	}
}

func quantileOfMany(n int, memory *membudget.Account, value func(*rand.Rand) float64) *quantileAccumulator {
	r := rand.New(rand.NewPCG(1, 1))
	a := newQuantileAccumulator(0.5, newBuckets(steps{start: int64(n), step: 1, n: 20}, time.Duration(n), 0), memory)
	for i := range n {
		a.add(0, samplePosition{ts: int64(1 + i)}, value(r))
	}
	return a
}

func TestZeroQuantileOfLargeWindowKeepsItsSign(t *testing.T) {
	a := quantileOfMany(20_000, nil, func(r *rand.Rand) float64 { return math.Round(r.NormFloat64()) })
	requirePlainQuantiles(t, a, "")
}

func TestQuantileSlidesOnlyWithSpareMemory(t *testing.T) {
	const n = 1000
	for limit, slides := range map[int64]bool{n * slidingBytes: false, 3 * n * slidingBytes: true} {
		memory := membudget.New(1<<30, limit).Open()
		a := quantileOfMany(n, memory, (*rand.Rand).Float64)
		require.Equal(t, slides, a.slide(nil, a.buckets, make([]float64, 20), make([]bool, 20)))
		requirePlainQuantiles(t, a, "")
		require.Zero(t, memory.Held())
	}
}

func TestSlidingEndsWithItsQuery(t *testing.T) {
	a := quantileOfMany(20_000, nil, (*rand.Rand).Float64)
	require.Greater(t, checksOf(t, func(ctx context.Context) error {
		cpu := cpupool.NewSlot(ctx)
		require.True(t, a.slide(cpu, a.buckets, make([]float64, 20), make([]bool, 20)))
		return cpu.Err()
	}), 20)
}
