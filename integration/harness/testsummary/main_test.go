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
	left := passed + events("TestB", "skip", "left to make test-all: needs root") + events("TestC", "skip", "slow")
	local, ci, quick := rules{}, rules{skipsFail: true}, rules{quick: true, skipsFail: true}

	for name, c := range map[string]struct {
		run    rules
		events string
		want   string
		passes bool
	}{
		"skip":         {local, lacking, "SKIPPED 2: needs root\n  p: TestA/disk TestB\n1 passed, 0 failed, 2 s", true},
		"skip in CI":   {ci, lacking, "1 passed, 0 failed, 2 skipped\n", false},
		"linter":       {local, linter, "SKIPPED 1: needs node\n  make lint: tsc\n", true},
		"another part": {ci, passed + events("TestA", "skip", "slow"), "1 passed, 0 failed, 0 skipped\n", true},
		"soak":         {ci, passed + events("TestB", "skip", "make soak runs it"), "make soak runs: 1\n", true},
		"failure":      {local, events("TestA", "fail", "") + passed, "FAILED p TestA\n0 passed, 1 failed", false},
		"quick":        {quick, left, "make test-all runs: 2\n1 passed, 0 failed, 0 skipped\n", true},
		"quick lacks":  {quick, lacking, "SKIPPED 2: needs root", false},
		"left in CI":   {ci, left, "1 passed, 0 failed, 2 skipped\n", false},
		"no test":      {local, "", "0 passed, 0 failed, 0 skipped\n", false},
		"cut off":      {local, passed + `{"Action":`, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			err := summarize(&out, strings.NewReader(c.events), c.run)
			require.Contains(t, out.String(), c.want)
			require.Equal(t, c.passes, err == nil, err)
		})
	}
}

func TestSummaryListsTheSlowestShortTests(t *testing.T) {
	t.Parallel()
	const events = `{"Action":"pass","Package":"logstore/pkg/a","Test":"TestSlow","Elapsed":1.5}
		{"Action":"pass","Package":"logstore/pkg/a","Test":"TestSlow/part","Elapsed":1.4}
		{"Action":"pass","Package":"logstore/pkg/a","Test":"TestFast","Elapsed":0.9}
		{"Action":"pass","Package":"logstore/pkg/b","Test":"TestSlowest","Elapsed":12}
		{"Action":"pass","Package":"logstore/integration/c","Test":"TestProcess","Elapsed":20}`
	var quick, all strings.Builder
	require.NoError(t, summarize(&quick, strings.NewReader(events), rules{quick: true}))
	require.Contains(t, quick.String(), ":\n  12.0 s  pkg/b TestSlowest\n   1.5 s  pkg/a TestSlow\n5 passed")
	require.NoError(t, summarize(&all, strings.NewReader(events), rules{}))
	require.NotContains(t, all.String(), "TestSlow")
}
