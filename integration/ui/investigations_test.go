package ui

import (
	"os"
	"testing"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

// TestUIUnits runs the tests of the page's functions, which need no browser.
func TestUIUnits(t *testing.T) {
	t.Parallel()
	nodeTests(t, "../test/units.test.mjs")
}

// TestUIHome tests the first page: its numbers, marks and charts, and its refresh.
func TestUIHome(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "home.test.mjs", "UI_URL="+p.URL)
}

// TestUIInvestigations follows an incident through the page, in Chromium.
func TestUIInvestigations(t *testing.T) {
	t.Parallel()
	investigate(t, "FIREFOX=")
}

// TestUIFirefox follows the same incident in the Firefox that LOGSTORE_FIREFOX names. make ui-firefox runs it.
func TestUIFirefox(t *testing.T) {
	firefox := os.Getenv("LOGSTORE_FIREFOX")
	if firefox == "" {
		t.Skip("make ui-firefox runs it")
	}
	investigate(t, "FIREFOX="+firefox)
}

// TestUIPictures takes the pictures of the documents if LOGSTORE_PICTURES is set. make pictures runs it.
func TestUIPictures(t *testing.T) {
	if os.Getenv("LOGSTORE_PICTURES") == "" {
		t.Skip("make pictures runs it")
	}
	alertmanager := testservers.StartAlertmanager(t)
	p := harness.NewProcess(t, t.TempDir(), "-ruler.alertmanager-url="+alertmanager.URL,
		"-distributor.ingestion-rate-limit-mb=1000", "-distributor.ingestion-burst-size-mb=1000")
	p.Start()
	pageTests(t, "pictures.test.mjs", "UI_URL="+p.URL)
}

func investigate(t *testing.T, browser string) {
	t.Helper()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	pageTests(t, "investigations.test.mjs", "UI_URL="+p.URL, browser)
}
