package needs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// recorder is a test that records how it has ended.
type recorder struct {
	testing.TB
	outcome string
}

func (r *recorder) Skip(args ...any) {
	r.outcome = fmt.Sprint(args...)
	runtime.Goexit()
}

func (r *recorder) Fatalf(string, ...any) {
	r.outcome = "fails"
	runtime.Goexit()
}

func TestNeeds(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "node"), nil, 0o700))
	t.Setenv("PATH", dir)
	t.Setenv("TEST_QUICK", "")
	defer func(table string) { programs = table }(programs)
	programs = "node a -\nabsent a -\nalias a - absent node\npattern a - " + dir + "/n*\n"

	program := func(name string) func(testing.TB) {
		return func(tb testing.TB) { Program(tb, name) }
	}
	probe := func(script string) func(testing.TB) {
		return func(tb testing.TB) { Permission(tb, "mount", exec.Command("/bin/sh", "-c", script)) }
	}
	quick := func(ask func(testing.TB)) func(testing.TB) {
		return func(tb testing.TB) {
			tb.Setenv("TEST_QUICK", "1")
			ask(tb)
		}
	}
	for name, c := range map[string]struct {
		ask  func(testing.TB)
		want string
	}{
		"installed":        {program("node"), "runs"},
		"second name":      {program("alias"), "runs"},
		"pattern":          {program("pattern"), "runs"},
		"not installed":    {program("absent"), "needs absent"},
		"not in the table": {program("unknown"), "fails"},
		"no npm packages":  {func(tb testing.TB) { Node(tb, dir) }, "needs the npm packages"},
		"permitted":        {probe("exit 0"), "runs"},
		"forbidden":        {probe("exit 1"), "needs permission to mount"},
		"quick, installed": {quick(program("node")), "left to make test-all"},
		"quick, permitted": {quick(probe("exit 0")), "left to make test-all"},
		"quick, root":      {quick(Root), "left to make test-all"},
	} {
		t.Run(name, func(t *testing.T) {
			r := &recorder{TB: t, outcome: "runs"}
			var wg sync.WaitGroup
			wg.Go(func() { c.ask(r) })
			wg.Wait()
			require.Contains(t, r.outcome, c.want)
		})
	}
}
