package mcp

import (
	"context"
	"fmt"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const (
	serviceLabel = searchexpr.ServiceName
	levelLabel   = "detected_level"
	// maxLines is the most lines of a page. No more fit into a result.
	maxLines = 2000
	// maxContext is the most lines before and after a match.
	maxContext = 20
)

// entry is a line with its labels and its metadata.
type entry struct {
	*engine.LogEntry
	labels labels.Labels
}

func newEntry(stream labels.Labels, e *engine.LogEntry) entry {
	all := labels.NewBuilder(stream)
	e.Metadata.Range(func(l labels.Label) { all.Set(l.Name, l.Value) })
	return entry{e, all.Labels()}
}

// inOrder returns the entries of a result in the order in which the engine has found them.
func inOrder(streams engine.Streams, direction model.Direction) (out []entry) {
	for _, s := range streams {
		for i := range s.Entries {
			out = append(out, newEntry(s.Labels, &s.Entries[i]))
		}
	}
	slices.SortFunc(out, func(a, b entry) int { return a.Compare(b.LogEntry, direction) })
	return out
}

// search returns a page of the lines of a query.
func (c *call) search(ctx context.Context) error {
	around := c.args.number("context", 0, 0, maxContext)
	limit := c.args.number("limit", max(1, 10/(1+around)), 1, maxLines)
	at := c.position()
	if t, err := search.Parse(c.args.text("query")); err == nil && t.Pipes().Written != nil {
		return c.piped(ctx, t, around, at.direction)
	}
	query, err := c.logQuery(ctx, c.span)
	if err != nil {
		return err
	}
	if err := c.afford(ctx, query, at.rest()); err != nil {
		return err
	}
	found, err := c.entries(ctx, query, at.rest(), at.direction, at.skip+limit+1)
	if err != nil {
		return err
	}
	found = at.unseen(found)
	page := found[:min(len(found), limit)]
	c.out.gapAdvice = "raise max_bytes, or lower limit"
	if c.out.budget == maxBudget {
		c.out.gapAdvice = "lower limit, or select a part of the line with | line_format"
	}
	c.out.summary = func(shown int) (what, more string) {
		if what = count(shown, "line") + ", newest first"; at.direction == model.Forward {
			what = count(shown, "line") + ", oldest first"
		}
		switch {
		case shown == len(found):
			return what, ""
		case shown == 0:
			return what, "raise max_bytes, or lower context"
		}
		return what, fmt.Sprintf("repeat the call with cursor=%q", at.after(page[:shown]))
	}
	if len(page) == 0 && c.resumed == nil {
		return c.explainEmpty(ctx, query)
	}
	return c.printPage(ctx, query, page, around)
}

// printPage adds lines to the result, each with so many lines around it.
func (c *call) printPage(ctx context.Context, query *syntax.LogQuery, page []entry, around int) error {
	if len(page) == 0 {
		return nil
	}
	p := newPrinter(&c.out, query, page, around > 0)
	var excerpts []excerpt
	for i, size := 0, 0; i < len(page) && size < c.out.budget; i++ {
		x, err := c.withContext(ctx, page[i], around)
		if err != nil {
			return err
		}
		excerpts = append(excerpts, x)
		size += len(p.row(x, min(usualWidth, c.out.width())))
	}
	p.print(excerpts)
	return nil
}
