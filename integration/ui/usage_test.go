package ui

import (
	"testing"

	"logstore/integration/harness"
)

// TestUIUsage follows refused lines from the status of Operate to Usage, and looks at stored bytes and services there.
func TestUIUsage(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir(),
		"-distributor.ingestion-rate-limit-mb=0.001", "-distributor.ingestion-burst-size-mb=2")
	p.Start()
	withTenants := harness.NewProcess(t, t.TempDir(), "-auth.enabled=true")
	withTenants.Start()
	pageTests(t, "usage.test.mjs", "UI_URL="+p.URL, "UI_TENANTS_URL="+withTenants.URL)
}
