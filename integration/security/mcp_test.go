package security

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/auth"
)

type arguments = map[string]any

// callTool returns the text of the result of a tool.
func callTool(t *testing.T, p *harness.Process, h http.Header, tool string, a arguments) string {
	t.Helper()
	params := arguments{"name": tool, "arguments": a}
	body, err := json.Marshal(arguments{"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params})
	require.NoError(t, err)
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, p.URL+"/mcp", bytes.NewReader(body))
	require.NoError(t, err)
	maps.Copy(req.Header, h)
	req.Header.Set("Content-Type", "application/json")
	status, text := harness.Do(t, http.DefaultClient, req)
	require.Equal(t, http.StatusOK, status, text)
	var answer struct {
		Result struct{ Content []struct{ Text string } }
	}
	require.NoError(t, json.Unmarshal([]byte(text), &answer))
	require.Len(t, answer.Result.Content, 1, text)
	return answer.Result.Content[0].Text
}

// TestLabelPolicyOfEveryTool calls each tool, first without a policy, so that caches have the hidden streams. A
// restricted call must get the result of a tenant that never had them.
func TestLabelPolicyOfEveryTool(t *testing.T) {
	t.Parallel()
	s := newPolicyStore(t)
	s.push("acme", hidden, s.at.Add(-time.Hour))
	near := hidden[:len(hidden)-1]
	for _, call := range []struct {
		tool string
		args arguments
	}{
		{"overview", arguments{}},
		{"changed", arguments{}},
		{"patterns", arguments{}},
		{"search", arguments{"limit": 400, "max_bytes": 40_000, "query": `{app="web"} != "dev"`}},
		{"search", arguments{"context": 2, "query": "of_"}},
		{"search", arguments{"query": fmt.Sprintf("env:%[1]s %[1]s:yes of_%[1]s>0", near)}},
		{"search", arguments{"query": fmt.Sprintf(`{app="web"} | logfmt | msg=%q`, near)}},
		{"search", arguments{"query": fmt.Sprintf(`{%s="yes"}`, near)}},
		{"search", arguments{"end": s.at.Add(-2 * time.Minute).Unix(), "start": s.at.Add(-3 * time.Minute).Unix()}},
		{"metric", arguments{"by": "env"}},
		{"metric", arguments{"query": `count_over_time({app="web"}[5m])`}},
		{"fields", arguments{}},
		{"fields", arguments{"field": "msg"}},
		{"fields", arguments{"field": "of_" + near}},
	} {
		a := arguments{"start": s.at.Add(-time.Minute).Unix(), "end": s.at.Add(time.Minute).Unix()}
		maps.Copy(a, call.args)
		ask := func(user, org, policy string) string {
			return callTool(t, s.p, headersOf(user, org, policy), call.tool, a)
		}
		whole, want := ask("all", "acme", ""), ask("all", "twin", "")
		require.NotContains(t, want, "error: ", "%v", call)
		require.NotEqual(t, want, whole, "%v does not show the hidden streams to anybody", call)
		for _, got := range []string{
			ask("dev", "acme", ""), ask("dev", "", ""), ask("all", "acme", devPolicy("acme")),
		} {
			require.Equal(t, want, got, "%v", call)
		}
		for _, got := range []string{ask("dev", "*", ""), ask("all", "*", devPolicy("*"))} {
			require.NotContains(t, got, "error: ", "%v", call)
			require.NotContains(t, got, hidden, "%v", call)
		}
	}
	require.Contains(t, callTool(t, s.p, headersOf("all", "acme", ""), "alerts", nil), "0 firing rules")
	for _, h := range []http.Header{headersOf("dev", "acme", ""), headersOf("all", "*", devPolicy("acme"))} {
		require.Contains(t, callTool(t, s.p, h, "alerts", nil), "without a label policy")
	}
}

// TestMCPTenants checks that the argument tenant reaches no further than the credentials and the header do.
func TestMCPTenants(t *testing.T) {
	t.Parallel()
	const config = "auth_enabled: true\nquerier: {multi_tenant_queries_enabled: true}\n"
	dir := t.TempDir()
	harness.WriteFile(t, dir, "logstore.yaml", config)
	p := harness.NewProcess(t, dir, "-config.file=logstore.yaml")
	p.Start()
	for _, who := range []string{alice, bert, "third"} {
		status, text := harness.Asked(t, http.DefaultClient, http.MethodPost, p.URL+"/loki/api/v1/push", "", who,
			pushOf(who, "line-of-"+who))
		require.Equal(t, http.StatusNoContent, status, text)
	}
	user := ""
	f := func(header, argument, want string, lines int) {
		t.Helper()
		text := callTool(t, p, headersOf(user, header, ""), "search", arguments{"tenant": argument})
		require.Contains(t, text, want)
		require.Equal(t, lines, strings.Count(text, "line-of-"), text)
	}
	both := alice + "|" + bert
	f(alice, "", "line-of-"+alice, 1)
	f(both, "", "line-of-"+alice, 2)
	f(both, bert, "line-of-"+bert, 1)
	for _, other := range []string{bert, both, "*", alice + "|"} {
		f(alice, other, "may only choose among the tenants of the header", 0)
	}
	f("", alice, "must send the header X-Scope-OrgID", 0)
	f("", "", "must send the header X-Scope-OrgID", 0)

	// The command sends the argument as the header, unless it has a tenant of its own.
	for flag, want := range map[string]string{"-q": "line-of-" + bert, "-org-id=" + alice: "may only choose"} {
		command := exec.CommandContext(t.Context(), harness.Binary(t), "mcp", "-addr="+p.URL, flag)
		command.Stdin = strings.NewReader(`{"jsonrpc":"2.0","id":1,"method":"initialize","params":{}}
{"jsonrpc":"2.0","id":2,"method":"tools/call","params":{"name":"search","arguments":{"tenant":"` + bert + `"}}}
`)
		out, err := command.Output()
		require.NoError(t, err)
		require.Contains(t, string(out), want)
	}

	require.NoError(t, p.Stop())
	user = "both"
	harness.WriteFile(t, dir, "users.yaml", fmt.Sprintf("users: [{name: both, token_hashes: [%q], tenants: [%s, %s]}]",
		auth.HashToken([]byte(user)), alice, bert))
	harness.WriteFile(t, dir, "logstore.yaml", config+"logstore: {auth: {file: users.yaml}}\n")
	p.Start()
	f("", bert, "line-of-"+bert, 1)
	f("", both, "line-of-"+bert, 2)
	f("", "", "set the argument tenant; your tenants are", 0)
	f("", "third", "third", 0)
	f("third", "", "third", 0)
	f(alice, bert, "may only choose among the tenants of the header", 0)
}
