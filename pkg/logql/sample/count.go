package sample

import (
	"context"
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
	window := time.Duration(within.End - within.Start)
	return s.sum(ctx, engine.CountLines(query, window, serviceLabel, levelLabel), within)
}

// sum evaluates a sum by groups, whose window is the time range.
func (s *Source) sum(ctx context.Context, expr syntax.SampleExpr, within model.Interval) (Counts, error) {
	sums := Counts{}
	if within.End <= within.Start {
		return sums, nil
	}

	res, err := s.Query(ctx, engine.InstantOver(expr, within))
	vector, _ := res.Value.(engine.Vector)
	for _, one := range vector {
		sums[Group{one.Labels.Get(serviceLabel), one.Labels.Get(levelLabel)}] += int64(one.Points[0].V)
	}
	return sums, err
}
