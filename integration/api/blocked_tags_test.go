package api

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// A rule of blocked_queries sees all tags of a request, although logs and lists show only their beginning.
func TestQueriesBlockedByTags(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	block := func(tags string) string {
		return harness.WriteFile(t, dir, "overrides.yaml",
			"overrides: {fake: {blocked_queries: [{query_tags: {"+tags+"}}]}}")
	}
	p := harness.NewProcess(t, dir,
		"-runtime-config.file="+block("source: reports"), "-runtime-config.reload-period=100ms")
	p.Start()
	status := func(tags string) int {
		target := p.URL + "/loki/api/v1/query_range?query=" + url.QueryEscape(`{app="x"}`)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, target, http.NoBody)
		require.NoError(t, err)
		req.Header.Set("X-Query-Tags", tags)
		got, _ := harness.Do(t, http.DefaultClient, req)
		return got
	}
	require.Equal(t, http.StatusOK, status(""))
	require.Equal(t, http.StatusBadRequest, status("Source=Reports"))
	require.Equal(t, http.StatusBadRequest, status("panel="+strings.Repeat("x", 300)+",source=reports"))

	block("beta: true")
	harness.Eventually(t, time.Minute, "the new rule applies", func() bool {
		return status("beta=true") == http.StatusBadRequest
	})
	require.Equal(t, http.StatusOK, status("Source=Reports"))
}
