package ui

import (
	"testing"

	"logstore/integration/harness"
	"logstore/integration/shop"
)

// TestUIShop replays what the SDKs of OpenTelemetry sent during each incident, and goes from the first page to the
// cause.
func TestUIShop(t *testing.T) {
	t.Parallel()
	for _, incident := range []struct{ name, service, cause string }{
		{"pool", "payments", "connection pool exhausted"},
		{"overflow", "catalog", "Maximum call stack size exceeded"},
		{"disk", "cart", "no space left on device"},
	} {
		t.Run(incident.name, func(t *testing.T) {
			p := harness.NewProcess(t, t.TempDir())
			p.Start()
			shop.Replay(t, p.URL, shop.Story(incident.name)...)
			pageTests(t, "shop.test.mjs", "UI_URL="+p.URL,
				"INCIDENT="+incident.name, "SERVICE="+incident.service, "CAUSE="+incident.cause)
		})
	}
}

// TestUIMeaning tests how rows and titles lay out what the store reads in a line.
func TestUIMeaning(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	nodeTests(t, "meaning.test.mjs", "UI_URL="+p.URL)
}
