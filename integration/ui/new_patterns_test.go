package ui

import (
	"testing"

	"logstore/integration/harness"
)

// TestUINewPatterns tests which new patterns the page shows before it folds the rest, and the patterns of Chinese text.
func TestUINewPatterns(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "newpatterns.test.mjs", "UI_URL="+p.URL)
}
