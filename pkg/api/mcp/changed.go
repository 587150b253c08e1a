package mcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/logdiff"
	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// changed lists the rows of a comparison, in the order of the API: the first row of each service, then the second ones.
func (c *call) changed(ctx context.Context) error {
	limit := c.args.number("limit", 8, 1, maxCounted)
	if min(c.span.End-c.span.Start, c.other.End-c.other.Start) < int64(time.Second) {
		return refuse("both time ranges must be at least one second long")
	}
	query, err := c.logQuery(ctx, c.both()) // A service that fell silent has lines only in the other range.
	if err != nil {
		return err
	}
	if err := c.afford(ctx, query, c.span, c.other); err != nil {
		return err
	}
	rows, progress, err := c.compare(ctx, query)
	if err != nil {
		return err
	}
	c.noteComparison(ctx, progress)
	c.out.list(len(rows), "row", "name a service in query")
	if progress.Of == 0 {
		return c.explainEmpty(ctx, query)
	}

	c.out.gapAdvice = "call patterns or search for the service of a row"
	all := make([]candidate, len(rows))
	for i, r := range rows {
		all[i] = changeCandidate(r, isFiltered(query, r))
	}
	return c.out.keep(all, limit, func(i int) (string, error) {
		what, err := c.whatHappened(ctx, rows[i], isFiltered(query, rows[i]))
		return c.changeRow(rows[i], what), err
	})
}

// changeCandidate returns the candidate of the most urgent change that a row reports.
func changeCandidate(r *logdiff.Row, filtered bool) candidate {
	if r.Change == "silent" && !filtered {
		return candidate{name: serviceOf(r), urgency: critical, about: "outages"}
	}
	most := ofChange(logdiff.Related{Name: r.Name, Value: r.Value, Level: r.Level, Change: r.Change})
	most.name = serviceOf(r)
	for _, related := range r.Also {
		if other := ofChange(related); other.urgency > most.urgency {
			most = other
		}
	}
	return most
}

// ofChange returns the candidate of a single change. Additional errors are urgent, and new errors more so.
func ofChange(r logdiff.Related) candidate {
	name := quote(r.Service, valueWidth)
	serverError := strings.Contains(r.Name, "status") && len(r.Value) == 3 && r.Value[0] == '5'
	if serverError || ofLevel(name, r.Level).urgency >= serious {
		switch r.Change {
		case "new", "level":
			return candidate{name: name, urgency: critical, about: "new errors"}
		case "more":
			return candidate{name: name, urgency: serious, about: "more errors"}
		}
	}
	return candidate{name: name}
}

// isFiltered reports whether a row is about all lines that a query selects of a service, and the service may have
// other lines.
func isFiltered(query *syntax.LogQuery, r *logdiff.Row) bool {
	if !r.Whole {
		return false
	}
	conditions := len(query.Matchers)
	for _, stage := range query.Stages {
		if s, ok := stage.(*syntax.Search); ok {
			conditions += len(s.Conjuncts())
		} else if syntax.IsLineOrLabelFilter(stage) {
			return true
		}
	}
	matchers := search.Focus(query, serviceLabel, r.Name)
	return len(matchers) < conditions || slices.ContainsFunc(matchers, func(m *labels.Matcher) bool {
		return m.Name != serviceLabel && m.Name != r.Name && !syntax.IsAllStreams(m)
	})
}

// whatHappened returns the change of a row and its subject. The comparison sees only the lines of the query. So if
// these are filtered, a service is called silent only after a look at all its lines.
func (c *call) whatHappened(ctx context.Context, r *logdiff.Row, filtered bool) (string, error) {
	const matching = "the lines that match the query"
	switch {
	case r.Change == "gone" && r.Lines > 0:
		return "stopped: " + subjectOf(r, c.out.width()), nil
	case !filtered:
		return r.Change + ": " + subjectOf(r, c.out.width()), nil
	case r.Change != "silent":
		return r.Change + ": " + matching, nil
	case r.Service == "":
		return "stopped: " + matching, nil
	}

	silence := model.Interval{Start: nanosOf(r.Since) + 1, End: cmp.Or(nanosOf(r.Until), c.span.End)}
	own := &syntax.LogQuery{Matchers: []*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, r.Name, r.Service)}}
	last, err := c.entries(ctx, own, silence, model.Backward, 1)
	switch {
	case errors.Is(err, querier.ErrLimit):
		return "stopped: " + matching, nil // The row stands without the look.
	case len(last) > 0:
		at := c.out.clock(last[0].Timestamp, time.TimeOnly)
		return "stopped: " + matching + ", but the service kept logging until " + at, err
	}
	return "silent: all lines, even without the filter", err
}

func serviceOf(r *logdiff.Row) string {
	if r.Whole && r.Service == "" {
		return "all services"
	}
	return quote(r.Service, valueWidth)
}

