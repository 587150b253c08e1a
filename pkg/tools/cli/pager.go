package cli

import (
	"cmp"
	"errors"
	"io"
	"os"
	"os/exec"
	"syscall"
)

// pager is the program that shows output that is longer than the terminal.
type pager struct {
	cmd *exec.Cmd
	in  io.WriteCloser
}

// defaultPager exits at once if the output fits on the screen, and shows colours.
const defaultPager = "less"

// Page sends all further output through the pager ($PAGER, else less), if the standard output is a terminal. No pager
// starts if it is not installed, or if $PAGER is empty or cat. Progress ends: it would be drawn over the text.
func (o *IO) Page() {
	out, ok := o.Stdout.(*sanitizer)
	if !ok || o.pager != nil || o.dumb() {
		return
	}
	name, set := o.Env("PAGER")
	if set && (name == "" || name == "cat") {
		return
	}
	cmd := exec.Command("sh", "-c", cmp.Or(name, defaultPager)) //nolint:gosec // the user's own choice
	if _, err := exec.LookPath(defaultPager); name == "" && err != nil {
		return
	}
	cmd.Stdout, cmd.Stderr, cmd.Env = out.w, os.Stderr, os.Environ()
	if _, ok := o.Env("LESS"); !ok {
		cmd.Env = append(cmd.Env, "LESS=FRX")
	}
	in, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return
	}
	o.pager, o.Terminal = &pager{cmd: cmd, in: in}, false
	out.w = in
	if notes, ok := o.Stderr.(*sanitizer); ok {
		o.notes, notes.w = notes.w, in
	}
}

// endPager waits until the pager is left. err is the result of the command: leaving the pager early is no failure.
func (o *IO) endPager(err error) error {
	if o.pager == nil {
		return err
	}
	_ = o.pager.in.Close()
	_ = o.pager.cmd.Wait() // it has shown its own errors
	o.pager = nil
	if notes, ok := o.Stderr.(*sanitizer); ok {
		notes.w = o.notes
	}
	if errors.Is(err, syscall.EPIPE) {
		return nil
	}
	return err
}

// Colours reports whether the standard output is a terminal that shows colours, and the user has not disabled them.
func (o *IO) Colours() bool {
	_, ok := o.Stdout.(*sanitizer)
	no, _ := o.Env("NO_COLOR")
	return ok && no == "" && !o.dumb()
}

func (o *IO) dumb() bool {
	term, _ := o.Env("TERM")
	return term == "dumb"
}
