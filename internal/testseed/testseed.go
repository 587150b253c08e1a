package testseed

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Of returns the same seed in every run, so that no run fails on a rare input that others do not have. Those are found
// with LOGSTORE_SOAK, which draws another seed each time; LOGSTORE_SEED repeats the one that a failure prints.
func Of(t testing.TB) uint64 {
	t.Helper()
	seed, _ := Named(t, "LOGSTORE_SEED")
	return seed
}

// Named is Of with another environment variable to repeat a seed, and reports whether that is set.
func Named(t testing.TB, variable string) (seed uint64, repeated bool) {
	t.Helper()
	seed = 1
	if text := os.Getenv(variable); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("%s: %v", variable, err)
		}
		repeated = true
	} else if os.Getenv("LOGSTORE_SOAK") != "" {
		seed = rand.Uint64()
	}
	t.Logf("%s=%d", variable, seed)
	return seed, repeated
}