func (c *call) compare(
	ctx context.Context, query *syntax.LogQuery,
) (rows []*logdiff.Row, p logdiff.Progress, err error) {
	err = logdiff.Compare(ctx, c.deps.Querier, logdiff.Request{
		Query:       query.String(),
		Expr:        query,
		Now:         logdiff.TimeRange(c.span),
		Other:       logdiff.TimeRange(c.other),
		Limit:       math.MaxInt32,
		LookEarlier: c.args.text("other_start")+c.args.text("other_end") == "",
	}, func(v any) error {
		switch v := v.(type) {
		case *logdiff.Row:
			rows = append(rows, v)
		case logdiff.Progress:
			p = v
		}
		return nil
	})
	return rows, p, err
}

// noteComparison says what was compared.
func (c *call) noteComparison(ctx context.Context, p logdiff.Progress) {
	querier.PassOn(ctx, p.Warnings)
	if p.Read < p.Of {
		c.out.sampled = fmt.Sprintf("%d of %d lines were read (shorten the range for a fuller sample)", p.Read, p.Of)
	}
	other, why := c.other, ""
	if p.OtherStart != "" {
		other = model.Interval{Start: nanosOf(p.OtherStart), End: nanosOf(p.OtherEnd)}
		why = ", because the change began before start"
	}
	var lines int64
	if p.Lines != nil {
		lines = *p.Lines
	}
	c.out.note("%s, compared with %s of %s%s", count(lines, "line"), count(p.Of-lines, "line"), spanText(other), why)
	if lines > 0 && lines == p.Of {
		c.out.note("note: the baseline is empty, so everything is new; set other_start to a time with lines")
	}
}

func nanosOf(text string) int64 {
	nanos, _ := strconv.ParseInt(text, 10, 64) // Package logdiff has formatted it.
	return nanos
}

// changeRow describes a difference: its service, what happened, its numbers, and the query of its lines.
func (c *call) changeRow(r *logdiff.Row, what string) string {
	width := c.out.width()
	row := fmt.Sprintf("%s %s; %s; since %s", serviceOf(r), what, numbersOf(r),
		c.out.clock(nanosOf(r.Since), time.TimeOnly))
	if r.Until != "" {
		row += " until " + c.out.clock(nanosOf(r.Until), time.TimeOnly)
	}
	if r.OtherStart != "" {
		row += "; compared with " + spanText(model.Interval{Start: nanosOf(r.OtherStart), End: nanosOf(r.OtherEnd)})
	}
	if len(r.With) > 0 {
		row += "; with " + valuesText(r.With, width)
	}
	query := r.LogQL
	if r.Tail != nil {
		query = r.Tail.LogQL // The 95th percentile need not show a tail.
	}
	row += c.out.logQLLine(query)
	if r.AlsoCount > 0 {
		slices.SortStableFunc(r.Also, func(a, b logdiff.Related) int {
			return cmp.Compare(ofChange(b).urgency, ofChange(a).urgency)
		})
		var also []string
		room := width
		for _, related := range r.Also {
			text := quote(cmp.Or(related.Title, related.Value), width/2)
			if related.Service != r.Service {
				text = quote(related.Service, valueWidth) + " " + text
			}
			also = append(also, text)
			if related.Service != r.Service && ofChange(related).urgency == critical {
				room += len(text) // No other row tells of this error.
			}
		}
		row += fmt.Sprintf("\n  also %s, such as %s", count(r.AlsoCount, "further change"),
			joinFirst(also, r.AlsoCount, ", ", min(room, c.out.budget/5)))
	}
	for _, e := range r.Events {
		row += fmt.Sprintf("\n  rare line nearby, at %s in %s: %s", c.out.clock(nanosOf(e.At), time.TimeOnly),
			quote(e.Service, valueWidth), quote(e.Value, width/2))
	}
	return row
}

func subjectOf(r *logdiff.Row, width int) string {
	switch {
	case r.Whole:
		return "all lines"
	case r.Kind == "pattern":
		return levelText(r.Level) + quote(r.Value, width)
	case r.Kind != "number":
		return word(r.Name) + "=" + quote(r.Value, width)
	case r.Value != "":
		return word(r.Name) + " in " + quote(r.Value, width)
	}
	return word(r.Name)
}

func numbersOf(r *logdiff.Row) string {
	if r.Kind == "number" {
		number := func(v float64) string { return numberText(v) + printable(r.Unit) }
		text := fmt.Sprintf("p95 %s, was %s; median %s, was %s", number(r.Now), number(r.Other), number(r.Median),
			number(r.OtherMedian))
		if tail := r.Tail; tail != nil {
			return fmt.Sprintf("%s above %s, was %d, typically %s; overall %s", count(tail.Lines, "line"),
				number(tail.Above), tail.OtherLines, number(tail.Median), text)
		}
		return text
	}
	if r.OtherLevel != "" {
		return count(r.Lines, "line") + ", was at level " + word(r.OtherLevel)
	}
	return count(r.Lines, "line") + ", expected " + numberText(r.Expected)
}

// levelText returns a level with a space after it, and nothing for an unknown level.
func levelText(level string) string {
	if level == "" || level == "unknown" {
		return ""
	}
	return word(level) + " "
}
