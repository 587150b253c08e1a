package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// onTerminal returns an IO that treats a file as a terminal.
func onTerminal(t *testing.T, env ...string) (io *IO, written func() string) {
	t.Helper()
	name := filepath.Join(t.TempDir(), "terminal")
	f, err := os.Create(name)
	require.NoError(t, err)
	t.Cleanup(func() { _ = f.Close() })
	return &IO{Stdout: &sanitizer{w: f}, Stderr: &sanitizer{w: f}, Terminal: true, LookupEnv: func(name string) (string, bool) {
		for _, e := range env {
			if value, ok := strings.CutPrefix(e, name+"="); ok {
				return value, true
			}
		}
		return "", false
	}}, func() string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return string(text)
	}
}

// A pager gets text and notes in their order, and quitting it early is no error.
func TestPager(t *testing.T) {
	io, written := onTerminal(t, "PAGER=head -n 2")
	io.Page()
	io.Notef("note")
	var err error
	for i := 0; err == nil; i++ {
		_, err = fmt.Fprintln(io.Stdout, "line", i)
	}
	require.NoError(t, io.endPager(err))
	require.Equal(t, "note\nline 0\n", written())
	io.Notef("behind it")
	require.Equal(t, "note\nline 0\nbehind it\n", written())
}

func TestNoPager(t *testing.T) {
	for _, env := range []string{"PAGER=", "PAGER=cat", "TERM=dumb"} {
		io, written := onTerminal(t, env)
		io.Page()
		require.Nil(t, io.pager, env)
		fmt.Fprint(io.Stdout, "x")
		require.Equal(t, "x", written())
	}
	io := &IO{Stdout: &strings.Builder{}}
	io.Page()
	require.Nil(t, io.pager)
	require.False(t, io.Colours())
}

func TestColours(t *testing.T) {
	for env, want := range map[string]bool{"TERM=xterm": true, "TERM=dumb": false, "NO_COLOR=1": false, "NO_COLOR=": true} {
		io, _ := onTerminal(t, env)
		require.Equal(t, want, io.Colours(), env)
	}
}
