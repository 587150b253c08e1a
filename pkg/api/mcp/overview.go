package mcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
	"logstore/pkg/querier/search"
)

// overview lists the services, those with the most errors first. The counts of a selector come from the index, so it
// answers at any volume.
func (c *call) overview(ctx context.Context) error {
	query, err := c.logQuery(ctx, c.span)
	if err == nil && len(query.Stages) > 0 {
		err = c.afford(ctx, query, c.span)
	}
	if err != nil {
		return err
	}
	service, err := search.Field(ctx, c.deps.Querier, query, "service", c.span)
	if err != nil {
		return err
	}
	label := service.Label
	services, err := c.frequent(ctx, query, label, maxCounted+1)
	if err != nil {
		return err
	}
	c.out.listFirst(len(services), maxCounted, "service", "name services in query, such as service:a*")
	if len(services) == 0 {
		return c.explainEmpty(ctx, query)
	}
	errorsOf, err := c.errorsByService(ctx, query, label)
	if err != nil {
		return err
	}
	if err := c.noteLabelNames(ctx, query); err != nil {
		return err
	}
	c.out.note("%s, lines, errors, first line, last line:", word(label))
	services = services[:min(len(services), maxCounted)]
	slices.SortStableFunc(services, func(a, b valueCount) int {
		return cmp.Compare(errorsOf[b.value], errorsOf[a.value])
	})
	for _, s := range services {
		row := fmt.Sprintf("%s %d %d", quote(s.value, valueWidth), s.lines, errorsOf[s.value])
		own := query.WithLabel(label, s.value)
		for _, direction := range []model.Direction{model.Forward, model.Backward} {
			found, err := c.entries(ctx, own, c.span, direction, 1)
			if err != nil {
				return err
			}
			if len(found) > 0 {
				row += " " + c.out.clock(found[0].Timestamp, time.TimeOnly)
			}
		}
		if !c.out.add(row) {
			break
		}
	}
	return nil
}

// errorsByService counts the lines that a search for errors finds. Only the lines tell the status of an access log. If
// they are too many to read, the level alone counts.
func (c *call) errorsByService(ctx context.Context, query *syntax.LogQuery, label string) (map[string]int64, error) {
	term, err := "level:(error OR critical)", c.afford(ctx, query, c.span)
	if costly := (*tooCostly)(nil); errors.As(err, &costly) {
		c.out.note("note: errors are counted by level alone, without the responses of 5xx in access logs")
		term, err = fmt.Sprintf("| %s=~%q", levelLabel, logline.ErrorLevels), nil
	}
	if err != nil {
		return nil, err
	}
	failed, err := search.Refine(ctx, guarded{c.deps.Querier, c}, query, term, c.span)
	if err != nil {
		return nil, err
	}
	counts, err := c.frequent(ctx, failed, label, maxCounted)
	errorsOf := map[string]int64{}
	for _, s := range counts {
		errorsOf[s.value] = s.lines
	}
	return errorsOf, err
}

func (c *call) noteLabelNames(ctx context.Context, query *syntax.LogQuery) error {
	names, err := c.deps.Querier.LabelNames(ctx, querier.LabelRequest{Matchers: query.Matchers, Interval: c.span})
	words := make([]string, len(names))
	for i, name := range names {
		words[i] = word(name)
	}
	c.out.note("labels: %s", join(words, ", ", c.out.budget/5))
	return err
}
