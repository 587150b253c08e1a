package mcp

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// The bytes of a result.
const (
	minBudget     = 500
	defaultBudget = 8000
	maxBudget     = 40_000
)

// call is one call of a tool. It is not safe for concurrent use.
type call struct {
	cfg  Config
	deps Deps
	now  time.Time
	args *arguments
	// span is the time range of the call, and other the range that it is compared with.
	span  model.Interval
	other model.Interval
	// resumed is the argument cursor, or nil.
	resumed *cursor
	// estimates caches the bytes of selectors in intervals.
	estimates map[string]int64
	out       result
}

// run runs a tool for the tenants of the caller, and leaves the result in c.out.
func (c *call) run(ctx context.Context, t *tool, raw json.RawMessage, caller Caller) error {
	c.args = readArguments(t, raw)
	c.out.budget = c.args.number("max_bytes", defaultBudget, minBudget, maxBudget)
	if err := c.readTimes(); err != nil {
		return err
	}
	c.out.span = c.span
	ctx, warnings := querier.WithWarnings(ctx)
	ctx, err := caller.Tenants(ctx, c.args.text("tenant"), c.reach())
	if err != nil {
		return err
	}
	done, err := c.deps.Querier.TakeMatchers(ctx, syntax.MatcherBytes(c.args.text("query")))
	if err != nil {
		return fmt.Errorf("cannot compile the regular expressions: %w", err)
	}
	defer done()
	err = c.deps.Querier.WithTimeout(ctx, func(ctx context.Context) error { return t.run(c, ctx) })
	c.out.warnings = warnings.List()
	return err
}

// readTimes sets the time ranges. A cursor has the range of the call that it continues.
func (c *call) readTimes() error {
	// Times in whole seconds are short. The range includes the lines of the current second.
	c.now = c.now.Truncate(time.Second).Add(time.Second)
	a := c.args
	c.span.End = a.time("end", c.now.UnixNano(), c.now)
	c.span.Start = a.time("start", c.span.End-int64(time.Hour), c.now)
	var err error
	if c.resumed, err = c.cursor(); err != nil {
		return err
	}
	if c.resumed != nil {
		c.span = c.resumed.span
	}
	length := c.span.End - c.span.Start
	c.other.End = a.time("other_end", c.span.Start, c.now)
	c.other.Start = a.time("other_start", c.other.End-length, c.now)
	if a.text("other_end") == "" && c.other.Start+length < c.other.End {
		c.other.End = c.other.Start + length
	}
	for i, span := range []model.Interval{c.span, c.other} {
		if prefix := []string{"", "other_"}[i]; span.Empty() {
			a.fail("%sstart (%s) must be before %send (%s)",
				prefix, timeText(span.Start), prefix, timeText(span.End))
		}
	}
	return a.err
}

// both returns the interval that includes both time ranges.
func (c *call) both() model.Interval {
	return model.Interval{Start: min(c.span.Start, c.other.Start), End: max(c.span.End, c.other.End)}
}

// reach returns an interval that includes the time ranges, and the windows of a metric query.
func (c *call) reach() model.Interval {
	if expr, err := syntax.Parse(c.withWindows(c.args.text("query"), time.Second)); err == nil {
		return widen(c.both(), expr)
	}
	return c.both()
}

// widen returns the interval that an expression reads if it is evaluated in a time range.
func widen(span model.Interval, expr syntax.Expr) model.Interval {
	before, ahead := querier.Reach(expr)
	return model.Interval{Start: span.Start - min(int64(before), maxTime), End: span.End + min(int64(ahead), maxTime)}
}

// translate returns the LogQL of a search, and adds its notes for a time range to the result.
func (c *call) translate(ctx context.Context, text string, span model.Interval) (syntax.Expr, error) {
	t, err := search.Parse(text)
	if err != nil {
		return nil, err
	}
	if t.Pipes().Written != nil {
		return nil, refuse("this tool does not accept pipes: use the search tool")
	}
	advice := t.NewAdvice()
	if t, err = t.Resolve(ctx, guarded{c.deps.Querier, c}, span, advice); err != nil {
		return nil, err
	}
	if _, err := syntax.ParseLog(text); err != nil { // explainEmpty explains a plain selector.
		t.Advise(ctx, guarded{c.deps.Querier, c}, span, advice)
	}
	c.noteAdvice(advice)
	return syntax.Parse(t.LogQL())
}

func (c *call) noteAdvice(advice *search.Advice) {
	for _, note := range advice.Notes {
		c.out.note("note: %s", quote(note, c.out.width()))
	}
	for _, suggestion := range advice.Suggestions {
		c.out.note("did you mean: %s", quote(suggestion, c.out.width()))
	}
}

// logQuery returns the argument query as a log query for a time range. It fails if any argument so far was invalid.
func (c *call) logQuery(ctx context.Context, span model.Interval) (*syntax.LogQuery, error) {
	if c.args.err != nil {
		return nil, c.args.err
	}
	expr, err := c.translate(ctx, c.withWindows(c.args.text("query"), time.Second), span)
	if err != nil {
		return nil, err
	}
	query, ok := expr.(*syntax.LogQuery)
	if !ok {
		return nil, refuse("this is a metric query: use the metric tool")
	}
	return query, nil
}

// evaluate runs a query and keeps its warnings. The tools bound their results themselves, so it is a scan.
func (c *call) evaluate(ctx context.Context, req engine.Request) (engine.Value, error) {
	query := req.Common()
	if query.Text == "" {
		query.Text = query.Expr.String()
	}
	res, err := c.deps.Querier.Scan(ctx, req.With(query))
	querier.PassOn(ctx, res.Warnings)
	return res.Value, err
}

// entries returns the first lines of a query in a direction, in the order in which the engine finds them. So a higher
// limit gives the same lines first.
func (c *call) entries(
	ctx context.Context, query *syntax.LogQuery, span model.Interval, direction model.Direction, limit int,
) ([]entry, error) {
	if span.Empty() {
		return nil, nil
	}
	value, err := c.evaluate(ctx, engine.LogRequest{
		Query:      engine.Query{Expr: query, Start: span.Start, End: span.End},
		Direction:  direction,
		Limit:      limit,
		Categorize: true,
		Origins:    true,
	})
	streams, _ := value.(engine.Streams)
	return inOrder(streams, direction), err
}

// valueCount is the number of lines in which a label has a value.
type valueCount struct {
	value string
	lines int64
}

// frequent returns the values of a label in the lines of a query, the most frequent first, and at most limit of them.
func (c *call) frequent(ctx context.Context, query *syntax.LogQuery, label string, limit int) ([]valueCount, error) {
	window := time.Duration(c.span.End - c.span.Start)
	top := &syntax.VectorAggregation{
		Op:    syntax.OpTopK,
		Param: new(float64(limit)),
		Expr:  engine.CountLines(query, window, label),
	}
	value, err := c.evaluate(ctx, engine.InstantOver(top, c.span))
	vector, _ := value.(engine.Vector)
	counts := make([]valueCount, len(vector))
	for i, series := range vector {
		counts[i] = valueCount{series.Labels.Get(label), int64(series.Points[0].V)}
	}
	slices.SortStableFunc(counts, func(a, b valueCount) int { return int(b.lines - a.lines) })
	return counts, err
}
