package difftest

import (
	"iter"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/shortcut"
	"logstore/internal/testseed"
	"logstore/internal/testshort"
)

// switchedEvery says which seeds get a second round: one in so many. Tests choose their variants by smaller remainders.
const switchedEvery = 5

// minShortRounds lets a short run reach the variants that a test chooses by seed%2 or seed%3.
const minShortRounds = 3

// Seeds is DistinctSeeds for a test that runs its rounds in this process, and beside no other test. Such rounds are
// cheap, so -short leaves at least minShortRounds of them. With the build tag shortcuts, some seeds get a second round,
// in which the shortcuts that the seed draws are off.
func Seeds(t testing.TB, variable string, rounds int) iter.Seq[uint64] {
	t.Helper()
	seeds := seedsOf(t, variable, max(testshort.Rounds(rounds), min(rounds, minShortRounds)))
	return func(yield func(uint64) bool) {
		for seed := range seeds {
			if !yield(seed) {
				return
			}
			if shortcut.Switchable && seed%switchedEvery == 1 && !switchedRound(t, seed, yield) {
				return
			}
		}
	}
}

func switchedRound(t testing.TB, seed uint64, round func(uint64) bool) bool {
	off, failedBefore := shortcut.Draw(seed), t.Failed()
	require.NoError(t, shortcut.SwitchOff(off...))
	defer func() {
		if t.Failed() && !failedBefore {
			t.Logf("seed %d fails only with -tags shortcuts, which switches off %v", seed, off)
		}
		require.NoError(t, shortcut.SwitchOff())
	}()
	return round(seed)
}

// DistinctSeeds yields a seed for each round of a random test: a number of rounds, a few of them with -short, or as
// many as fit into the duration LOGSTORE_SOAK. The environment variable repeats one round: its value is the seed that a
// failure prints.
func DistinctSeeds(t testing.TB, variable string, rounds int) iter.Seq[uint64] {
	t.Helper()
	return seedsOf(t, variable, testshort.Rounds(rounds))
}

func seedsOf(t testing.TB, variable string, rounds int) iter.Seq[uint64] {
	t.Helper()
	seed, repeated := testseed.Named(t, variable)
	until := time.Time{}
	if repeated {
		rounds = 1
	} else if d, err := time.ParseDuration(os.Getenv("LOGSTORE_SOAK")); err == nil {
		until = time.Now().Add(d)
	}
	return func(yield func(uint64) bool) {
		for n := 0; n < rounds || time.Now().Before(until); n++ {
			if !yield(seed + uint64(n)) {
				return
			}
		}
	}
}
