package testshort

import (
	"runtime/debug"
	"slices"
	"testing"
)

// SkipMeasurement is Skip for a test that measures memory or time. It also skips under the race detector without
// -short, because the detector slows the code down, adds allocations, and makes sync.Pool drop items.
func SkipMeasurement(t testing.TB) {
	t.Helper()
	Skip(t)
	info, ok := debug.ReadBuildInfo()
	if ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("measures memory or time, which the race detector distorts")
	}
}
