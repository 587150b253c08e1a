package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

func TestSearchPrintsItsRule(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())

	text := sh.ok("search", "-rule=Slow", "-since=10m", "* | stats p95(duration) as slow by route | where slow>500ms")
	require.Regexp(t, `alert: Slow\s+expr: .*\[10m\].* > 0.5\n`, text)
	file := filepath.Join(t.TempDir(), "rules.yaml")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	sh.ok("rules", "check", file)

	text = sh.ok("search", "-rule=Odd {{ name", "* | stats count() as n | where n>3")
	require.Contains(t, text, `Odd {{ "{{" }} name: expected`, "the name is text in the summary")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	sh.ok("rules", "check", file)

	require.Zero(t, sh.runIn("duration=1s\n", "push", "-label=app=api").code)
	misspelled := sh.runIn("", "search", "-rule=Slow", "* | stats p95(duraton) as slow | where slow>1")
	require.Contains(t, misspelled.stderr, `Did you mean "duration"`)

	refused := sh.runIn("", "search", "-rule=Errors", "level>=error")
	require.NotZero(t, refused.code)
	require.Contains(t, refused.stderr, "the search has no condition")
}
