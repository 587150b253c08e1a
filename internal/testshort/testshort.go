package testshort

import "testing"

// share is the number of rounds or cases of which a short run keeps one.
const share = 6

// Rounds returns n, or with -short a sixth of n, rounded up.
func Rounds(n int) int {
	if !testing.Short() {
		return n
	}
	return (n + share - 1) / share
}

// Cases returns all cases, or with -short every sixth case, beginning with the first.
func Cases[T any](all []T) []T {
	if !testing.Short() {
		return all
	}

	var some []T
	for i := 0; i < len(all); i += share {
		some = append(some, all[i])
	}
	return some
}

// Skip skips a test with -short. It is for a test that has no concurrent path which the short tests lack.
func Skip(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
}
