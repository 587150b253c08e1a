package ruletool

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"logstore/internal/english"
	"logstore/internal/textenc"
	"logstore/pkg/ruler"
	"logstore/pkg/ruler/rules"
	"logstore/pkg/tools/cli"
)

// Command returns the command `rules`.
func Command() *cli.Command {
	return &cli.Command{
		Name: "rules", Summary: "check and test rule files, manage the rules of a running store",
		Sub: append([]*cli.Command{checkCommand(), testCommand(), auditCommand(), syncCommand()}, remoteCommands()...),
	}
}

// CheckResult is the result of check for a file.
type CheckResult struct {
	File     string   `json:"file"`
	Groups   int      `json:"groups"`
	Rules    int      `json:"rules"`
	Errors   []string `json:"errors,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

func checkCommand() *cli.Command {
	var asJSON bool
	return &cli.Command{
		Name: "check", Args: "FILE...", Summary: "validate rule files",
		Help: "Checks the given files. In a directory, it checks every file that the store would read,\n" +
			"except those of `rules test`.\n" +
			"Each error is reported with its group, rule, line and column. For a Grafana alerting file,\n" +
			"a ConfigMap or a PrometheusRule, it explains how to use the rules. It warns if an alert tests\n" +
			"for > 0, but its `for` is so long that a single matching line may not fire it, and if no\n" +
			"lines could ever fire a rule.\n\n" +
			"Exit code 3 means that a file has errors.",
		Flags: func(set *flag.FlagSet) { set.BoolVar(&asJSON, "json", false, "write JSON") },
		Run: func(_ context.Context, io *cli.IO, args []string) error {
			files, err := ruleFiles(args)
			if err != nil {
				return err
			}
			var results []CheckResult
			bad := 0
			for _, file := range files {
				r, err := check1(file)
				if err != nil {
					return err
				}
				bad += len(r.Errors)
				results = append(results, r)
			}
			err = io.Result(asJSON, results, func(io *cli.IO) (err error) {
				for _, r := range results {
					for _, e := range r.Errors {
						fmt.Fprintf(io.Stdout, "%s: %s\n", r.File, e)
					}
					for _, w := range r.Warnings {
						fmt.Fprintf(io.Stdout, "%s: warning: %s\n", r.File, w)
					}
					_, err = fmt.Fprintf(io.Stdout, "%s: %s, %s, %s\n", r.File, io.Count(r.Groups, "group", "groups"),
						io.Count(r.Rules, "rule", "rules"), io.Count(len(r.Errors), "error", "errors"))
				}
				return err
			})
			return cli.Findings(err, bad, "%s", english.Plural(bad, "error"))
		},
	}
}

// ruleFiles returns the files named, and those in the directories named, each once. It follows links, but leaves out
// hidden names, under which Kubernetes and git-sync keep the versions of a directory.
func ruleFiles(args []string) ([]string, error) {
	var files []string
	seen := map[string]bool{}
	// Links wait at the end of the queue, so that a file keeps the namespace of its own name.
	for queue, i := slices.Clone(args), 0; i < len(queue); i++ {
		root := queue[i]
		if info, err := os.Stat(root); err == nil && info.IsDir() {
			root += string(filepath.Separator) // WalkDir then follows a link.
		}
		err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			target := resolved(path)
			switch isSkipped := seen[target] || path != root && strings.HasPrefix(d.Name(), "."); {
			case isSkipped && d.IsDir():
				return fs.SkipDir
			case isSkipped:
			case d.IsDir():
				seen[target] = true
			case path != root && d.Type()&fs.ModeSymlink != 0:
				// A link to a directory above it is a loop, and may lead to files that were not named.
				if up, err := filepath.Rel(target, resolved(filepath.Dir(path))); err != nil || !filepath.IsLocal(up) {
					queue = append(queue, path)
				}
			case path == root && i < len(args), rules.IsFile(path, textenc.Head) && !isTestFile(path):
				files, seen[target] = append(files, path), true
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("no rule files in %s", strings.Join(args, ", "))
	}
	return files, nil
}

// resolved returns an absolute path without links. A broken link stays, so that the attempt to read it is reported.
func resolved(path string) string {
	abs, _ := filepath.Abs(path) // Only a removed working directory is an error, and it has no files.
	target, _ := filepath.EvalSymlinks(abs)
	return cmp.Or(target, abs)
}

// isTestFile reports whether a file is for the command test. A file that cannot be read is not, so it is reported.
func isTestFile(path string) bool {
	text, err := os.ReadFile(filepath.Clean(path))
	var keys map[string]any
	if err != nil || rules.Decode(text, &keys) != nil {
		return false
	}
	_, hasGroups := keys["groups"]
	return !hasGroups && (keys["tests"] != nil || keys["rule_files"] != nil)
}

// warnings returns what is valid in some groups, but may not do what was meant.
func warnings(groups ...rules.Group) (texts []string) {
	for _, g := range groups {
		for _, w := range slices.Concat(g.Warnings(), g.MissedEvents(ruler.DefaultConfig.EvaluationInterval)) {
			texts = append(texts, w.Error())
		}
		texts = append(texts, hopeless(&g)...)
	}
	return texts
}

func check1(file string) (CheckResult, error) {
	text, err := os.ReadFile(filepath.Clean(file))
	if err != nil {
		return CheckResult{}, err
	}
	files, errs := rules.ParseFile(text)
	groups := rules.Groups(files)
	r := CheckResult{File: file, Groups: len(groups)}
	for _, err := range errs {
		r.Errors = append(r.Errors, err.Error())
	}
	if single, err := rules.DecodeGroup(text); err == nil {
		// The store reads no such file, but the command set takes it.
		r.Warnings = append(r.Warnings, warnings(single)...)
	}
	for _, g := range groups {
		r.Rules += len(g.Rules)
		r.Warnings = append(r.Warnings, warnings(g)...)
		for _, err := range g.LogQueries() {
			r.Errors = append(r.Errors, err.Error())
		}
	}
	return r, nil
}

// TestResult is the result of test for a file.
type TestResult struct {
	File     string    `json:"file"`
	Tests    int       `json:"tests"`
	Failures []Failure `json:"failures"`
}

func testCommand() *cli.Command {
	var asJSON bool
	var only string
	return &cli.Command{
		Name: "test", Args: "FILE...", Summary: "test rules against sample log lines",
		Help: "As in promtool, each test file lists rule files, input lines, and the alerts and samples\n" +
			"that are expected at given times:\n\n" +
			"    rule_files: [rules.yaml]\n    tests:\n    - input_lines:\n      - stream: '{app=\"web\"}'\n        lines: [{at: 10s, every: 1s, times: 60, line: \"level=error\"}]\n" +
			"      alert_rule_test:\n      - {eval_time: 2m, alertname: ManyErrors, exp_alerts: [{exp_labels: {app: web}}]}\n" +
			"      record_test:\n      - {eval_time: 2m, record: \"app:errors:count\", exp_samples: [{labels: '{app=\"web\"}', value: 60}]}\n" +
			"      logql_expr_test:\n      - {eval_time: 2m, expr: 'sum(count_over_time({app=\"web\"}[2m]))', exp_samples: [{labels: \"{}\", value: 60}]}\n\n" +
			"Exit code 3 means that an expectation was not met, 2 that a file is invalid.",
		Flags: func(set *flag.FlagSet) {
			set.BoolVar(&asJSON, "json", false, "write JSON")
			set.StringVar(&only, "run", "", "run only tests whose name contains `TEXT`")
		},
		Run: func(ctx context.Context, io *cli.IO, args []string) error {
			failed := 0
			results := []TestResult{}
			for _, file := range args {
				s, err := load(file)
				if err != nil {
					return cli.Usagef("%s: %w", file, err)
				}
				r := TestResult{File: file, Failures: []Failure{}}
				var failures []Failure
				if r.Tests, failures, err = s.run(ctx, only); err != nil {
					return cli.Usagef("%s: %w", file, err)
				}
				for _, warning := range s.warnings {
					io.Warn(file + ": " + warning)
				}
				r.Failures = append(r.Failures, failures...)
				failed += len(r.Failures)
				results = append(results, r)
			}
			err := io.Result(asJSON, results, func(io *cli.IO) error { return writeTestResults(io, results) })
			return cli.Findings(err, failed, "%s did not hold", english.Plural(failed, "expectation"))
		},
	}
}

func writeTestResults(io *cli.IO, results []TestResult) (err error) {
	list := func(what string, items []string) {
		if len(items) == 0 {
			items = []string{"nothing"}
		}
		fmt.Fprintf(io.Stdout, "    %s\n      %s\n", what, strings.Join(items, "\n      "))
	}
	for _, r := range results {
		for _, f := range r.Failures {
			fmt.Fprintf(io.Stdout, "FAIL %s: %s, at %s: %s\n", r.File, f.Test, f.At, f.What)
			list("expected:", f.Expected)
			list("got:", f.Got)
		}
		_, err = fmt.Fprintf(io.Stdout, "%s: %s, %s\n", r.File,
			io.Count(r.Tests, "test", "tests"), io.Count(len(r.Failures), "failure", "failures"))
	}
	return err
}
