package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
)

const (
	lineWidth = 120
	// slowSeconds is the time from which a short test counts as slow. The summary lists at most maxSlowTests of them.
	slowSeconds  = 1
	maxSlowTests = 10
)

var (
	logMessage  = regexp.MustCompile(`^ +\S+\.go:\d+: (.*)`)
	otherTarget = regexp.MustCompile(`^(make [a-z-]+) runs it`)
	// precedence says which outcome counts for a test that several parts have run.
	precedence = map[string]int{"skip": 1, "pass": 2, "fail": 3}
)

type testID struct {
	Package string
	Test    string
}

type result struct {
	outcome string
	// reason is the last message that the test has logged.
	reason  string
	seconds float64
}

// rules say how skipped tests count.
type rules struct {
	// quick is set for make test, which skips tests on purpose.
	quick bool
	// skipsFail makes a skip a failure, unless another target runs the test.
	skipsFail bool
}

// targetFor returns the target that runs a test which was skipped for a reason, or "" if this run should have run it.
func (r rules) targetFor(reason string) string {
	if m := otherTarget.FindStringSubmatch(reason); m != nil {
		return m[1]
	}
	machineLacksSomething := strings.HasPrefix(reason, "needs ")
	if r.quick && !machineLacksSomething {
		return "make test-all"
	}
	return ""
}

func main() {
	quick := flag.Bool("quick", false, "count the tests that make test leaves out as tests of make test-all")
	flag.Parse()
	if err := summarize(os.Stdout, os.Stdin, rules{quick: *quick, skipsFail: os.Getenv("CI") != ""}); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// readResults returns one result for each test and subtest.
func readResults(events io.Reader) (map[testID]result, error) {
	results := map[testID]result{}
	messages := map[testID]string{}
	for decoder := json.NewDecoder(events); decoder.More(); {
		var event struct {
			testID
			Action  string
			Output  string
			Elapsed float64
		}
		if err := decoder.Decode(&event); err != nil {
			return nil, fmt.Errorf("cannot read the results of the tests: %w", err)
		}
		id := event.testID
		if id.Test == "" {
			continue
		}
		if m := logMessage.FindStringSubmatch(event.Output); m != nil {
			messages[id] = m[1]
		}
		if precedence[event.Action] > precedence[results[id].outcome] {
			// scripts/skip.sh puts its reason into the event itself.
			reason := cmp.Or(event.Output, messages[id])
			results[id] = result{outcome: event.Action, reason: reason, seconds: event.Elapsed}
		}
	}
	return results, nil
}

// summarize prints the summary, and returns an error if the run has failed.
func summarize(w io.Writer, events io.Reader, run rules) error {
	results, err := readResults(events)
	if err != nil {
		return err
	}

	counts := map[string]int{}
	elsewhere := map[string]int{}
	skipped := map[string][]testID{}
	var failed []testID
	for _, id := range slices.SortedFunc(maps.Keys(results), compareIDs) {
		r := results[id]
		switch r.outcome {
		case "fail":
			failed = append(failed, id)
		case "skip":
			if target := run.targetFor(r.reason); target != "" {
				elsewhere[target]++
				continue
			}
			skipped[r.reason] = append(skipped[r.reason], id)
		}
		counts[r.outcome]++
	}

	if run.quick {
		printSlowest(w, results)
	}
	for _, target := range slices.Sorted(maps.Keys(elsewhere)) {
		fmt.Fprintf(w, "tests of these parts that only %s runs: %d\n", target, elsewhere[target])
	}
	for _, reason := range slices.Sorted(maps.Keys(skipped)) {
		printTests(w, fmt.Sprintf("SKIPPED %d: %s", len(skipped[reason]), reason), skipped[reason])
	}
	for _, id := range failed {
		fmt.Fprintln(w, "FAILED", id.Package, id.Test)
	}
	fmt.Fprintf(w, "%d passed, %d failed, %d skipped\n", counts["pass"], counts["fail"], counts["skip"])

	switch {
	case len(failed) > 0:
		return errors.New("some tests have failed")
	case len(skipped) > 0 && run.skipsFail:
		return errors.New("a skipped test is a failure when CI is set")
	case len(counts) == 0:
		return errors.New("no test has run")
	}
	return nil
}

// printSlowest lists the short tests that need a shorter form. Integration tests start processes, and are left out.
func printSlowest(w io.Writer, results map[testID]result) {
	var slow []testID
	for id, r := range results {
		isSubtest := strings.Contains(id.Test, "/")
		if r.seconds >= slowSeconds && !isSubtest && !strings.HasPrefix(id.Package, "logstore/integration/") {
			slow = append(slow, id)
		}
	}
	slices.SortFunc(slow, func(a, b testID) int {
		return cmp.Or(cmp.Compare(results[b].seconds, results[a].seconds), compareIDs(a, b))
	})
	if len(slow) > 0 {
		fmt.Fprintln(w, "the slowest short tests (see internal/testshort):")
	}
	for _, id := range slow[:min(len(slow), maxSlowTests)] {
		fmt.Fprintf(w, "%6.1f s  %s %s\n", results[id].seconds, strings.TrimPrefix(id.Package, "logstore/"), id.Test)
	}
}

func compareIDs(a, b testID) int {
	return cmp.Or(cmp.Compare(a.Package, b.Package), cmp.Compare(a.Test, b.Test))
}

// printTests prints a heading, and below it a paragraph for each package. The tests must be sorted.
func printTests(w io.Writer, heading string, tests []testID) {
	line := heading
	for i, id := range tests {
		if i == 0 || id.Package != tests[i-1].Package {
			fmt.Fprintln(w, line)
			line = "  " + strings.TrimPrefix(id.Package, "logstore/") + ":"
		} else if len(line)+len(id.Test) >= lineWidth {
			fmt.Fprintln(w, line)
			line = "   "
		}
		line += " " + id.Test
	}
	fmt.Fprintln(w, line)
}
