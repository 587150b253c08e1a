package ruletool

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

func TestExitCodesOfAudit(t *testing.T) {
	answers := map[string]string{
		"vector(1)": `{"facts":["a fact"],"warnings":[]}`,
		"vector(2)": `{"facts":[],"warnings":["a warning"]}`,
		"vector(3)": `{"facts":[],"warnings":[],"unchecked":"a reason"}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, `{"audit":`+answers[r.FormValue("expr")]+"}")
	}))
	defer server.Close()

	for _, c := range []struct {
		rule string
		code int
		text string
	}{
		{`expr: vector(1)`, cli.ExitOK, "a fact"},
		{`expr: vector(2)`, cli.ExitFindings, "warning: a warning"},
		{`expr: vector(2), annotations: {audit: skip}`, cli.ExitOK, "exempt"},
		{`expr: vector(3)`, cli.ExitFailure, "could not be checked: a reason"},
	} {
		file := filepath.Join(t.TempDir(), "rules.yaml")
		require.NoError(t, os.WriteFile(file, []byte("{name: g, rules: [{alert: A, "+c.rule+"}]}"), 0o600))
		code, text, _ := runRules(t, "audit", "-addr", server.URL, file)
		require.Equal(t, c.code, code, c.rule)
		require.Contains(t, text, c.text)

		_, text, _ = runRules(t, "audit", "-addr", server.URL, "-json", file)
		var results []AuditResult
		require.NoError(t, json.Unmarshal([]byte(text), &results))
		require.Equal(t, "A", results[0].Rule)
		require.NotNil(t, results[0].Warnings)
	}
}

func TestCheckWarnsOfRuleThatNeverFires(t *testing.T) {
	file := filepath.Join(t.TempDir(), "rules.yaml")
	const text = `groups: [{name: g, rules: [{alert: A, expr: 'count_over_time({a="b"}[5m]) == 0'}]}]`
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	code, out, _ := runRules(t, "check", file)
	require.Equal(t, cli.ExitOK, code)
	require.Regexp(t, `warning: .*can never hold.*rule 1 "A"`, out)
}

func TestAuditOfStoredRulesSendsTheirSettings(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := `{"rules":[{"namespace":"ns","group":"g","interval":"5m","limit":3,"labels":{"team":"a"},
			"query_offset":"30s","rule":{"alert":"A","expr":"vector(1)","for":"10m","keep_firing_for":"1h"}}]}`
		if group := r.FormValue("group"); group != "" {
			answer = fmt.Sprintf(`{"audit":{"facts":[%q],"summary":"It has fired.","warnings":["Mend it."]}}`, group)
		}
		_, _ = io.WriteString(w, answer)
	}))
	defer server.Close()

	_, text, _ := runRules(t, "audit", "-addr", server.URL)
	require.Regexp(t, `^A .*\n  warning: Mend it.\n  It has fired.\n`, text)
	for _, want := range []string{"interval: 5m", "offset: 30s", "limit: 3", "team: a", "for: 10m", "firing_for: 1h"} {
		require.Contains(t, text, want)
	}
}
