package mcp

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/patterns"
	"logstore/pkg/querier"
)

// patternSteps is the number of steps in which patterns are counted. An example is looked for from the last one back.
const patternSteps = 20

// patterns lists the most frequent patterns of a query.
func (c *call) patterns(ctx context.Context) error {
	limit := c.args.number("limit", 10, 1, maxCounted)
	query, err := c.logQuery(ctx, c.span)
	if err != nil {
		return err
	}
	if err := c.afford(ctx, query, c.span); err != nil {
		return err
	}
	step := max(int64(time.Minute), (c.span.End-c.span.Start)/patternSteps)
	finder := *c.deps.Patterns
	finder.Ingest = nil // The patterns from ingest have no services, and their time range is rounded.
	found, err := finder.Find(ctx, patterns.Request{Query: query, Range: c.span, Step: step})
	if err != nil {
		return err
	}
	if found.Sampled {
		c.out.sampled = "counts are estimates, and a shorter range or a narrower query also finds rare patterns"
	}
	querier.Warn(ctx, found.Incomplete...)
	c.out.list(len(found.Patterns), "pattern", "narrow the query")
	if len(found.Patterns) == 0 {
		return c.explainEmpty(ctx, query)
	}
	for i := range found.Patterns[:min(len(found.Patterns), limit)] {
		p := &found.Patterns[i]
		own := patternQuery(query, p, found.Patterns)
		until := model.Interval{Start: c.span.Start, End: min(c.span.End, p.Samples[len(p.Samples)-1].T+step)}
		example, err := c.entries(ctx, own, until, model.Backward, 1)
		if err != nil {
			return err
		}
		if !c.out.add(c.patternRow(p, example) + c.out.logQLLine(own.String())) {
			break
		}
	}
	return nil
}

// patternQuery returns the query for the lines of one of the patterns of a query.
func patternQuery(query *syntax.LogQuery, p *patterns.Pattern, all []patterns.Pattern) *syntax.LogQuery {
	own := &syntax.LogQuery{Matchers: query.Matchers, Stages: query.Stages}
	if len(p.Services) == 1 && slices.ContainsFunc(query.Matchers, func(m *labels.Matcher) bool {
		return m.Name == serviceLabel && (!m.Matches("") || syntax.IsAllStreams(m))
	}) {
		own = query.WithLabel(serviceLabel, p.Services[0])
	}
	own.Stages = append(slices.Clone(own.Stages), &syntax.LineFilter{
		Op:           syntax.LinePattern,
		Alternatives: []syntax.LineMatch{{Text: p.Text}},
	})
	isTwin := func(o patterns.Pattern) bool { return o.Text == p.Text && o.Level != p.Level }
	if slices.ContainsFunc(all, isTwin) {
		level := &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchEqual, levelLabel, p.Level)}
		own.Stages = append(own.Stages, &syntax.LabelFilterStage{Filter: level})
	}
	return own
}

func (c *call) patternRow(p *patterns.Pattern, example []entry) string {
	row := fmt.Sprint(p.Lines(), " ", levelText(p.Level))
	if len(p.Services) > 0 {
		row += "in " + valuesText(p.Services, valueWidth) + " "
	}
	width := c.out.width() * 2 / 3 // The query of the row has the constant text.
	if len(example) == 0 {
		return row + "pattern " + quote(p.Text, width)
	}
	e := example[0]
	return fmt.Sprintf("%slast at %s: %s", row, c.out.clock(e.Timestamp, time.TimeOnly), quote(e.Line, width))
}
