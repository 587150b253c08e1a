package engine

import (
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/internal/testshort"
)

// distinctWorkers returns the accumulators of two workers, for a query with a memory limit.
func distinctWorkers(limit int64) [2]*distinctAccumulator {
	room := &exactRoom{}
	room.reset(membudget.New(limit, limit).Open())
	return [2]*distinctAccumulator{{room: room}, {room: room}}
}

func TestDistinctAgainstSets(t *testing.T) {
	for name, c := range map[string]struct {
		window    time.Duration
		values    int
		limit     int64
		tolerance float64
	}{
		"windows with gaps":   {20, 3000, 1 << 30, 0},
		"overlapping windows": {230, 30_000, 1 << 30, 0},
		"few values":          {230, 5, 1 << 30, 0},
		"some sketches":       {230, 30_000, 1 << 19, 0.04},
	} {
		r := rand.New(rand.NewPCG(1, 2))
		b := newBuckets(steps{start: 1000, step: 50, n: 12}, c.window, 0)
		workers, want := distinctWorkers(c.limit), make([]map[int]bool, len(b.from))
		for k := range want {
			want[k] = map[int]bool{}
		}
		for range 100_000 {
			j, value := r.IntN(b.len()), 1+r.IntN(c.values)
			if !b.wanted(j) || j%7 == 3 {
				continue
			}
			workers[r.IntN(2)].add(j, samplePosition{}, float64(value))
			for k := range want {
				if b.from[k] <= j && j < b.to[k] {
					want[k][value] = true
				}
			}
		}
		workers[0].merge(nil, workers[1])
		got, has, estimated := make([]float64, len(want)), make([]bool, len(want)), false
		workers[0].evaluate(nil, b, got, has)
		for k := range want {
			n := float64(len(want[k]))
			require.Equal(t, n > 0, has[k], "%s, step %d", name, k)
			require.InDelta(t, n, got[k], n*c.tolerance, "%s, step %d", name, k)
			estimated = estimated || got[k] != n
		}
		require.Equal(t, c.tolerance > 0, estimated, name)
	}
}

func TestDistinctOfMillions(t *testing.T) {
	testshort.SkipMeasurement(t)
	for values, tolerance := range map[int]float64{1_000_000: 0, 10_000_000: 0.025} {
		b := newBuckets(steps{start: 1000, step: 1, n: 1}, 100, 0)
		workers := distinctWorkers(8 << 30)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for i := range values {
			workers[i%2].add(0, samplePosition{}, float64(i+1))
		}
		workers[0].merge(nil, workers[1])
		got := []float64{0}
		workers[0].evaluate(nil, b, got, []bool{false})
		runtime.ReadMemStats(&after)
		require.InDelta(t, values, got[0], float64(values)*tolerance)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(100e6), "all allocations, garbage included")
	}
}
