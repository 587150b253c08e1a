package security

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/auth"
)

const (
	rulesOfShop = "/loki/api/v1/rules/shop"
	alertRule   = `{"alert": "A", "expr": "vector(1)"}`
)

func groupNamed(name string) string {
	return fmt.Sprintf(`{"name": %q, "rules": [%s]}`, name, alertRule)
}

func newDeleteRequest() string {
	start := fmt.Sprint(time.Now().Add(-time.Hour).Unix())
	return "/loki/api/v1/delete?" + url.Values{"query": {`{app="a"}`}, "start": {start}}.Encode()
}

// teamsStore has the tenants red, blue and green. The token of each user is the user's name.
type teamsStore struct {
	*harness.Process
	t *testing.T
}

func startTeamsStore(t *testing.T) teamsStore {
	t.Helper()
	var users strings.Builder
	users.WriteString("users:\n")
	for name, rights := range map[string]string{
		"operator":   `tenants: ["*"], scopes: [read, write, manage, admin]`,
		"lead":       `tenants: [red, blue], scopes: [read, admin]`,
		"blue-admin": `tenants: [blue], scopes: [read, manage, admin]`,
		"reader":     `tenants: ["*"], scopes: [read]`,
	} {
		fmt.Fprintf(&users, "- {name: %s, token_hashes: [%q], %s}\n", name, auth.HashToken([]byte(name)), rights)
	}
	dir := t.TempDir()
	config := harness.WriteFile(t, dir, "logstore.yaml",
		"auth_enabled: true\ncompactor: {retention_enabled: true}\nfrontend: {query_stats_enabled: true}\n")
	p := harness.NewProcess(t, dir, "-config.file="+config,
		"-logstore.auth.file="+harness.WriteFile(t, dir, "users.yaml", users.String()))
	p.Start()
	return teamsStore{Process: p, t: t}
}

func (s teamsStore) ask(want int, method, path, user, org, body string) string {
	s.t.Helper()
	status, text := harness.Asked(s.t, http.DefaultClient, method, s.URL+path, user, org, body)
	require.Equal(s.t, want, status, "%s %s as %s in %s: %s", method, path, user, org, text)
	return text
}

func TestNoRuleOrDeleteRequestCoversAllTenants(t *testing.T) {
	t.Parallel()
	s := startTeamsStore(t)
	push := func(org string) {
		body := fmt.Sprintf(`{"streams": [{"stream": {"app": "a"}, "values": [["%d", "x"]]}]}`, time.Now().UnixNano())
		s.ask(http.StatusNoContent, "POST", "/loki/api/v1/push", "operator", org, body)
	}
	changes := []struct {
		method, path, body string
		status             int
	}{
		{"GET", "/logstore/api/v1/delete_preview" + newDeleteRequest()[len("/loki/api/v1/delete"):], "", http.StatusOK},
		{"POST", newDeleteRequest(), "", http.StatusNoContent},
		{"PATCH", rulesOfShop, `{"group": "single", "new": ` + alertRule + `}`, http.StatusAccepted},
		{"POST", rulesOfShop, groupNamed("whole"), http.StatusAccepted},
	}
	push("red")
	s.ask(http.StatusOK, "GET", "/loki/api/v1/labels", "operator", "*", "") // A read does not create the tenant.
	for _, c := range changes {
		for _, org := range []string{"*", "*:team"} {
			refusal := s.ask(http.StatusBadRequest, c.method, c.path, "operator", org, c.body)
			require.Contains(t, refusal, "for each tenant")
		}
	}

	// Listing and removal are not refused, but find nothing.
	s.ask(http.StatusOK, "GET", "/loki/api/v1/delete", "operator", "*", "")
	s.ask(http.StatusNotFound, "DELETE", "/loki/api/v1/delete?request_id=none", "operator", "*", "")
	s.ask(http.StatusNotFound, "DELETE", rulesOfShop, "operator", "*", "")
	s.ask(http.StatusConflict, "PATCH", rulesOfShop, "operator", "*", `{"group": "single", "old": `+alertRule+`}`)

	push("*")
	require.NoError(t, s.Stop())
	s.Start()
	for _, c := range changes {
		s.ask(c.status, c.method, c.path, "operator", "*", c.body)
	}
}
