package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

func TestFigureInADoubtedUnitIsNoSuccess(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
	lines := strings.Repeat(`{"duration":0.012}`+"\n", 9) + `{"duration":3.001}` + "\n"
	require.Zero(t, sh.runIn(lines, "push", "-label=app=api").code)

	const guessed = "duration>1s | stats count() as n"
	for flag, code := range map[string]int{"-since=1h": 3, "-quiet": 3, "-fail-if-empty": 1} {
		r := sh.run("search", "-json", flag, guessed)
		require.Equal(t, code, r.code, flag)
		require.JSONEq(t, `{"n":0}`, r.stdout, flag)
		require.Equal(t, 1, strings.Count(r.stderr, "looks wrong in api"), r.stderr)
	}
	require.Contains(t, sh.run("search", "-rule=Slow", guessed+" | where n>0").stderr, "needs to know the unit")

	const stated = `* | label_format duration_unit="s" | where ` + guessed
	require.JSONEq(t, `{"n":1}`, sh.ok("search", "-json", stated))
	sh.ok("search", "-rule=Slow", stated+" | where n>0")
}
