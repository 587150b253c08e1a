package security

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/auth"
)

const (
	hidden      = "hiddenword"
	policyUsers = `users:
- {name: all, token_hashes: ["%s"], tenants: ["*"], scopes: [read, write, manage, admin]}
- {name: dev, token_hashes: ["%s"], tenants: [acme], selectors: ['{env="%s"}', '{team="x", env="test"}']}
`
	policyConfig = `auth_enabled: true
lbac: {enabled: true}
pattern_ingester: {enabled: true}
limits_config: {volume_enabled: true, max_cache_freshness_per_query: 1s}
logstore: {all_tenants_queries: true, auth: {file: users.yaml}}
`
)

// policyStore has the tenant acme with the streams {env="dev"} and {env="hiddenword"}, and the tenant twin with the
// first of them alone. The user dev may read {env="dev"} of acme.
type policyStore struct {
	*testing.T
	p   *harness.Process
	dir string
	at  time.Time
}

func newPolicyStore(t *testing.T, flags ...string) *policyStore {
	s := &policyStore{T: t, dir: t.TempDir(), at: time.Now().Add(-10 * time.Minute).Truncate(time.Minute)}
	s.writeUsers("dev")
	harness.WriteFile(t, s.dir, "logstore.yaml", policyConfig)
	s.p = harness.NewProcess(t, s.dir, append(flags, "-config.file=logstore.yaml")...)
	s.p.Start()
	s.push("acme", "dev", s.at)
	s.push("twin", "dev", s.at)
	s.push("acme", hidden, s.at)
	return s
}

func (s *policyStore) writeUsers(env string) {
	harness.WriteFile(s.T, s.dir, "users.yaml",
		fmt.Sprintf(policyUsers, auth.HashToken([]byte("all")), auth.HashToken([]byte("dev")), env))
}

// push writes lines whose labels, fields and words all have the name of the environment.
func (s *policyStore) push(org, env string, at time.Time) {
	var values []string
	for i := range int64(200) {
		values = append(values, fmt.Sprintf(`["%d","msg=%s of_%s=1"]`, at.UnixNano()+i, env, env))
	}
	body := fmt.Sprintf(`{"streams":[{"stream":{"app":"web","env":%q,%q:"yes"},"values":[%s]}]}`,
		env, env, strings.Join(values, ","))
	target := s.p.URL + "/loki/api/v1/push"
	status, text := harness.Asked(s.T, http.DefaultClient, http.MethodPost, target, "all", org, body)
	require.Equal(s, http.StatusNoContent, status, text)
}

func headersOf(user, org, policy string) http.Header {
	h := http.Header{"Authorization": {"Bearer " + user}, "X-Scope-Orgid": {org}}
	if policy != "" {
		h.Set("X-Prom-Label-Policy", policy)
	}
	return h
}

// statistics are the part of an answer that differs from run to run.
var statistics = regexp.MustCompile(`(?s),"stats":\{"summary".*`)

func (s *policyStore) ask(h http.Header, method, path string, params url.Values) (int, string) {
	req, err := http.NewRequestWithContext(s.Context(), method, s.p.URL+path+"?"+params.Encode(), http.NoBody)
	require.NoError(s, err)
	req.Header = h
	status, text := harness.Do(s.T, http.DefaultClient, req)
	return status, statistics.ReplaceAllString(text, "")
}

