package lint

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSummary checks which results make test counts as skipped, and when they fail it.
func TestSummary(t *testing.T) {
	result := func(test, action, message string) string {
		const event = `{"Action":%q,"Package":"p","Test":%q,"Output":%q}` + "\n"
		return fmt.Sprintf(event, "output", test, "    a_test.go:7: "+message+"\n") +
			fmt.Sprintf(event, "output", test, "--- "+strings.ToUpper(action)+": "+test+" (0.00s)\n") +
			fmt.Sprintf(event, action, test, "")
	}
	passed := result("TestA", "pass", "")
	lacking := passed + result("TestA/disk", "skip", "needs root")

	for name, c := range map[string]struct {
		ci     string
		events string
		want   string
		passes bool
	}{
		"skip":         {"", lacking, "SKIPPED p TestA/disk: needs root\n1 passed, 0 failed, 1 skipped\n", true},
		"skip in CI":   {"true", lacking, "1 passed, 0 failed, 1 skipped\n", false},
		"another part": {"true", passed + result("TestA", "skip", "slow"), "1 passed, 0 failed, 0 skipped\n", true},
		"soak":         {"true", passed + result("TestB", "skip", "make soak runs it"), "make soak runs: 1\n", true},
		"failure":      {"", result("TestA", "fail", "") + passed, "0 passed, 1 failed, 0 skipped\n", false},
		"no test":      {"", "", "0 passed, 0 failed, 0 skipped\n", false},
	} {
		cmd := exec.Command(filepath.Join(root, "scripts/test-summary.sh"))
		cmd.Env = append(os.Environ(), "CI="+c.ci)
		cmd.Stdin = strings.NewReader(c.events)
		out, err := cmd.CombinedOutput()
		require.Contains(t, string(out), c.want, name)
		require.Equal(t, c.passes, err == nil, name)
	}
}
