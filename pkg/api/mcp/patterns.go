package mcp

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"logstore/pkg/analysis/patterns"
	"logstore/pkg/logql/sample"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

// patternSteps is the number of steps in which patterns are counted. An example is looked for from the last one back.
const patternSteps = 20

// patterns lists the patterns of a query, the most frequent first.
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
	found, err := c.deps.Patterns.Find(ctx, patterns.Request{Query: query, Range: c.span, Step: step, Select: true})
	if err != nil {
		return err
	}
	if found.Sampled {
		c.out.sampled = "counts are estimates (shorten the range or narrow the query to find rare patterns)"
	}
	querier.PassOn(ctx, found.Incomplete)
	c.out.list(len(found.Patterns), "pattern", "narrow the query")
	if len(found.Patterns) == 0 {
		return c.explainEmpty(ctx, query)
	}

	all := make([]candidate, len(found.Patterns))
	for i, p := range found.Patterns {
		all[i] = ofLevel(levelText(p.Level)+quote(cmp.Or(p.Message, p.Text), c.out.width()/5), p.Level)
	}
	return c.out.keep(all, limit, func(i int) (string, error) {
		p := &found.Patterns[i]
		own, err := p.Query(query)
		if err != nil {
			return "", err
		}
		variants, err := c.variantsOf(ctx, own, p, step)
		if sample.ExceedsLimit(err) {
			querier.Warn(ctx, warn.Remark, "some patterns have no example: %s", err)
			err = nil
		}
		return c.patternRow(p, variants) + c.out.logQLLine(own.String()), err
	})
}

func (c *call) patternRow(p *patterns.Pattern, variants []*variant) string {
	row := fmt.Sprint(p.Lines(), " ", levelText(p.Level))
	if len(p.Services) > 0 {
		row += "in " + valuesText(p.Services, valueWidth) + " "
	}
	width := c.out.width() * 2 / 3 // The query of the row has the constant text.
	if len(variants) == 0 {
		return row + "pattern " + quote(p.Text, width)
	}
	e := variants[0].last
	example := fmt.Sprintf("last at %s: %s", c.out.clock(e.Timestamp, time.TimeOnly), exampleOf(e, width))
	if len(variants) == 1 {
		return row + example
	}

	texts := make([]string, min(len(variants), maxCounted))
	for i := range texts {
		text := "without an error"
		if variants[i].text != "" {
			text = quote(variants[i].text, width)
		}
		texts[i] = fmt.Sprint(variants[i].lines, " ", text)
	}
	return fmt.Sprintf("%sof %d different kinds, the most frequent %s\n  kinds: %s", row, len(variants), example,
		joinFirst(texts, len(variants), ", ", c.out.budget/10))
}