func (s *policyStore) params(path string) url.Values {
	start, end := fmt.Sprint(s.at.Add(-time.Minute).UnixNano()), fmt.Sprint(s.at.Add(time.Minute).UnixNano())
	v := url.Values{
		"query": {`{app="web"}`}, "match[]": {`{app="web"}`}, "targetLabels": {"env"}, "limit": {"1000"},
		"start": {start}, "end": {end}, "time": {end}, "step": {"60"},
		"targetBytesPerShard": {"1MB"}, "patterns": {"true"},
	}
	if path == "/logstore/api/v1/search" { // Each term is nearly a label, a value or a field of the hidden stream.
		v.Set("q", fmt.Sprintf("env:%[1]s %[1]s:yes of_%[1]s>0", hidden[:len(hidden)-1]))
	}
	if path == "/logstore/api/v1/search/audit" { // The facts name services, and the warnings similar values.
		const rule = `rate({env=%q} [5m]) or rate({app=~".+"} | json | of_%[1]s>0 [5m])`
		v.Set("expr", fmt.Sprintf(rule, hidden[:len(hidden)-1]))
	}
	if path == "/logstore/api/v1/search/rule" { // The hidden stream would add env to the groups.
		v.Set("q", "app:web")
		v.Set("when", "silent")
	}
	if path == "/logstore/api/v1/search/table" {
		v.Set("q", "env:in(app:web | fields env) OR app:web | stats count() by env")
	}
	if path == "/logstore/api/v1/nearest" { // Only hidden lines match, and they are before the range.
		v.Set("query", `{app="web", env!="dev"}`)
		v.Set("start", end)
	}
	if path == "/loki/api/v1/query" {
		v.Set("query", `count_over_time({app="web"}[5m])`)
	}
	return v
}

func devPolicy(org string) string { return org + ":" + url.QueryEscape(`{env="dev"}`) }

// TestLabelPolicyOnEveryRoute asks each route that obeys label policies, first without a policy, so that caches have
// the hidden streams. A restricted request must get the answer of a tenant that never had them.
func TestLabelPolicyOnEveryRoute(t *testing.T) {
	t.Parallel()
	s := newPolicyStore(t)
	for name, route := range allRoutes(t) {
		if !route.ObeysPolicy || !route.Tenant || route.Changes || strings.HasSuffix(route.Path, "/tail") {
			continue
		}
		path := strings.NewReplacer("label/{name}", "label/env", "{name}", "msg").Replace(route.Path)
		ask := func(user, org, policy string) string {
			status, text := s.ask(headersOf(user, org, policy), route.Method, path, s.params(path))
			require.Equal(t, http.StatusOK, status, "%s: %s", name, text)
			if strings.HasSuffix(path, "/changed") { // the result follows the progress
				text = text[strings.LastIndex(strings.TrimSpace(text), "\n")+1:]
			}
			return text
		}
		whole, want := ask("all", "acme", ""), ask("all", "twin", "")
		if strings.HasSuffix(path, "/usage") { // Any policy hides the figures that cover a whole tenant.
			want = ask("all", "twin", devPolicy("twin"))
		}
		showsStreams := !regexp.MustCompile(`limits|queries|features`).MatchString(path)
		if showsStreams {
			require.NotEqual(t, want, whole, "%s does not show the hidden streams to anybody", name)
		}
		widened := "acme:" + url.QueryEscape(`{env=~".+"}`)
		for _, got := range []string{
			ask("dev", "acme", ""), ask("dev", "acme", widened), ask("all", "acme", devPolicy("acme")),
		} {
			require.NotContains(t, got, hidden, name)
			if showsStreams {
				require.Equal(t, want, got, name)
			}
		}
		require.NotContains(t, ask("all", "*", devPolicy("*")), hidden, name)
		status, text := s.ask(headersOf("all", "acme", "acme:{env"), route.Method, path, s.params(path))
		require.Equal(t, http.StatusBadRequest, status, name)
		require.Contains(t, text, "invalid label policy", name)
	}
}

