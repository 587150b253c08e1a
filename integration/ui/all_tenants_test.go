package ui

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"logstore/integration/harness"
)

// TestUIAllTenants tests what the page does for a tenant other than its own, and what it keeps from other tenants.
func TestUIAllTenants(t *testing.T) {
	t.Parallel()
	alertmanager := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(alertmanager.Close)
	dir := t.TempDir()
	config := harness.WriteFile(t, dir, "logstore.yaml", "auth_enabled: true\nlogstore: {all_tenants_queries: true}\n")
	p := harness.NewProcess(t, dir, "-config.file="+config, "-ruler.alertmanager-url="+alertmanager.URL)
	p.Start()
	pageTests(t, "alltenants.test.mjs", "UI_URL="+p.URL)
}
