package mcp

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/didyoumean"
	"logstore/pkg/analysis/logdiff"
	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// maxNearest is the number of values that are named in place of one that no line has.
const maxNearest = 5

// explainEmpty adds notes that name the first part of a query that leaves no line, and what the lines have instead. An
// agent could not tell a mistake in its query from the absence of trouble otherwise.
func (c *call) explainEmpty(ctx context.Context, expr syntax.Expr) error {
	query, ok := expr.(*syntax.LogQuery)
	if ranges := rangesOf(expr); len(ranges) > 0 {
		query = ranges[0].Query
	} else if !ok {
		return nil
	}
	err := c.explainQuery(querier.WithInternalQueries(ctx, ""), query)
	if errors.Is(err, querier.ErrLimit) || engine.IsBadQuery(err) {
		return nil // The result stands without the notes.
	}
	return err
}

func (c *call) explainQuery(ctx context.Context, query *syntax.LogQuery) error {
	query = &syntax.LogQuery{Matchers: search.Focus(query, serviceLabel), Stages: query.Stages}
	for n := range len(query.Stages) + 1 {
		if n > 0 && !syntax.IsLineOrLabelFilter(query.Stages[n-1]) {
			continue
		}
		found, err := c.entries(ctx, &syntax.LogQuery{Matchers: query.Matchers, Stages: query.Stages[:n]}, c.span,
			model.Backward, 1)
		switch {
		case err != nil:
			return err
		case len(found) > 0:
		case n == 0:
			return errors.Join(c.explainSelector(ctx, query.Matchers), c.noteNearestTimes(ctx, query.Matchers))
		default:
			return c.explainStage(ctx, &syntax.LogQuery{Matchers: query.Matchers, Stages: query.Stages[:n-1]},
				query.Stages[n-1])
		}
	}
	return nil
}

// explainSelector names the first matcher that no stream satisfies, of the streams that those before it select.
func (c *call) explainSelector(ctx context.Context, matchers []*labels.Matcher) error {
	request := querier.LabelRequest{Interval: c.span}
	for _, m := range matchers {
		if m.Matches("") {
			continue
		}
		values, err := c.deps.Querier.LabelValues(ctx, m.Name, request)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(values, m.Matches) {
			request.Matchers = append(request.Matchers, m)
			continue
		}
		if len(values) > 0 {
			c.noteNearest("no stream has "+c.clause(m.String())+"; closest values", m.Value, values)
			return nil
		}
		names, err := c.deps.Querier.LabelNames(ctx, request)
		if len(names) > 0 {
			c.noteNearest("no stream has the label "+word(m.Name)+"; closest labels", m.Name, names)
			return err
		}
		break
	}
	c.out.note("the selected streams have no lines in this time range")
	return nil
}

// noteNearestTimes names the lines of a selector that are nearest to the time range, on both sides.
func (c *call) noteNearestTimes(ctx context.Context, matchers []*labels.Matcher) error {
	nearest, err := search.FindNearest(ctx, c.deps.Querier, &syntax.LogQuery{Matchers: matchers}, c.span)
	note := func(side search.Side, which, where string) {
		if side.Line != 0 {
			c.out.note("the %s line %s the time range is at %s", which, where, timeText(side.Line))
		} else if side.Stopped != "" {
			c.out.note("not searched %s %s: %s", where, timeText(side.Searched), c.clause(side.Stopped))
		}
	}
	note(nearest.Before, "last", "before")
	note(nearest.After, "first", "after")
	return err
}

// explainStage names a filter that none of the lines of a query passes, and the values of the label that it tests.
func (c *call) explainStage(ctx context.Context, query *syntax.LogQuery, stage syntax.Stage) error {
	c.out.note("there are lines, but none matches %s", c.clause(stage.String()))
	filter, ok := stage.(*syntax.LabelFilterStage)
	if !ok {
		return nil
	}
	name, value := firstTest(filter.Filter)
	counts, err := c.frequent(ctx, query, name, maxCounted)
	if err != nil {
		return err
	}
	var values []string
	for _, v := range counts {
		if v.value != "" {
			values = append(values, v.value)
		}
	}
	if len(values) == 0 {
		return c.noteNearestNames(ctx, query, name)
	}
	c.noteNearest("closest values of "+word(name), value, values)
	return nil
}

// firstTest returns the label that a filter tests first, and the text that it is compared with.
func firstTest(filter syntax.LabelFilter) (name, value string) {
	switch f := filter.(type) {
	case *syntax.StringFilter:
		return f.Matcher.Name, f.Matcher.Value
	case *syntax.NumberFilter:
		return f.Name, f.Text
	case *syntax.IPFilter:
		return f.Name, f.Pattern
	case *syntax.AndFilter:
		return firstTest(f.Left)
	case *syntax.OrFilter:
		return firstTest(f.Left)
	}
	panic("BUG: unknown label filter")
}

// noteNearestNames names the labels and fields that are most like a name which no line of a query has.
func (c *call) noteNearestNames(ctx context.Context, query *syntax.LogQuery, name string) error {
	names, err := c.deps.Querier.LabelNames(ctx, querier.LabelRequest{Matchers: query.Matchers, Interval: c.span})
	if err != nil {
		return err
	}
	if logdiff.IsHeaderField(name) {
		c.out.note(`if you took %s from the "changed" tool, it may be text in the line's header and not a field: `+
			"search for its value as text", name)
	}
	fields, err := c.detectedFields(ctx, query)
	for _, f := range fields {
		if f.Label == name && len(f.Parsers) > 0 {
			c.out.note("%s is a field, so LogQL needs the stage | %s before it", word(name), f.Parsers[0])
			return err
		}
		names = append(names, f.Label)
	}
	c.noteNearest("no line has "+word(name)+"; closest names", name, names)
	return err
}

// noteNearest lists the candidate that a text misspells, then those that contain it, then the first of the others.
func (c *call) noteNearest(what, text string, candidates []string) {
	best, part := didyoumean.Nearest(text, candidates...), strings.ToLower(strings.Trim(text, ".*+"))
	distance := func(candidate string) int {
		switch lower := strings.ToLower(candidate); {
		case candidate == best:
			return 0
		case strings.Contains(lower, part) || strings.Contains(part, lower):
			return 1
		}
		return 2
	}
	nearest := slices.Clone(candidates)
	slices.SortStableFunc(nearest, func(a, b string) int { return distance(a) - distance(b) })
	c.out.note("%s: %s", what, valuesText(nearest[:min(len(nearest), maxNearest)], c.out.width()))
}

// clause returns a part of the query for a note.
func (c *call) clause(logQL string) string {
	if len(logQL) > c.out.width() {
		return quote(logQL, c.out.width())
	}
	return printable(logQL)
}
