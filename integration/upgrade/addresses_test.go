package upgrade

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// 0.5.0 took an address for text, and 0.6.0 for a field. The field stays, and a note leads to the lines with the text.
func TestReleasedSearchForAnAddress(t *testing.T) {
	t.Parallel()
	p := newObserver(t).start(oneTenant)
	run := func(stdin, command string, args ...string) (stdout, stderr string) {
		var notes bytes.Buffer
		args = append([]string{command, "-addr=" + p.URL}, args...)
		cmd := exec.CommandContext(t.Context(), harness.Binary(t), args...)
		cmd.Stdin = strings.NewReader(stdin)
		cmd.Stderr = &notes
		out, err := cmd.Output()
		require.NoError(t, err, notes.String())
		return string(out), notes.String()
	}
	const plain = "dial tcp redis:6379: refused\n"
	const all = plain + `{"err":"dial tcp redis:6379: refused"}` + "\n" + `level=error err="dial tcp redis:6379"` + "\n"
	run(all, "push", "-label=app=shop")

	lines, notes := run("", "search", "-forward", "-output=raw", "redis:6379")
	require.Equal(t, plain, lines)
	require.Contains(t, notes, `"redis:6379"`)

	lines, _ = run("", "search", "-forward", "-output=raw", `"redis:6379"`)
	require.Equal(t, all, lines)
}
