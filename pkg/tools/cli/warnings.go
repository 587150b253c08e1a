package cli

import (
	"fmt"
	"slices"
	"sync"
)

// warnings are the distinct warnings since the last flush.
type warnings struct {
	mu   sync.Mutex
	list []string
	// written is the number of warnings at the start of the list that have been written.
	written int
}

// Warn writes a warning to the standard error, unless it repeats an earlier warning. It is safe for concurrent use.
//
// A terminal gets the warnings when the command ends, because the result would scroll them out of sight.
func (o *IO) Warn(warning string) {
	w := &o.warnings
	w.mu.Lock()
	defer w.mu.Unlock()

	if !slices.Contains(w.list, warning) {
		w.list = append(w.list, warning)
	}
	// In a pipeline, the command is killed as soon as its reader has had enough.
	if !o.OnTerminal() {
		o.writeWarningsLocked()
	}
}

// FlushWarnings writes the warnings that wait, and lets all warnings be written again. Only a command that has no end
// needs to call it.
func (o *IO) FlushWarnings() {
	w := &o.warnings
	w.mu.Lock()
	defer w.mu.Unlock()

	o.writeWarningsLocked()
	w.list, w.written = nil, 0
}

func (o *IO) writeWarningsLocked() {
	w := &o.warnings
	for _, warning := range w.list[w.written:] {
		if o.Terminal {
			fmt.Fprint(unwrap(o.Stderr), "\r") // The warning replaces the line of a Progress.
		}
		o.Notef("Warning: %s", warning)
	}
	w.written = len(w.list)
}
