package lint

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// checkout is a small project that has a copy of scripts/new-files.sh.
type checkout struct {
	t   *testing.T
	dir string
}

func newCheckout(t *testing.T) checkout {
	t.Helper()
	script, err := os.ReadFile(filepath.Join(root, "scripts/new-files.sh"))
	require.NoError(t, err)
	c := checkout{t: t, dir: t.TempDir()}
	c.write("scripts/new-files.sh", string(script))
	c.write("pkg/old.go", "")
	c.exempt("pkg/old.go")
	return c
}

func (c checkout) write(name, text string) {
	path := filepath.Join(c.dir, name)
	require.NoError(c.t, os.MkdirAll(filepath.Dir(path), 0o700))
	require.NoError(c.t, os.WriteFile(path, []byte(text), 0o700))
}

// exempt replaces the list of old files.
func (c checkout) exempt(names ...string) {
	c.write("scripts/old-files.txt", "# A comment.\nscripts/new-files.sh\n"+strings.Join(names, "\n")+"\n")
}

// run runs a shell command. The command does not see the git settings of the user, or those of a hook that runs tests.
func (c checkout) run(command string) (string, error) {
	cmd := exec.Command("bash", "-c", command)
	cmd.Dir = c.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c checkout) commit() {
	out, err := c.run("git init -q && git add . && git -c user.name=test -c user.email=test commit -q -m test")
	require.NoError(c.t, err, out)
}

func TestNewFilesAreFound(t *testing.T) {
	t.Parallel()
	for name, withGit := range map[string]bool{"source archive": false, "untracked files": true} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t)
			c.write(".gitignore", "node_modules/\n")
			if withGit {
				c.commit()
			}
			want := []string{"hook", "pkg/new_test.go", "scripts/new.sh", "ui/e2e/new.mjs", "ui/src/new.tsx"}
			others := []string{"pkg/testdata/a.go", "ui/node_modules/a.js", "pkg/api/ui/dist/a.js", "README.md"}
			for _, file := range append(others, want...) {
				c.write(file, "")
			}
			c.write("hook", "#!/usr/bin/env bash\n")
			out, err := c.run("bash scripts/new-files.sh")
			require.NoError(t, err, out)
			require.Equal(t, want, strings.Fields(out))
		})
	}
}

func TestOldFilesMustExist(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.commit()
	require.NoError(t, os.Rename(filepath.Join(c.dir, "pkg/old.go"), filepath.Join(c.dir, "pkg/moved.go")))
	out, err := c.run("bash scripts/new-files.sh")
	require.Error(t, err)
	require.Contains(t, out, "pkg/old.go")

	c.exempt("pkg/moved.go")
	out, err = c.run("bash scripts/new-files.sh")
	require.NoError(t, err, out)
	require.NotContains(t, out, "pkg/moved.go")
}

func TestOldFilesCannotGrow(t *testing.T) {
	t.Parallel()
	c := newCheckout(t)
	c.commit()
	c.write("pkg/new.go", "")
	c.exempt("pkg/new.go", "pkg/old.go")
	c.commit()
	out, err := c.run("bash scripts/new-files.sh")
	require.Error(t, err)
	require.Contains(t, out, "grown from 2 to 3")
}
