package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

type testID struct {
	Package string
	Test    string
}

// event is a line of go test -json.
type event struct {
	testID
	Action string
}

// run has the outcomes of one call of go test. The outcomes of subtests are listed under their top-level test.
type run struct {
	short    bool
	outcomes map[testID][]event
}

func main() {
	earlier := flag.String("earlier", "", "the directory with the results of make test")
	passedFile := flag.String("passed", os.DevNull, "the file that gets the results of the tests that are done")
	chosen := regexp.MustCompile("")
	flag.TextVar(chosen, "run", regexp.MustCompile(""), "consider only the top-level tests that match")
	tags := flag.String("tags", "", "the build tags of the tests")
	flag.Parse()

	var passed bytes.Buffer
	err := divide(os.Stdout, &passed, os.Stdin, *earlier, *tags, chosen)
	if err == nil {
		err = os.WriteFile(*passedFile, passed.Bytes(), 0o600)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "testsleft:", err)
		os.Exit(1)
	}
}

// divide writes each chosen test of the packages either to left, by its name, or to passed, by its results.
func divide(left, passed io.Writer, packages io.Reader, earlier, tags string, chosen *regexp.Regexp) error {
	runs, err := readRuns(earlier, tags)
	if err != nil {
		return err
	}
	lines := bufio.NewScanner(packages)
	for lines.Scan() {
		importPath, dir, _ := strings.Cut(lines.Text(), " ")
		hasShortForm, err := readTests(dir)
		if err != nil {
			return err
		}
		for _, name := range slices.Sorted(maps.Keys(hasShortForm)) {
			if !chosen.MatchString(name) {
				continue
			}
			outcomes := wholePass(runs, testID{Package: importPath, Test: name}, hasShortForm[name])
			if outcomes == nil {
				fmt.Fprintln(left, importPath, name)
			}
			for _, outcome := range outcomes {
				if err := json.NewEncoder(passed).Encode(outcome); err != nil {
					return err
				}
			}
		}
	}
	return lines.Err()
}

// wholePass returns the outcomes of a run in which the whole test has passed, or nil if there is no such run.
func wholePass(runs []run, id testID, hasShortForm bool) []event {
	for _, r := range runs {
		outcomes := r.outcomes[id]
		shortened := r.short && hasShortForm
		passed := slices.Contains(outcomes, event{testID: id, Action: "pass"})
		partial := slices.ContainsFunc(outcomes, func(e event) bool { return e.Action != "pass" })
		if passed && !shortened && !partial {
			return outcomes
		}
	}
	return nil
}

// readRuns returns the runs that had the same build tags, because other tags test other code.
func readRuns(dir, tags string) ([]run, error) {
	files, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var runs []run
	for _, file := range files {
		short := strings.HasPrefix(file.Name(), "tests.short"+tags+".")
		if !short && !strings.HasPrefix(file.Name(), "tests.whole"+tags+".") {
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return nil, err
		}
		r := run{short: short, outcomes: map[testID][]event{}}
		for line := range bytes.Lines(text) {
			var e event
			if err := json.Unmarshal(line, &e); err != nil {
				return nil, fmt.Errorf("cannot read %s: %w", file.Name(), err)
			}
			if e.Action == "pass" || e.Action == "skip" || e.Action == "fail" {
				id := e.testID
				id.Test, _, _ = strings.Cut(id.Test, "/")
				r.outcomes[id] = append(r.outcomes[id], e)
			}
		}
		runs = append(runs, r)
	}
	return runs, nil
}
