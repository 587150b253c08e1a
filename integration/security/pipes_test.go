package security

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestPipesObeyPoliciesAndDeletes requires the answers of a tenant that never had the hidden lines.
func TestPipesObeyPoliciesAndDeletes(t *testing.T) {
	t.Parallel()
	const path, parsed = "/logstore/api/v1/search/table", `{app="web"} | pattern "msg=<word> <_>"`
	s := newPolicyStore(t, "-compactor.retention-enabled")
	answers := func(user, org string) (out []string) {
		for _, text := range []string{
			parsed + " | stats count(), share(word:dev) by word",
			parsed + " | fields _time, word",
			"* | stats count() by _time:10s",
			`app:web | label_format env="dev" | pattern "msg=<word> <_>" | where env:dev word:* | top word`,
			`* |> "<_>" | where env:in(app:web | logfmt | where msg:* | fields msg) | fields _time, _msg`,
			"env:in(" + parsed + " | fields word) | top env",
		} {
			params := s.params(path)
			params.Set("q", text)
			status, answer := s.ask(headersOf(user, org, ""), http.MethodGet, path, params)
			require.Equal(t, http.StatusOK, status, answer)
			out = append(out, answer)
		}
		return out
	}
	want := answers("all", "twin")
	for i, whole := range answers("all", "acme") {
		require.NotEqual(t, want[i], whole)
	}
	require.Equal(t, want, answers("dev", "acme"))

	for _, query := range []string{`app:web |= "msg"`, `{app="web"} | where msg`, `{app="web"} | __search__=~"+ msg"`} {
		params := url.Values{"query": {query}, "start": {fmt.Sprint(s.at.Add(-time.Minute).Unix())}}
		status, text := s.ask(headersOf("all", "acme", ""), http.MethodPost, "/loki/api/v1/delete", params)
		require.Equal(t, http.StatusBadRequest, status, text)
	}

	status, text := s.ask(headersOf("all", "acme", ""), http.MethodPost, "/loki/api/v1/delete", url.Values{
		"query": {fmt.Sprintf(`{app="web"} |= %q`, hidden)},
		"start": {fmt.Sprint(s.at.Add(-time.Minute).Unix())},
	})
	require.Equal(t, http.StatusNoContent, status, text)
	require.Equal(t, want, answers("all", "acme"))
}
