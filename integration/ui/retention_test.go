package ui

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestUIRetention shows a shortened retention on the page while it waits.
func TestUIRetention(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	overrides := harness.WriteFile(t, dir, "overrides.yaml", "overrides: {fake: {retention_period: 3d}}")
	p := harness.NewProcess(t, dir, "-runtime-config.file="+overrides, "-runtime-config.reload-period=100ms",
		"-compactor.retention-enabled=true", "-compactor.compaction-interval=1s")
	p.Start()
	for age := 9; age >= 5; age-- {
		body := fmt.Sprintf(`{"streams":[{"stream":{"app":"a%d"},"values":[["%d","paid"]]}]}`,
			age%2, time.Now().AddDate(0, 0, -age).UnixNano())
		resp, err := http.Post(p.URL+"/loki/api/v1/push", "application/json", strings.NewReader(body))
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, http.StatusNoContent, resp.StatusCode)
	}
	harness.PostFlush(p.URL)
	require.Eventually(t, func() bool {
		_, status, _ := p.Get("/compactor/status")
		return strings.Contains(status, `"days":5`)
	}, time.Minute, 100*time.Millisecond)
	pageTests(t, "retention.test.mjs", "UI_URL="+p.URL, "UI_OVERRIDES="+overrides)
}
