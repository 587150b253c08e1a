package mcp

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
	"logstore/pkg/querier/logdiff"
)

// changed lists the rows of a comparison, in the order of the API: the first row of each service, then the second ones.
func (c *call) changed(ctx context.Context) error {
	limit := c.args.number("limit", 8, 1, maxCounted)
	if min(c.span.End-c.span.Start, c.other.End-c.other.Start) < int64(time.Second) {
		return refuse("each of the two time ranges must be at least a second long")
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
	c.out.listFirst(len(rows), maxCounted, "row", "name a service in query")
	if progress.Of == 0 {
		return c.explainEmpty(ctx, query)
	}
	for _, r := range rows[:min(len(rows), limit)] {
		c.out.add(c.changeRow(r))
	}
	return nil
}

func (c *call) compare(
	ctx context.Context, query *syntax.LogQuery,
) (rows []*logdiff.Row, p logdiff.Progress, err error) {
	err = logdiff.Compare(ctx, c.deps.Querier, logdiff.Request{
		Query:       query.String(),
		Expr:        query,
		Now:         logdiff.TimeRange(c.span),
		Other:       logdiff.TimeRange(c.other),
		Limit:       maxCounted + 1,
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
	querier.Warn(ctx, p.Warnings...)
	if p.Read < p.Of {
		c.out.sampled = fmt.Sprintf("%d of %d lines were read, and a shorter range gets more", p.Read, p.Of)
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
		c.out.note("note: everything is new, so the order means little; set other_start to a time with lines")
	}
}

func nanosOf(text string) int64 {
	nanos, _ := strconv.ParseInt(text, 10, 64) // Package logdiff has formatted it.
	return nanos
}

// changeRow describes a difference: its service, what happened, its numbers, and the query of its lines.
func (c *call) changeRow(r *logdiff.Row) string {
	width := c.out.width()
	service := quote(r.Service, valueWidth)
	if r.Whole && r.Service == "" {
		service = "all services"
	}
	change := r.Change
	if change == "gone" && r.Lines > 0 {
		change = "stopped"
	}
	row := fmt.Sprintf("%s %s: %s; %s; since %s", service, change, subjectOf(r, width), numbersOf(r),
		c.out.clock(nanosOf(r.Since), time.TimeOnly))
	if r.Until != "" {
		row += " until " + c.out.clock(nanosOf(r.Until), time.TimeOnly)
	}
	if len(r.With) > 0 {
		row += "; with " + valuesText(r.With, width)
	}
	row += c.out.logQLLine(r.LogQL)
	if r.AlsoCount > 0 {
		const examples = 2
		var also []string
		slices.SortStableFunc(r.Also, func(a, b logdiff.Related) int { return ordinary(a.Level) - ordinary(b.Level) })
		for _, related := range r.Also[:min(len(r.Also), examples)] {
			text := quote(related.Value, width/2)
			if related.Service != r.Service {
				text = quote(related.Service, valueWidth) + " " + text
			}
			also = append(also, text)
		}
		row += fmt.Sprintf("\n  also %s, such as %s", count(r.AlsoCount, "further change"), strings.Join(also, ", "))
	}
	for _, e := range r.Events {
		row += fmt.Sprintf("\n  rare line nearby, at %s in %s: %s", c.out.clock(nanosOf(e.At), time.TimeOnly),
			quote(e.Service, valueWidth), quote(e.Value, width/2))
	}
	return row
}

// ordinary returns 0 for the level of an error, and 1 for other levels.
func ordinary(level string) int {
	if logline.LevelOfName([]byte(level)).IsError() {
		return 0
	}
	return 1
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
		return fmt.Sprintf("p95 %s, was %s; median %s, was %s", number(r.Now), number(r.Other), number(r.Median),
			number(r.OtherMedian))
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
