package deploy

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
)

// semanticVersion is the grammar of semver.org, which clients of buildinfo and nfpm expect.
const semanticVersion = `^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z-]+(\.[0-9A-Za-z-]+)*)?$`

// checkout is a git repository with scripts/version.sh.
type checkout struct {
	t   *testing.T
	dir string
}

// sh runs commands with a date for their commits, and returns their output.
func (c checkout) sh(date, commands string) string {
	cmd := exec.CommandContext(c.t.Context(), "bash", "-euc", commands)
	cmd.Dir = c.dir
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + c.dir, "TZ=Asia/Shanghai", "GIT_COMMITTER_DATE=" + date + " +0000",
		"GIT_AUTHOR_NAME=test", "GIT_COMMITTER_NAME=test", "EMAIL=test@localhost",
	}
	out, err := cmd.CombinedOutput()
	require.NoError(c.t, err, "%s: %s", commands, out)
	return strings.TrimSpace(string(out))
}

// TestVersionsSort builds a history, and asks dpkg whether each version is an upgrade of the one before.
func TestVersionsSort(t *testing.T) {
	t.Parallel()
	dpkg := needs.Program(t, "dpkg")
	c := checkout{t: t, dir: t.TempDir()}
	script, err := filepath.Abs(filepath.Join(harness.Root, "scripts/version.sh"))
	require.NoError(t, err)
	c.sh("2030-01-01T00:00:00", fmt.Sprintf(`git init -q; mkdir -p scripts cmd/logstore; cp %q scripts; touch go.mod
		git add .; git commit -qm old; git tag v0.1.0; git commit -qm release --allow-empty
		echo "0.7.0 $(git rev-parse --short HEAD)" >cmd/logstore/releases.txt; git add .`, script))

	const commit, version = "git commit -qam change --allow-empty; ", "scripts/version.sh"
	type step struct {
		date     string
		commands string
		want     string
	}
	steps := []step{{"2030-01-02T00:00:00", commit + version, `^0\.7\.0\+20300102000000\.1\.g[0-9a-f]{8}$`}}
	for range 10 { // A rebase gives its commits one time.
		steps = append(steps, step{"2030-01-02T00:00:00", commit + version, `^0\.7\.0\+20300102000000\.`})
	}
	steps = append(steps, []step{
		{"2030-01-02T00:00:00", "echo >>go.mod; " + version, `\.11\.g[0-9a-f]{8}\.dirty$`},
		{"2029-06-01T00:00:00", commit + version, `^0\.7\.0\+20300102000000\.12\.`},
		{"2030-01-03T00:00:00", commit + `git clone -q --depth 1 "file://$PWD" shallow; shallow/` + version,
			`^0\.7\.0\+20300103000000\.`},
		{"2030-01-04T00:00:00", commit + "mkdir bare; git archive HEAD | tar -xC bare 2>/dev/null; bare/" + version,
			`^0\.7\.0\+20300104000000\.0\.nogit$`},
		{"2030-01-04T00:00:00", "touch -t 203001050800 bare/cmd/new.go; bare/" + version, `\+20300105000000\.`},
		{"2030-01-06T00:00:00", commit + "git tag nightly; " + version, `^0\.7\.0\+20300106`},
		{"2030-01-07T00:00:00", commit + "git tag v0.7.1-rc.1; " + version, `^0\.7\.1-rc\.1$`},
		{"2030-01-08T00:00:00", commit + version, `^0\.7\.1-rc\.1\+20300108000000\.1\.`},
		{"2030-01-08T00:00:00", "git tag -am rc v0.7.1-rc.2; git tag v0.7.1; " + version, `^0\.7\.1$`},
		{"2030-01-09T00:00:00", commit + version, `^0\.7\.1\+20300109000000\.1\.`},
	}...)

	earlier := []string{"0.0.0~f2c1d9f", "0.7.0", "0.7.0+0.unknown"}
	for _, s := range steps {
		got := c.sh(s.date, s.commands)
		require.Regexp(t, s.want, got)
		require.Regexp(t, semanticVersion, got)

		packaged := strings.Replace(got, "-", "~", 1) // as nfpm writes a pre-release
		for _, before := range earlier {
			compare := exec.CommandContext(t.Context(), dpkg, "--compare-versions", before, "lt", packaged)
			require.NoError(t, compare.Run(), "%s is no upgrade of %s", packaged, before)
		}
		earlier = append(earlier, packaged)
	}
}
