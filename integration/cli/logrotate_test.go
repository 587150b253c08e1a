package cli

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
	"logstore/internal/testseed"
)

// rotatedLog is a log with a drawn configuration of logrotate.
type rotatedLog struct {
	// name is the top directory of the log, and path is what the follower is given.
	name       string
	path       string
	directives []string
	timed      bool
	rotated    time.Time
}

func drawLog(rnd *rand.Rand, name string) *rotatedLog {
	pick := func(choices ...string) string { return choices[rnd.IntN(len(choices))] }
	return &rotatedLog{
		name:  name,
		path:  pick("var/log", "var/log/*.log", "var/log/app.log", "var/**/app.log", "link.log"),
		timed: rnd.IntN(2) == 0,
		directives: []string{
			pick("create", "nocreate", "copytruncate", "renamecopy"),
			pick("", "compress", "compress\ndelaycompress"),
			pick("", "start 0", "dateext\ndateformat -%Y%m%d%H%M%S", "dateext\ndateformat _%s"),
			pick("", "", "extension .log"),
			pick("", "olddir old", "olddir ../archive"),
		},
	}
}

func (l *rotatedLog) file() string { return l.name + "/var/log/app.log" }

// rotate runs logrotate, unless it has run in this second, which would give a second file the same date.
func (l *rotatedLog) rotate(f *follower, logrotate string) {
	if l.rotated.Unix() >= time.Now().Add(-50*time.Millisecond).Unix() {
		return
	}
	config := harness.WriteFile(f.t, f.dir, "logrotate.conf", fmt.Sprintf("%s/%s {\nrotate 200\nmissingok\n%s\n}\n",
		f.dir, l.file(), strings.Join(l.directives, "\n")))
	state := "--state=" + filepath.Join(f.dir, "logrotate.state")
	out, err := exec.CommandContext(f.t.Context(), logrotate, "--force", state, config).CombinedOutput()
	require.NoError(f.t, err, string(out))
	l.rotated = time.Now()
}

// TestFollowWithLogrotate draws schemes of rotation, and a schedule of writes, rotations, kills and starts. No log is
// written while logrotate works on it, since copytruncate itself would lose those lines.
func TestFollowWithLogrotate(t *testing.T) {
	t.Parallel()
	logrotate := needs.Program(t, "logrotate")
	rnd := rand.New(rand.NewPCG(testseed.Of(t), 0))
	logs, steps := make([]*rotatedLog, 16), 400
	if harness.Soak() {
		logs, steps = make([]*rotatedLog, 60), 3000
	}
	var paths []string
	for i := range logs {
		logs[i] = drawLog(rnd, fmt.Sprint("log", i))
		paths = append(paths, "DIR/"+logs[i].name+"/"+logs[i].path)
		t.Logf("%s: %s %q", logs[i].name, logs[i].path, logs[i].directives)
	}

	f := newFollower(t, startStore(t, ""), paths...)
	var want []string
	write := func(l *rotatedLog) {
		prefix := l.name
		if l.timed {
			prefix = time.Now().UTC().Format(time.DateTime) + " " + l.name
		}
		unique := fmt.Sprint(prefix, " line ", len(want))
		want = append(want, f.write(l.file(), prefix+" same", unique, prefix+" same")...)
	}
	for _, l := range logs {
		write(l)
		require.NoError(t, os.Mkdir(filepath.Join(f.dir, l.name, "var/log/old"), 0o700))
		require.NoError(t, os.Mkdir(filepath.Join(f.dir, l.name, "var/archive"), 0o700))
		require.NoError(t, os.Symlink("var/log/app.log", filepath.Join(f.dir, l.name, "link.log")))
	}
	f.Launch()
	f.expect(`{filename=~".+"}`, want...)

	for range steps {
		l := logs[rnd.IntN(len(logs))]
		switch n := rnd.IntN(100); {
		case n < 66:
			write(l)
		case n < 97:
			l.rotate(f, logrotate)
		case !f.Running():
			f.Launch()
		case n == 99:
			f.Kill()
		}
		time.Sleep(time.Duration(rnd.IntN(20)) * time.Millisecond)
	}

	// The last lines are read after all other files of their logs, so no repetition can follow them.
	if f.Running() {
		f.Kill()
	}
	for _, l := range logs {
		write(l)
	}
	f.Launch()
	f.expect(`{filename=~".+"}`, want...)
	require.NoError(t, f.Stop())
	f.expect(`{filename=~".+"}`, want...)
}
