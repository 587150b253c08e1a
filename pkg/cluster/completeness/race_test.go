//go:build race

package completeness

import (
	"os"
	"runtime"
	"testing"
)

// TestMain keeps the race detector from crashing. In Go 1.26 all timers of a synctest bubble share one context of the
// detector, which two threads must not use at once. The members of these tests have many tickers that are due at the
// same instant. The detector needs no parallelism to find a race.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	os.Exit(m.Run())
}
