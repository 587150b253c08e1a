package patterns

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestSamplerIsFair checks that the weights of the chosen lines add up to the number of all lines, and that alternating
// lines are chosen equally often.
func TestSamplerIsFair(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	for _, level := range []int64{maxLevel, 5, 1, 0, -3} {
		s := newSampler(false)
		var total, odd, chosen int64
		const seconds, pushes, lines = 2000, 7, 33
		for second := range uint64(seconds) {
			s.next(mix(second))
			s.level.Store(level)
			for push := range pushes {
				s.choose(7, lines, func(i int, weight int64) {
					require.True(t, i >= 0 && i < lines)
					chosen++
					total += weight
					odd += weight * int64((push*lines+i)%2)
				})
			}
		}
		const all = seconds * pushes * lines
		require.InEpsilon(t, all, total, 0.1, "level %d", level)
		require.InEpsilon(t, all/2, odd, 0.1, "level %d", level)
		switch {
		case level == maxLevel:
			require.Equal(t, int64(all), chosen)
		case level <= 1:
			require.Less(t, chosen, int64(all/20))
		}
	}
}

// TestSamplerKeepsItsBudget checks that the sampler chooses fewer lines as soon as it exceeds its CPU time, and more
// again when it has some left.
func TestSamplerKeepsItsBudget(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	s := newSampler(false)
	const cost = 10 * time.Microsecond
	second := func(streams int) (spent time.Duration) {
		for range 100 { // pushes of 100 lines for each stream
			for stream := range uint64(streams) {
				n := 0
				s.choose(stream, 100, func(int, int64) { n++ })
				spent += time.Duration(n) * cost
				s.used(time.Duration(n)*cost, 100)
			}
		}
		s.next(mix(uint64(spent)))
		return spent
	}
	for range 10 {
		second(1000)
	}
	var busy time.Duration
	for range 20 {
		busy += second(1000)
	}
	const allowed = timePerPeriod + 1000*100*100*timePerLine
	require.Less(t, busy, 20*2*allowed, "all lines would take 100 s each time")
	require.Positive(t, busy)
	for range 60 {
		s.next(1)
	}
	n := 0
	s.choose(1, 1<<maxLevel, func(_ int, weight int64) {
		n++
		require.Equal(t, int64(1), weight)
	})
	require.Equal(t, 1<<maxLevel, n)
	newSampler(true).choose(1, 5000, func(int, int64) { n++ })
	require.Equal(t, 5000+(1<<maxLevel), n)
}
