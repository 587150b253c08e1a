package mcp

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier/search"
)

const (
	serviceLabel = "service_name"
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

// inOrder returns the entries of a result in the order in which the engine has found them.
func inOrder(streams engine.Streams, direction model.Direction) (out []entry) {
	for _, s := range streams {
		for i := range s.Entries {
			all := labels.NewBuilder(s.Labels)
			s.Entries[i].Metadata.Range(func(l labels.Label) { all.Set(l.Name, l.Value) })
			out = append(out, entry{&s.Entries[i], all.Labels()})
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
	p := newPrinter(&c.out, query, page, around)
	c.out.summary = func(shown int) (what, more string) {
		if what = count(shown, "line") + ", newest first"; at.direction == model.Forward {
			what = count(shown, "line") + ", oldest first"
		}
		if slices.ContainsFunc(page[:shown], func(e entry) bool { return isLong(e.Line, p.width) }) {
			what += ", long ones shortened"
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
	for _, e := range page {
		row := p.line(e)
		if around > 0 {
			if row, err = c.withContext(ctx, p, e, around); err != nil {
				return err
			}
		}
		if !c.out.add(row) {
			break
		}
	}
	return nil
}

// printer formats the lines of a page.
type printer struct {
	out *result
	// width is the number of bytes to which a line is shortened.
	width int
	// common are the labels that all lines of the page have. A note has them, and the lines do not.
	common labels.Labels
	// focus matches what the line filters of the query look for. It may be nil.
	focus *regexp.Regexp
}

// newPrinter returns the printer of a page whose lines each have some lines around them. Half of the budget is for the
// text of the lines.
func newPrinter(out *result, query *syntax.LogQuery, page []entry, around int) *printer {
	lines := max(1, len(page)) * (1 + 2*around)
	p := &printer{out: out, width: max(out.width(), (out.budget-minBudget/2)/2/lines), focus: focusOf(query)}
	if len(page) == 0 {
		return p
	}
	common := labels.NewBuilder(page[0].labels).Del(levelLabel)
	for _, e := range page[1:] {
		common.Range(func(l labels.Label) {
			if e.labels.Get(l.Name) != l.Value {
				common.Del(l.Name)
			}
		})
	}
	if p.common = common.Labels(); !p.common.IsEmpty() {
		out.note("labels of all lines: %s", labelsText(p.common, out.budget/5))
	}
	return p
}

// line returns the time, the level, the own labels and the text of a line.
func (p *printer) line(e entry) string {
	own := labels.NewBuilder(e.labels).Del(levelLabel)
	p.common.Range(func(l labels.Label) {
		if e.labels.Get(l.Name) == l.Value {
			own.Del(l.Name)
		}
	})
	text := p.out.clock(e.Timestamp, "15:04:05.000") + " " + levelText(e.labels.Get(levelLabel))
	if set := own.Labels(); !set.IsEmpty() {
		text += labelsText(set, p.width) + " "
	}
	focus := -1
	if p.focus != nil {
		if match := p.focus.FindStringIndex(e.Line); match != nil {
			focus = match[0]
		}
	}
	return text + quoteAround(e.Line, p.width, focus)
}

// focusOf returns an expression for the text that the filters of a query look for, or nil.
func focusOf(query *syntax.LogQuery) *regexp.Regexp {
	var alternatives []string
	for _, stage := range query.Stages {
		if s, ok := stage.(*syntax.Search); ok {
			for _, expr := range search.Highlights(s.Nodes) {
				alternatives = append(alternatives, "(?:"+expr+")")
			}
		}
		filter, ok := stage.(*syntax.LineFilter)
		for i := 0; ok && i < len(filter.Alternatives); i++ {
			switch text := filter.Alternatives[i].Text; filter.Op {
			case syntax.LineContains:
				alternatives = append(alternatives, regexp.QuoteMeta(text))
			case syntax.LineMatches:
				alternatives = append(alternatives, "(?:"+text+")")
			}
		}
	}
	if len(alternatives) == 0 {
		return nil
	}
	focus, _ := regexp.Compile(strings.Join(alternatives, "|")) // Without a focus, the end of a line is shown.
	return focus
}
