package mcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"logstore/pkg/analysis/search"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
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
	label, err := c.serviceLabel(ctx)
	if err != nil {
		return err
	}
	services, err := c.frequent(ctx, query, label, maxCounted+1)
	if err != nil {
		return err
	}
	const advice = "name services in query, such as service:a*"
	if len(services) == 0 {
		c.out.list(0, "service", advice)
		return c.explainEmpty(ctx, query)
	}
	errorsOf, err := c.errorsByService(ctx, query, label)
	if err != nil {
		return err
	}
	if err := c.noteLabelNames(ctx, query); err != nil {
		return err
	}
	if len(errorsOf) < len(services) {
		c.out.note("errors are unknown for services in which no log level or HTTP request was recognized")
	}
	c.out.note("%s, lines, errors, first line, last line:", word(label))

	// A service with errors may be too small to be among those that were counted.
	for _, name := range slices.Sorted(maps.Keys(errorsOf)) {
		if errorsOf[name] > 0 && !slices.ContainsFunc(services, func(s valueCount) bool { return s.value == name }) {
			services = append(services, valueCount{value: name})
		}
	}
	slices.SortStableFunc(services, func(a, b valueCount) int {
		return cmp.Compare(errorsOf[b.value], errorsOf[a.value])
	})
	c.out.listFirst(len(services), maxCounted, "service", advice)

	all := make([]candidate, len(services))
	for i, s := range services {
		all[i].name = quote(s.value, valueWidth)
		if errorsOf[s.value] > 0 {
			all[i] = ofLevel(all[i].name, logline.Error.String())
		}
	}
	return c.out.keep(all, maxCounted, func(i int) (string, error) {
		return c.serviceRow(ctx, query, label, services[i], errorsOf)
	})
}

// serviceRow returns the row of a service. It counts the lines of the service if s has none.
func (c *call) serviceRow(
	ctx context.Context, query *syntax.LogQuery, label string, s valueCount, errorsOf map[string]int64,
) (string, error) {
	own := query.WithLabel(label, s.value)
	if s.lines == 0 {
		counts, err := c.frequent(ctx, own, label, 1)
		if err != nil {
			return "", err
		}
		if len(counts) > 0 {
			s.lines = counts[0].lines
		}
	}

	failed := "unknown"
	if n, known := errorsOf[s.value]; known {
		failed = fmt.Sprint(n)
	}
	row := fmt.Sprintf("%s %d %s", quote(s.value, valueWidth), s.lines, failed)
	for _, direction := range []model.Direction{model.Forward, model.Backward} {
		found, err := c.entries(ctx, own, c.span, direction, 1)
		if err != nil {
			return "", err
		}
		if len(found) > 0 {
			row += " " + c.out.clock(found[0].Timestamp, time.TimeOnly)
		}
	}
	return row, nil
}

func (c *call) serviceLabel(ctx context.Context) (string, error) {
	label, err := search.ServiceLabel(ctx, c.deps.Querier, c.span)
	return cmp.Or(label, serviceLabel), err
}

// errorsByService counts the lines that a search for errors finds. It leaves out the services with neither levels nor
// requests, whose failures may be written in a way that is not read. If the lines are too many to read, the level alone
// counts.
func (c *call) errorsByService(ctx context.Context, query *syntax.LogQuery, label string) (map[string]int64, error) {
	var requests, levelled []valueCount
	failed := search.Errors(query)
	err := c.afford(ctx, query, c.span)
	if costly := (*tooCostly)(nil); errors.As(err, &costly) {
		c.out.note("note: errors are counted by level alone; 5xx responses in access logs are not included")
		failed, err = syntax.ParseLog(fmt.Sprintf("%s | %s=~%q", query, levelLabel, logline.ErrorLevels))
	} else if err == nil {
		requests, err = c.frequent(ctx, search.Requests(query), label, maxCounted)
		if err == nil {
			levelled, err = c.frequent(ctx, search.BelowError(query), label, maxCounted+1)
		}
	}
	if err != nil {
		return nil, err
	}

	errorsOf := map[string]int64{}
	for _, s := range slices.Concat(requests, levelled) {
		errorsOf[s.value] = 0
	}
	counts, err := c.frequent(ctx, failed, label, maxCounted)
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
