package server

import (
	"fmt"
	"log/slog"
	"math"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
	"logstore/internal/membudget"
)

func TestTuneMemory(t *testing.T) {
	before, limit := debug.SetGCPercent(100), debug.SetMemoryLimit(math.MaxInt64)
	defer debug.SetGCPercent(before)
	defer debug.SetMemoryLimit(limit)
	t.Setenv("GOGC", "77")
	TuneMemory(slog.New(slog.DiscardHandler))
	require.Equal(t, 100, debug.SetGCPercent(100), "the environment decides")
	require.Empty(t, ballast)
	require.Equal(t, membudget.Available()/10*9, debug.SetMemoryLimit(-1), "some room is left for what the collector does not know")
	defer func() { ballast = nil }()
	t.Setenv("GOGC", "")
	TuneMemory(slog.New(slog.DiscardHandler))
	require.Equal(t, gcPercent, debug.SetGCPercent(100))
	require.Len(t, ballast, maxBallast/ballastBlock)
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(120 << 20))
	TuneMemory(slog.New(slog.DiscardHandler))
	require.Len(t, ballast, 10, "a limit that is there stays")
	require.Equal(t, smallPercent, debug.SetGCPercent(100))
}

// TestBallast checks that the ballast counts as live and takes no resident memory. It needs a new process: memory that was used
// before is cleared, and so becomes resident.
func TestBallast(t *testing.T) {
	needs.Linux(t, "/proc")
	const child = "LOGSTORE_TEST_BALLAST"
	if os.Getenv(child) == "" {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestBallast$", "-test.count=1")
		// With the options of make race, the detector's own memory for the ballast would be resident.
		cmd.Env = append(os.Environ(), child+"=1", "GOGC=", "GORACE=atexit_sleep_ms=0")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, string(out))
		return
	}
	resident := func() int {
		text, err := os.ReadFile("/proc/self/statm")
		require.NoError(t, err)
		var size, pages int
		_, err = fmt.Sscan(string(text), &size, &pages)
		require.NoError(t, err)
		return pages * os.Getpagesize()
	}
	used := make([]byte, maxBallast/8)
	for i := range used {
		used[i] = 1
	}
	runtime.GC()
	runtime.GC() // used is free now, and comes before memory that was never touched
	before := resident()
	TuneMemory(slog.New(slog.DiscardHandler))
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	require.Less(t, resident()-before, maxBallast/4)
	require.GreaterOrEqual(t, m.NextGC, uint64(maxBallast/100*(100+gcPercent)))
}
