package ui

import (
	"testing"

	"logstore/integration/harness"
)

// TestUISearch tests the search in the query bar.
func TestUISearch(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "search.test.mjs", "UI_URL="+p.URL)
}

// TestUIFormats tests the first page with many formats of requests, and many services.
func TestUIFormats(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "formats.test.mjs", "UI_URL="+p.URL)
}

// TestUIOffers requires that whatever the page offers to click in the recorded logs finds its lines.
func TestUIOffers(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "offers.test.mjs", "UI_URL="+p.URL)
}

// TestUIValues tests that clicks lead to just their lines, and that old or incomplete data say so.
func TestUIValues(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "values.test.mjs", "UI_URL="+p.URL)
}

// TestUIWrapped tests the lines that shippers have wrapped.
func TestUIWrapped(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "wrapped.test.mjs", "UI_URL="+p.URL)
}
