package logcli

import (
	"context"
	"errors"
	"flag"
	"maps"
	"math"
	"slices"
	"strconv"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// maxContext is more lines than memory holds, and few enough to calculate with.
const maxContext = math.MaxInt / 4

// contextFlags say how many lines of its stream are written around each match.
type contextFlags struct {
	// after and before are -1 if only -C was given.
	after, before, around int
}

func (c *contextFlags) register(set *flag.FlagSet) {
	*c = contextFlags{after: -1, before: -1}
	add := func(short, long, usage string, n *int) {
		parse := func(text string) (err error) {
			if *n, err = strconv.Atoi(text); err != nil || *n < 0 {
				return errors.New("expected a non-negative number of lines")
			}
			*n = min(*n, maxContext)
			return nil
		}
		set.Func(long, usage, parse)
		set.Func(short, "short for -"+long+": a number of `LINES`", parse)
	}
	add("A", "after-context", "show this many `LINES` from the same stream after each match", &c.after)
	add("B", "before-context", "show this many `LINES` from the same stream before each match", &c.before)
	add("C", "context", "show this many `LINES` from the same stream before and after each match", &c.around)
}

// lines returns the numbers of earlier and later lines. As with grep, -A and -B take precedence over -C.
func (c *contextFlags) lines() (before, after int) {
	if before = c.before; before < 0 {
		before = c.around
	}
	if after = c.after; after < 0 {
		after = c.around
	}
	return before, after
}

func (c *contextFlags) wanted() bool {
	before, after := c.lines()
	return before+after > 0
}

// errNoContext refuses context where there are no stored lines to take it from.
var errNoContext = cli.Usagef("-A, -B and -C are for log queries over a time range, not for metric queries, -tail, " +
	"-stdin or -part-path-prefix")

// contextWriter writes matches with the lines around them, each line once.
type contextWriter struct {
	finder  *neighbours
	printer *printer
	// found has the matches by their stored lines: those of the page, and earlier ones with its first timestamp.
	found map[entryKey]client.Entry
	// written has for each stream the lines around its last match.
	written map[string]map[entryKey]bool
	// last is the stream of the last line that was written.
	last string
}

// contextGroup is a run of lines of one stream.
type contextGroup struct {
	stream  string
	entries []client.Entry
	matches []bool
	// apart is set if lines of the stream were left out before the group.
	apart bool
}

// page writes some matches, which come in the order of the query.
func (w *contextWriter) page(ctx context.Context, matches []client.Entry) error {
	if len(matches) == 0 {
		return nil
	}
	maps.DeleteFunc(w.found, func(key entryKey, _ client.Entry) bool { return key.at != matches[0].Timestamp })

	var groups []*contextGroup
	open := map[string]*contextGroup{}
	for _, match := range matches {
		stream := w.finder.streamOf(match)
		s, err := w.finder.around(ctx, stream, match, w.found)
		if err != nil {
			return err
		}
		w.found[s.match] = match
		if w.finder.backward {
			s.reverse()
		}
		name := client.FormatLabels(stream)
		before := w.written[name]
		// The previous lines of the stream join these if they include one of them, or the line next to them.
		joins := before[s.edges[0]] ||
			slices.ContainsFunc(s.entries, func(e client.Entry) bool { return before[keyOf(e)] })
		if open[name] == nil || !joins {
			open[name] = &contextGroup{stream: name, apart: !joins}
			groups = append(groups, open[name])
		}
		if !joins {
			before = map[entryKey]bool{}
		}
		w.written[name] = open[name].add(s.entries, before)
	}
	if w.printer.rows {
		// Each group is a page for the printer, but its rows must be told from those of the later groups, too.
		var all []client.Entry
		for _, g := range groups {
			for i := range g.entries {
				all = append(all, g.entries[i].Uncategorized())
			}
		}
		w.printer.compareStreams(all)
		w.printer.compareResources(all)
	}
	for _, g := range groups {
		if err := w.write(g); err != nil {
			return err
		}
	}
	return nil
}

// add appends the entries that were not written before. It returns what the next lines of the stream may repeat.
func (g *contextGroup) add(entries []client.Entry, before map[entryKey]bool) map[entryKey]bool {
	first, last := entries[0].Timestamp, entries[len(entries)-1].Timestamp
	low, high := min(first, last), max(first, last)
	for _, e := range entries {
		if key := keyOf(e); !before[key] {
			before[key] = true
			g.entries = append(g.entries, e)
		}
	}
	maps.DeleteFunc(before, func(key entryKey, _ bool) bool { return key.at < low || key.at > high })
	return before
}

// write writes a group. Its matches are written as the query has returned them.
func (w *contextWriter) write(g *contextGroup) error {
	if len(g.entries) == 0 {
		return nil
	}
	for i, e := range g.entries {
		match, ok := w.found[keyOf(e)]
		if g.matches = append(g.matches, ok); ok {
			e = match
		}
		if w.printer.mode != modeExport {
			e = e.Uncategorized()
		}
		g.entries[i] = e
	}
	if w.printer.mode == modeDefault && w.last != "" && (g.apart || g.stream != w.last) {
		w.printer.line("--")
	}
	w.last, w.printer.matches = g.stream, g.matches
	return w.printer.page(g.entries)
}
