package ui

import (
	"testing"

	"logstore/integration/harness"
)

// TestUIClicks tests that a click and a term that is typed after it list the lines that meet both.
func TestUIClicks(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "clicks.test.mjs", "UI_URL="+p.URL)
}

// TestUIFailures tests what the page says after a failed load, and beside the rule of an alert.
func TestUIFailures(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "failures.test.mjs", "UI_URL="+p.URL)
}

// TestUIFigures tests that each number of Services and of a chart equals what was pushed, and what its link lists.
func TestUIFigures(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "figures.test.mjs", "UI_URL="+p.URL)
}

// TestUIViews tests the filter of 300 services, the views of saved queries, the room for errors and patterns, and the
// way from an empty time range to the lines.
func TestUIViews(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "views.test.mjs", "UI_URL="+p.URL)
}
