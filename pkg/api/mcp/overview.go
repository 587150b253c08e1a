package mcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"logstore/pkg/analysis/search"
	"logstore/pkg/analysis/services"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// overview lists the services in the order of the first page, or those with the most errors first if the query has
// stages. The counts of a selector come from the index, so it answers at any volume.
func (c *call) overview(ctx context.Context) error {
	query, err := c.logQuery(ctx, c.span)
	if err == nil && len(query.Stages) > 0 {
		err = c.afford(ctx, query, c.span)
	}
	if err != nil {
		return err
	}
	seen, err := c.readTrouble(ctx, query)
	if err != nil {
		return err
	}
	label := seen.Label
	if label == "" {
		if label, err = c.serviceLabel(ctx); err != nil {
			return err
		}
	}
	counted, err := c.frequent(ctx, query, label, maxCounted+1)
	if err != nil {
		return err
	}
	const advice = "name services in query, such as service:a*"
	if len(counted) == 0 {
		c.out.list(0, "service", advice)
		if err := c.explainEmpty(ctx, query); err != nil || len(seen.Services) == 0 {
			return err
		}
	}
	list, err := c.completeList(ctx, query, label, seen.Services, counted)
	if err != nil {
		return err
	}
	if err := c.noteLabelNames(ctx, query); err != nil {
		return err
	}
	if slices.ContainsFunc(list, func(s *services.Service) bool { return s.Errors == nil }) {
		c.out.note("errors are unknown for services in which no log level or HTTP request was recognized")
	}
	head := "lines, errors, first line, last line"
	if len(seen.Services) > 0 {
		head += fmt.Sprintf(", trouble (in steps of %gs)", float64(seen.StepMillis)/1e3)
	}
	c.out.note("%s, %s:", word(label), head)
	c.out.listFirst(len(list), maxCounted, "service", advice)

	all := make([]candidate, len(list))
	for i, s := range list {
		all[i].name = quote(s.Name, valueWidth)
		if len(s.Runs) > 0 {
			all[i].urgency, all[i].about = critical, "trouble"
		} else if services.Total(s.Errors) > 0 {
			all[i] = ofLevel(all[i].name, logline.Error.String())
		}
	}
	return c.out.keep(all, maxCounted, func(i int) (string, error) { return c.serviceRow(ctx, query, label, list[i]) })
}

// readTrouble returns the services of a selector, the most urgent first, and none for a query with stages.
func (c *call) readTrouble(ctx context.Context, query *syntax.LogQuery) (services.Overview, error) {
	if len(query.Stages) > 0 {
		return services.Overview{}, nil
	}
	length := time.Duration(c.span.End - c.span.Start)
	err := c.afford(ctx, query, c.span, c.other)
	if costly := (*tooCostly)(nil); errors.As(err, &costly) {
		c.out.note("note: slow services are not marked, since their durations exceed logstore.mcp.max_bytes_read")
	} else if err != nil && !errors.Is(err, querier.ErrLimit) {
		return services.Overview{}, err
	}
	seen, err := services.Read(ctx, c.deps.Querier, services.Request{
		Range:   c.span,
		Step:    services.StepFor(length),
		Shift:   length,
		Now:     c.now,
		Scope:   query.Matchers,
		Counts:  true,
		Latency: err == nil,
	})
	if errors.Is(err, querier.ErrLimit) || errors.Is(err, querier.ErrVolumeDisabled) {
		c.out.note("note: trouble is not marked, because of the tenant's limits: %s", quote(err.Error(), c.out.width()))
		return services.Overview{}, nil
	}
	slices.SortFunc(seen.Services, services.ByUrgency)
	return seen, err
}

// completeList adds the services that readTrouble has not judged, those with the most errors first. Each gets a
// single step, after an empty one for the comparison range.
func (c *call) completeList(
	ctx context.Context, query *syntax.LogQuery, label string, judged []*services.Service, counted []valueCount,
) ([]*services.Service, error) {
	listed := map[string]bool{}
	for _, s := range judged {
		listed[s.Name] = true
	}
	counted = slices.DeleteFunc(counted, func(s valueCount) bool { return listed[s.value] })
	if len(counted) == 0 && len(judged) < services.MaxServices {
		return judged, nil
	}
	errorsOf, err := c.errorsByService(ctx, query, label)
	// A service with errors may be too small to be among those that were counted.
	for _, name := range slices.Sorted(maps.Keys(errorsOf)) {
		isCounted := slices.ContainsFunc(counted, func(s valueCount) bool { return s.value == name })
		if errorsOf[name] > 0 && !isCounted && !listed[name] {
			counted = append(counted, valueCount{value: name})
		}
	}
	slices.SortStableFunc(counted, func(a, b valueCount) int {
		return cmp.Compare(errorsOf[b.value], errorsOf[a.value])
	})
	for _, count := range counted {
		s := &services.Service{Name: count.value, Lines: []int64{0, count.lines}}
		if n, known := errorsOf[count.value]; known {
			s.Errors = []int64{0, n}
		}
		judged = append(judged, s)
	}
	return judged, err
}

// serviceRow returns the row of a service. It counts the lines of the service if s has errors, but no lines.
func (c *call) serviceRow(
	ctx context.Context, query *syntax.LogQuery, label string, s *services.Service,
) (string, error) {
	own, lines := query.WithLabel(label, s.Name), services.Total(s.Lines)
	if lines == 0 && services.Total(s.Errors) > 0 {
		counts, err := c.frequent(ctx, own, label, 1)
		if err != nil {
			return "", err
		}
		if len(counts) > 0 {
			lines = counts[0].lines
		}
	}

	failed := "unknown"
	if s.Errors != nil {
		failed = fmt.Sprint(services.Total(s.Errors))
	}
	row := fmt.Sprintf("%s %d %s", quote(s.Name, valueWidth), lines, failed)
	for _, direction := range []model.Direction{model.Forward, model.Backward} {
		found, err := c.entries(ctx, own, c.span, direction, 1)
		if err != nil {
			return "", err
		}
		if len(found) > 0 {
			row += " " + c.out.clock(found[0].Timestamp, time.TimeOnly)
		}
	}
	trouble := s.Trouble(func(at time.Time) string { return c.out.clock(at.UnixNano(), time.TimeOnly) })
	return strings.TrimSpace(row + " " + strings.Join(trouble, ", ")), nil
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