// TestLabelPolicyOfATail follows streams under a policy, looks at the running queries, and changes the policy.
func TestLabelPolicyOfATail(t *testing.T) {
	t.Parallel()
	s := newPolicyStore(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	tail := func(user, query string) *websocket.Conn {
		target := s.p.URL + "/loki/api/v1/tail?" + url.Values{"query": {query}, "limit": {"1"}}.Encode()
		conn, _, err := websocket.Dial(ctx, target, &websocket.DialOptions{HTTPHeader: headersOf(user, "acme", "")})
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.CloseNow() })
		_, text, err := conn.Read(ctx)
		require.NoError(t, err)
		require.Equal(t, user == "all", strings.Contains(string(text), hidden))
		return conn
	}
	tail("all", `{env="`+hidden+`"}`)
	conn := tail("dev", `{app="web"}`)

	const queries = "/logstore/api/v1/queries"
	_, text := s.ask(headersOf("dev", "acme", ""), http.MethodGet, queries, nil)
	require.Contains(t, text, "web")
	require.NotContains(t, text, hidden)
	_, text = s.ask(headersOf("all", "acme", ""), http.MethodGet, queries, nil)
	id := regexp.MustCompile(`"id":"([^"]+)"[^}]*` + hidden).FindStringSubmatch(text)
	require.NotNil(t, id, text)
	status, _ := s.ask(headersOf("dev", "acme", ""), http.MethodDelete, queries+"/"+id[1], nil)
	require.Equal(t, http.StatusNotFound, status)

	s.push("acme", hidden, time.Now())
	s.push("acme", "dev", time.Now())
	for lines := 0; lines < 200; {
		_, frame, err := conn.Read(ctx)
		require.NoError(t, err)
		require.NotContains(t, string(frame), hidden)
		lines += strings.Count(string(frame), "msg=dev")
	}
	s.writeUsers("other")
	require.NoError(t, syscall.Kill(s.p.PID(), syscall.SIGHUP))
	_, _, err := conn.Read(ctx)
	require.ErrorContains(t, err, "the users file changed")
}

// TestAllTenants reads the tenant * as users with all tenants and with one, from memory and from the bucket.
func TestAllTenants(t *testing.T) {
	t.Parallel()
	s := newPolicyStore(t)
	s.push("*", "star", s.at)
	sample := regexp.MustCompile(`id__":"([^"]+)"\},"value":\[[^"]+"(\d+)"`)
	check := func() {
		params := s.params("/loki/api/v1/query")
		params.Set("query", `sum by (__tenant_id__) (count_over_time({app="web"}[5m]))`)
		for user, want := range map[string]string{"all": "* 200, acme 400, twin 200, ", "dev": "acme 200, "} {
			status, text := s.ask(headersOf(user, "*", ""), http.MethodGet, "/loki/api/v1/query", params)
			require.Equal(t, http.StatusOK, status, text)
			got := ""
			for _, m := range sample.FindAllStringSubmatch(text, -1) {
				got += m[1] + " " + m[2] + ", "
			}
			require.Equal(t, want, got, text)
		}
		_, text := s.ask(headersOf("dev", "*", ""), http.MethodGet, "/loki/api/v1/label/__tenant_id__/values", nil)
		require.JSONEq(t, `{"status":"success","data":["acme"]}`, text)
	}
	check()
	require.NoError(t, s.p.Stop())
	s.p.Start()
	check()
}

// TestFormEncodedPolicies checks that a + is a space. Where that may lift an exclusion, the configuration must say so.
func TestFormEncodedPolicies(t *testing.T) {
	t.Parallel()
	const path = "/loki/api/v1/label/env/values"
	s := newPolicyStore(t)
	h := headersOf("all", "acme", "acme:"+url.QueryEscape(`{env=~"dev|top secret"}`))
	status, text := s.ask(h, http.MethodGet, path, s.params(path))
	require.Equal(t, http.StatusOK, status)
	require.Contains(t, text, `["dev"]`)

	h = headersOf("all", "acme", "acme:"+url.QueryEscape(`{env=~"de[^ ]"}`))
	status, text = s.ask(h, http.MethodGet, path, s.params(path))
	require.Equal(t, http.StatusBadRequest, status)
	require.Contains(t, text, "logstore.form_encoded_policies")

	s.p.Stop()
	config := strings.Replace(policyConfig, "logstore: {", "logstore: {form_encoded_policies: true, ", 1)
	harness.WriteFile(t, s.dir, "logstore.yaml", config)
	s.p.Start()
	status, text = s.ask(h, http.MethodGet, path, s.params(path))
	require.Equal(t, http.StatusOK, status)
	require.Contains(t, text, `["dev"]`)
}
