package ui

import (
	"testing"

	"logstore/integration/harness"
)

// TestUILines tests the list of lines in a real browser.
func TestUILines(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "lines.test.mjs", "UI_URL="+p.URL)
}
