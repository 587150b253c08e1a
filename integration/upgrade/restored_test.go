package upgrade

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// The tests of this file hold behaviour of 0.5.0 that 0.6.0 lacks.

func TestReleasedRefusalOfFields(t *testing.T) {
	t.Parallel()
	o := newObserver(t)
	o.start("")
	o.push()

	for _, command := range []string{"labels", "series", "stats", "volume", "volume-range"} {
		for name, c := range map[string]struct {
			args []string
			code int
			note string
		}{
			"field":               {[]string{"status:200"}, 1, "cannot test status:200"},
			"negated field":       {[]string{"NOT(status:200)"}, 1, "cannot test"},
			"empty range":         {[]string{"-to=2h", "status:200"}, 1, "cannot test status:200"},
			"beside a label":      {[]string{"app:web", "status:200"}, 0, "cannot test status:200"},
			"label of other time": {[]string{"-to=2h", "app:web", "status:200"}, 0, "cannot test status:200"},
			"label without match": {[]string{"team:none"}, 0, "reads only the labels of streams"},
		} {
			t.Run(command+" "+name, func(t *testing.T) {
				args := append([]string{command, "-addr=" + o.url}, c.args...)
				cmd := exec.CommandContext(t.Context(), harness.Binary(t), args...)
				out, _ := cmd.CombinedOutput() // The exit code is checked instead.
				require.Equal(t, c.code, cmd.ProcessState.ExitCode(), "%s", out)
				require.Contains(t, string(out), c.note)
			})
		}
	}
}
