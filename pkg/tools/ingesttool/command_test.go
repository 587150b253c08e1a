package ingesttool

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

const rulesText = `rules:
- {name: health, match: '{service_name="web"} |= "/healthz"', action: drop, tenants: [shop]}
- {name: secrets, match: '{app=~".+"}', action: mask, detect: [email]}
- {name: debug, match: '{app=~".+"} | detected_level="debug" or chatty="yes"', action: drop, dry_run: true}
`

const logText = "GET /healthz\nlevel=debug to=ann@example.org\nGET /healthz\nGET /\n"

func writeFile(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

func run(t *testing.T, wantCode int, args ...string) (stdout, stderr string) {
	t.Helper()
	var out, notes strings.Builder
	in := &cli.IO{Stdin: strings.NewReader(logText), Stdout: &out, Stderr: &notes, LookupEnv: os.LookupEnv}
	require.Equal(t, wantCode, Command().Main(t.Context(), in, append([]string{"test"}, args...)), notes.String())
	return out.String(), notes.String()
}

func TestReport(t *testing.T) {
	out, notes := run(t, cli.ExitOK, writeFile(t, rulesText), writeFile(t, logText), "-examples=1")
	require.Equal(t, `line 1, dropped by health: GET /healthz
line 2, masked by secrets, would be dropped by debug: level=debug to=[masked]

rule     action          lines  bytes
health   drop            2      24
secrets  mask            1      15
debug    drop (dry run)  1      23

The store would keep 2 of 4 lines, and 28 of 59 bytes.
`, out)
	require.Contains(t, notes, "every rule's selector is assumed to match")
	require.Contains(t, notes, "every rule's tenants are assumed to match")
}

func TestWarningOnDuration(t *testing.T) {
	rules := `rules: [{name: fast, action: drop, match: '{app="a"} | __search__=~"? duration<1s"'}]`
	_, notes := run(t, cli.ExitOK, writeFile(t, rules), writeFile(t, logText))
	require.Equal(t, 1, strings.Count(notes, `in drop rule "fast", "duration" matches`), notes)
}

func TestStreamAndTenant(t *testing.T) {
	rules := writeFile(t, rulesText)
	f := func(want string, args ...string) {
		t.Helper()
		out, notes := run(t, cli.ExitOK, append(args, "-print", rules, "-")...)
		require.Equal(t, want, out)
		require.Empty(t, notes)
	}
	masked := strings.ReplaceAll(logText, "ann@example.org", "[masked]")
	f("level=debug to=[masked]\nGET /\n", "-label=app=web", "-org-id=shop")
	f(masked, "-label=app=web", "-tenant=other")
	f(logText, "-label=job=mail", "-org-id=shop")
	config := writeFile(t, "limits_config: {discover_service_name: [job]}")
	f(masked, "-label=app=web", "-org-id=shop", "-config.file="+config)

	out, _ := run(t, cli.ExitOK, rules, "-", "-metadata=chatty=yes")
	require.Contains(t, out, "line 4, would be dropped by debug: GET /\n")
}

func TestBadInput(t *testing.T) {
	rules := writeFile(t, rulesText)
	_, notes := run(t, cli.ExitUsage, writeFile(t, "rules: [{name: a}]"), "-")
	require.Contains(t, notes, `in rule "a": the action is missing`)
	_, notes = run(t, cli.ExitUsage, rules, "-", "-label=a.b=c")
	require.Contains(t, notes, "the store would refuse line 1: couldn't parse labels")
	_, notes = run(t, cli.ExitFailure, rules, rules+".missing")
	require.Contains(t, notes, "file.missing")
}

func TestReportShowsNewLabels(t *testing.T) {
	const rules = `rules: [{name: debug, match: '{app="a"} |= "debug"', action: label, labels: {app: b, days: 3}}]`
	out, _ := run(t, cli.ExitOK, "-label=app=a", writeFile(t, rules), writeFile(t, logText))
	require.Contains(t, out, `line 2, labelled {days="3"} by debug: level=debug`)
}
