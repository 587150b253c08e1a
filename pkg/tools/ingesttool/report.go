package ingesttool

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/ingestrules"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/logfile"
)

// report prints what the rules do to each line, and their totals.
type report struct {
	out      *cli.IO
	lines    *bufio.Writer
	examples int64
	// onlyLines prints the lines that would be stored, and nothing else.
	onlyLines bool

	read   size
	stored size
}

// size counts lines and their bytes, without metadata.
type size struct {
	lines int
	bytes int
}

func (s *size) add(line []byte) { s.lines, s.bytes = s.lines+1, s.bytes+len(line) }

func newReport(out *cli.IO, examples int, onlyLines bool) *report {
	return &report{out: out, lines: bufio.NewWriter(out.Stdout), examples: int64(examples), onlyLines: onlyLines}
}

// add reports the line that the trial has just pushed.
func (r *report) add(e logfile.Entry, t *trial) error {
	r.read.add(e.Text)
	shown := e.Text
	if t.kept {
		r.stored.add(t.stored)
		shown = t.stored
	}
	if r.onlyLines {
		if !t.kept {
			return nil
		}
		_, err := fmt.Fprintf(r.lines, "%s\n", shown)
		return err
	}
	var actions []string
	example := false
	for i, effect := range t.after {
		if effect.Lines > t.before[i].Lines {
			actions = append(actions, pastTense(effect.Rule, t)+" by "+effect.Name)
			example = example || effect.Lines <= r.examples
		}
	}
	if !example {
		return nil
	}
	_, err := fmt.Fprintf(r.lines, "line %d, %s: %s\n", e.Line, strings.Join(actions, ", "), shown)
	return err
}

func pastTense(rule ingestrules.Rule, t *trial) string {
	done := "dropped"
	switch rule.Action {
	case ingestrules.Mask:
		done = "masked"
	case ingestrules.Label:
		set := maps.Clone(rule.Labels)
		maps.DeleteFunc(set, func(name, value string) bool { // A rule replaces no label.
			return t.kept && t.stream.Has(name) && t.stream.Get(name) != value
		})
		done = "labelled " + labels.FromMap(set).String()
	}
	if rule.DryRun {
		return "would be " + done
	}
	return done
}

func (r *report) flush() error { return r.lines.Flush() }

// finish prints the totals.
func (r *report) finish(t *trial) error {
	if r.onlyLines {
		return r.flush()
	}
	rows := [][]string{{"rule", "action", "lines", "bytes"}}
	gap := ""
	for _, e := range t.after {
		action := e.Action
		if e.DryRun {
			action += " (dry run)"
		}
		if e.Lines > 0 && r.examples > 0 {
			gap = "\n"
		}
		rows = append(rows, []string{e.Name, action, strconv.FormatInt(e.Lines, 10), strconv.FormatInt(e.Bytes, 10)})
	}
	_, _ = io.WriteString(r.lines, gap) // flush returns the error
	if err := r.flush(); err != nil {
		return err
	}
	if err := r.out.Table(rows...); err != nil {
		return err
	}
	_, err := fmt.Fprintf(r.out.Stdout, "\nThe store would keep %d of %d lines, and %d of %d bytes.\n",
		r.stored.lines, r.read.lines, r.stored.bytes, r.read.bytes)
	return err
}
