package ui

import (
	"testing"

	"logstore/integration/harness"
)

// TestUICrashes follows services that crash without a level from the first page to their lines.
func TestUICrashes(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "crashes.test.mjs", "UI_URL="+p.URL)
}
