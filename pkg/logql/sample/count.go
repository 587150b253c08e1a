package sample

import (
	"context"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const (
	serviceLabel = searchexpr.ServiceName
	levelLabel   = "detected_level"
)

// Querier runs queries, so that limits, label policies and delete requests apply. The caller marks the context with
// querier.WithInternalQueries.
type Querier interface {
	Query(ctx context.Context, req engine.Request) (engine.Result, error)
}

// Source runs the queries of one request, and keeps their warnings. It is not safe for concurrent use.
type Source struct {
	Querier Querier
	// LeastLength is the engine.Query.LeastLength of all queries.
	LeastLength time.Duration

	warnings  []string
	bytesRead int64
}

// Query runs a query. It parses the text of a request that has no expression.
func (s *Source) Query(ctx context.Context, req engine.Request) (res engine.Result, err error) {
	query := req.Common()
	query.LeastLength = s.LeastLength
	if query.Expr == nil {
		if query.Expr, err = syntax.Parse(query.Text); err != nil {
			return res, err
		}
	}

	res, err = s.Querier.Query(ctx, req.With(query))
	s.warnings = append(s.warnings, res.Warnings...)
	s.bytesRead += res.Stats.BytesProcessed
	return res, err
}

// Warnings returns the warnings so far, each once.
func (s *Source) Warnings() []string { return slices.Compact(slices.Sorted(slices.Values(s.warnings))) }

// Group identifies the lines of a service at a level.
type Group struct {
	Service string
	Level   string
}

// Counts has a number for each group.
type Counts map[Group]int64

// Total returns the sum of all groups.
func (c Counts) Total() (total int64) {
	for _, n := range c {
		total += n
	}
	return total
}

// Levels returns the sorted levels of the groups. The level of lines without one is empty.
func (c Counts) Levels() (levels []string) {
	for g := range c {
		levels = append(levels, g.Level)
	}
	slices.Sort(levels)
	return slices.Compact(levels)
}

// Count returns the exact number of lines of each group.
func (s *Source) Count(ctx context.Context, query *syntax.LogQuery, within model.Interval) (Counts, error) {
	return s.sum(ctx, "count_over_time", serviceLabel+", "+levelLabel, query, within)
}

func (s *Source) sum(
	ctx context.Context, function, by string, query *syntax.LogQuery, within model.Interval,
) (Counts, error) {
	sums := Counts{}
	if within.End <= within.Start {
		return sums, nil
	}

	lines := query.String()
	if slices.ContainsFunc(query.Stages, mayFail) {
		lines += " | drop __error__, __error_details__" // A log query returns such lines, but a metric query fails.
	}
	// The range of a metric query includes its end, but not its start. The offset reverses that.
	text := fmt.Sprintf("sum by (%s) (%s(%s [%dns] offset 1ns))", by, function, lines, within.End-within.Start)
	res, err := s.Query(ctx, engine.MetricRequest{
		Query:   engine.Query{Text: text, Start: within.End, End: within.End},
		Instant: true,
	})

	vector, _ := res.Value.(engine.Vector)
	for _, one := range vector {
		sums[Group{one.Labels.Get(serviceLabel), one.Labels.Get(levelLabel)}] += int64(one.Points[0].V)
	}
	return sums, err
}

// mayFail reports whether a stage may give a line the label __error__.
func mayFail(stage syntax.Stage) bool {
	switch stage := stage.(type) {
	case *syntax.LineFilter, *syntax.Search:
		return false
	case *syntax.LabelFilterStage:
		_, comparesText := stage.Filter.(*syntax.StringFilter)
		return !comparesText
	}
	return true
}
