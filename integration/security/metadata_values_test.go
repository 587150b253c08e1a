package security

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestValuesOfMetadataHideLines asks for the values of structured metadata until caches have them, and then under a
// label policy and after a delete request. Some values are only in lines that are counted, not read.
func TestValuesOfMetadataHideLines(t *testing.T) {
	t.Parallel()
	s := &policyStore{T: t, dir: t.TempDir(), at: time.Now().Add(-7 * time.Hour).Truncate(time.Hour)}
	s.writeUsers("dev")
	harness.WriteFile(t, s.dir, "logstore.yaml", policyConfig+"compactor: {retention_enabled: true}\n"+
		"query_range: {cache_results: true, cache_instant_metric_results: true}\n")
	s.p = harness.NewProcess(t, s.dir, "-config.file=logstore.yaml")
	s.p.Start()

	push := func(env, pod string, after time.Duration, lines int64) {
		var values []string
		for i := range lines {
			values = append(values, fmt.Sprintf(`["%d","of %s",{"pod":%[2]q}]`, s.at.Add(after).UnixNano()+i, pod))
		}
		body := fmt.Sprintf(`{"streams":[{"stream":{"env":%q},"values":[%s]}]}`, env, strings.Join(values, ","))
		status, text := harness.Asked(t, http.DefaultClient, http.MethodPost, s.p.URL+"/loki/api/v1/push",
			"all", "acme", body)
		require.Equal(t, http.StatusNoContent, status, text)
	}
	push("dev", "old-secret", 90*time.Minute, 1)
	push(hidden, "old-hidden", 90*time.Minute, 1)
	push("dev", "old", 150*time.Minute, 1)
	push("dev", "new", 5*time.Hour, 1200)
	push("dev", "new-secret", 6*time.Hour, 1)
	push(hidden, "new-hidden", 6*time.Hour, 1)

	span := url.Values{"start": {fmt.Sprint(s.at.Unix())}, "end": {fmt.Sprint(s.at.Add(390 * time.Minute).Unix())}}
	list := func(user, path string) []string {
		status, text := s.ask(headersOf(user, "acme", ""), http.MethodGet, "/loki/api/v1/"+path, span)
		require.Equal(t, http.StatusOK, status, text)
		var answer struct {
			Data     []string
			Warnings []string
		}
		require.NoError(t, json.Unmarshal([]byte(text), &answer))
		require.Empty(t, answer.Warnings)
		return answer.Data
	}
	const pods = "label/pod/values"
	for range 2 {
		all := []string{"new", "new-hidden", "new-secret", "old", "old-hidden", "old-secret"}
		require.Equal(t, all, list("all", pods))
		require.Equal(t, []string{"new", "new-secret", "old", "old-secret"}, list("dev", pods))
		require.NotContains(t, list("all", "labels"), "pod")

		status, text := s.ask(headersOf("all", "acme", ""), http.MethodPost, "/flush", nil)
		require.Equal(t, http.StatusNoContent, status, text)
	}

	request := url.Values{"query": {`{env="dev"} |= "secret"`}, "start": span["start"], "end": span["end"]}
	status, text := s.ask(headersOf("all", "acme", ""), http.MethodPost, "/loki/api/v1/delete", request)
	require.Equal(t, http.StatusNoContent, status, text)
	require.Equal(t, []string{"new", "new-hidden", "old", "old-hidden"}, list("all", pods))
	require.Equal(t, []string{"new", "old"}, list("dev", pods))
}
