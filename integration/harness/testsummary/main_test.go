package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSummary checks which results make test counts as skipped, and when they fail it.
func TestSummary(t *testing.T) {
	t.Parallel()
	events := func(test, action, message string) string {
		const event = `{"Action":%q,"Package":"p","Test":%q,"Output":%q}` + "\n"
		return fmt.Sprintf(event, "output", test, "    a_test.go:7: "+message+"\n") +
			fmt.Sprintf(event, "output", test, "--- "+strings.ToUpper(action)+": "+test+" (0.00s)\n") +
			fmt.Sprintf(event, action, test, "")
	}
	passed := events("TestA", "pass", "")
	lacking := passed + events("TestB", "skip", "needs root") + events("TestA/disk", "skip", "needs root")
	linter := `{"Action":"skip","Package":"make lint","Test":"tsc","Output":"needs node"}`

	for name, c := range map[string]struct {
		ci     bool
		events string
		want   string
		passes bool
	}{
		"skip":         {false, lacking, "SKIPPED 2: needs root\n  p: TestA/disk TestB\n1 passed, 0 failed, 2 s", true},
		"skip in CI":   {true, lacking, "1 passed, 0 failed, 2 skipped\n", false},
		"linter":       {false, linter, "SKIPPED 1: needs node\n  make lint: tsc\n", true},
		"another part": {true, passed + events("TestA", "skip", "slow"), "1 passed, 0 failed, 0 skipped\n", true},
		"soak":         {true, passed + events("TestB", "skip", "make soak runs it"), "make soak runs: 1\n", true},
		"failure":      {false, events("TestA", "fail", "") + passed, "FAILED p TestA\n0 passed, 1 failed", false},
		"no test":      {false, "", "0 passed, 0 failed, 0 skipped\n", false},
		"cut off":      {false, passed + `{"Action":`, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			err := summarize(&out, strings.NewReader(c.events), c.ci)
			require.Contains(t, out.String(), c.want)
			require.Equal(t, c.passes, err == nil, err)
		})
	}
}
