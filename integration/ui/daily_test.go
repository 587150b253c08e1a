package ui

import (
	"testing"

	"logstore/integration/harness"
)

// TestUIDailyMoves tests the field list, percentiles, the slowest lines and tables against computed values.
func TestUIDailyMoves(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "daily.test.mjs", "UI_URL="+p.URL)
}

// TestUIStagedPipes tests pipes after LogQL, rows by time, lines as a table, and the links of older tables.
func TestUIStagedPipes(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "staged.test.mjs", "UI_URL="+p.URL)
}
