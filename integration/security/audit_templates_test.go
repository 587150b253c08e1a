package security

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAuditExpandsTemplatesOnlyForThoseWhoMayStoreThem(t *testing.T) {
	t.Parallel()
	const path = "/logstore/api/v1/search/audit"
	s := newPolicyStore(t)
	params := url.Values{
		"expr":  {`sum(count_over_time({env="dev"} [5m])) > 0`},
		"group": {`{labels: {team: a}, rules: [{alert: A, labels: {sum: '{{ print 1 2 }}'}}]}`},
	}
	for user, want := range map[string]string{
		"all": `"labels":{"alertname":"A","sum":"1 2","team":"a"}`,
		"dev": `"labels":{"alertname":"A","team":"a"}`,
	} {
		status, body := s.ask(headersOf(user, "acme", ""), http.MethodGet, path, params)
		require.Equal(t, http.StatusOK, status, body)
		require.Contains(t, body, want)
	}
	for _, group := range []string{"{rules: []}", "{rules: [{for: soon}]}", "["} {
		params.Set("group", group)
		status, body := s.ask(headersOf("all", "acme", ""), http.MethodGet, path, params)
		require.Equal(t, http.StatusBadRequest, status, body)
		require.Contains(t, body, "invalid parameter group")
	}
}
