package ruletool

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

func TestRuleTestOfAnIncompleteResult(t *testing.T) {
	const tests = `
rule_files: [rules.yaml]
max_query_series: 1
tests:
- input_lines:
  - stream: '{app="web"}'
    lines: [{at: 1s, line: '{"level":"warn"}'}, {at: 2s, line: '{"level":"error"}'}, {at: 3s, line: panic}]
  alert_rule_test:
  - {eval_time: 3m, alertname: A, exp_alerts: [{exp_labels: {level: error}}]}
`
	run := func(kind string) (int, string) {
		dir := t.TempDir()
		rule := `{` + kind + `: A, expr: 'sum by (level) (count_over_time({app="web"} | json [5m]))'}`
		files := map[string]string{"t.yaml": tests, "rules.yaml": "groups: [{name: g, rules: [" + rule + "]}]"}
		for name, text := range files {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		code, out, errs := runRules(t, "test", filepath.Join(dir, "t.yaml"))
		return code, out + errs
	}
	code, out := run("alert")
	require.Equal(t, cli.ExitOK, code, out)
	require.Equal(t, 1, strings.Count(out, "were skipped: pipeline error: 'JSONParserErr'"), out)
	require.Contains(t, out, "1 of 2 series were skipped")

	code, out = run("record")
	require.Equal(t, cli.ExitUsage, code, out)
	require.Contains(t, out, "JSONParserErr")
}
