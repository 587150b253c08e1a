package lint

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func readSource(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	require.NoError(t, err)
	return string(text)
}

// checkoutWith returns a project that has copies of some scripts.
func checkoutWith(t *testing.T, scripts ...string) checkout {
	c := checkout{t: t, dir: t.TempDir()}
	for _, script := range scripts {
		c.write("scripts/"+script, readSource(t, "scripts/"+script))
	}
	return c
}

func TestAffectedPackages(t *testing.T) {
	t.Parallel()
	c := checkoutWith(t, "affected-packages.sh")
	c.write("go.mod", "module m\n")
	for dir, imports := range map[string]struct{ code, test string }{
		"internal/low": {},
		"pkg/middle":   {code: `_ "m/internal/low"`},
		"pkg/tester":   {test: `_ "m/pkg/middle"`},
		"pkg/orphan":   {code: `_ "m/pkg/deleted"`},
		"cmd/top":      {code: `_ "m/pkg/middle"`},
	} {
		c.write(dir+"/a.go", "package p\nimport ("+imports.code+")\n")
		c.write(dir+"/a_test.go", "package p_test\nimport ("+imports.test+")\n")
	}

	for name, tc := range map[string]struct{ file, want string }{
		"importers":       {"internal/low/a.go", "m/cmd/top m/internal/low m/pkg/middle m/pkg/tester"},
		"test file":       {"internal/low/a_test.go", "m/internal/low"},
		"embedded file":   {"pkg/middle/dist/page.js", "m/cmd/top m/pkg/middle m/pkg/tester"},
		"deleted package": {"pkg/deleted/a.go", "m/pkg/orphan"},
		"dependencies":    {"go.mod", "m/cmd/top m/internal/low m/pkg/middle m/pkg/orphan m/pkg/tester"},
		"no code":         {"README.md", ""},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := c.run(`GOCACHE="$PWD/.cache" GOPATH="$PWD/.go" bash scripts/affected-packages.sh ` + tc.file)
			require.NoError(t, err, out)
			require.Equal(t, tc.want, strings.Join(strings.Fields(out), " "))
		})
	}
}

func TestAdviceForMissingTools(t *testing.T) {
	t.Parallel()
	const present = "# A comment.\nsh dash -\nshell dash - no-such-shell /bin/s[h]\n"
	const absent = "no-such-server server,tools formula\nno-such-daemon daemon linux\nno-such-browser browser -\n"
	for name, tc := range map[string]struct{ system, table, want string }{
		"Linux":       {"Linux", present + absent, `\n  sudo \S+-packages.sh browser daemon server tools &&`},
		"macOS":       {"Darwin", present + absent, `\n  brew install formula &&`},
		"none absent": {"Linux", present, `^$`},
	} {
		t.Run(name, func(t *testing.T) {
			c := checkoutWith(t, "missing-tools.sh")
			c.write("integration/harness/needs/programs.txt", tc.table)
			c.write("system.sh", "uname() { echo "+tc.system+"; }\napt-cache() { echo Candidate: 1; }\n")
			out, err := c.run("BASH_ENV=./system.sh bash scripts/missing-tools.sh advice")
			require.NoError(t, err, out)
			require.Regexp(t, tc.want, out)
		})
	}
}

func TestSkippedCheckFailsOnlyInCI(t *testing.T) {
	t.Parallel()
	c := checkoutWith(t, "skip.sh")
	out, err := c.run("TEST_RESULTS=. bash scripts/skip.sh lint tsc 'needs node' >/dev/null && cat tests.checks")
	require.NoError(t, err, out)
	require.JSONEq(t, `{"Action":"skip","Package":"make lint","Test":"tsc","Output":"needs node"}`, out)

	_, err = c.run("CI=true bash scripts/skip.sh lint tsc 'needs node'")
	require.Error(t, err)
}

func TestWorkflowRunsAllParts(t *testing.T) {
	t.Parallel()
	all := regexp.MustCompile(`(?m)^all='(.*)'`).FindStringSubmatch(readSource(t, "scripts/test.sh"))
	workflow := readSource(t, ".github/workflows/test.yaml")
	jobs := regexp.MustCompile(`parts:\n((?: +- .*\n)+)`).FindStringSubmatch(workflow)
	require.NotNil(t, all)
	require.NotNil(t, jobs)
	require.ElementsMatch(t, strings.Fields(all[1]), strings.Fields(strings.ReplaceAll(jobs[1], " - ", " ")))
}
