package harness

import (
	"os"
	"testing"
	"time"
)

// Soak reports whether long tests are enabled.
func Soak() bool { return os.Getenv("LOGSTORE_SOAK") != "" }

// OnlyInSoak skips a test unless long tests are enabled. Command testsummary knows the wording of the skip.
func OnlyInSoak(t *testing.T, why string) {
	t.Helper()
	if !Soak() {
		t.Skip("make soak runs it: " + why)
	}
}

// Pick returns the first duration in a short run, and the second in a soak run.
func Pick(short, long time.Duration) time.Duration {
	if Soak() {
		return long
	}
	return short
}

// PickFactor returns the required improvement: the first one in a short run, whose values are small, and the second in
// a soak run.
func PickFactor(short, long float64) float64 {
	if Soak() {
		return long
	}
	return short
}
