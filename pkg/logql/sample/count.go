package sample

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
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
	// hasHiddenErrors is set once countGroups has found an error whose stored level is info.
	hasHiddenErrors bool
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

func (s *Source) warn(kind warn.Kind, format string, args ...any) {
	s.warnings = append(s.warnings, kind.Text(format, args...))
}

// Warnings returns the warnings so far, each once.
func (s *Source) Warnings() []string { return slices.Compact(slices.Sorted(slices.Values(s.warnings))) }

// Group identifies the lines of a service at a level, which is that of logline.LevelOfEntry.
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

// Count returns the exact number of lines of each service and stored level.
func (s *Source) Count(ctx context.Context, query *syntax.LogQuery, within model.Interval) (Counts, error) {
	window := time.Duration(within.End - within.Start)
	return s.sum(ctx, engine.CountLines(query, window, serviceLabel, levelLabel), within)
}

// countGroups is Count that moves the errors whose stored level hides them to the groups of errors.
func (s *Source) countGroups(ctx context.Context, query *syntax.LogQuery, within model.Interval) (Counts, error) {
	counts, err := s.Count(ctx, query, within)
	mayHide := func(level string) bool { return level == "" || logline.IsDefaultPriority(level) }
	if err != nil || !slices.ContainsFunc(counts.Levels(), mayHide) {
		return counts, err
	}

	hidden, err := s.Count(ctx, HiddenErrors(query), within)
	if err != nil {
		return nil, err
	}
	for g, n := range hidden {
		s.hasHiddenErrors = true
		counts[Group{g.Service, logline.Error.String()}] += n
		if counts[g] -= n; counts[g] <= 0 {
			delete(counts, g)
		}
	}
	return counts, nil
}

var (
	// journalMatchers select the streams for which logline.HidesErrors holds.
	journalMatchers = []*labels.Matcher{
		labels.MustNewMatcher(labels.MatchNotEqual, logline.UnitLabel, ""),
		labels.MustNewMatcher(labels.MatchRegexp, logline.PriorityLabel, logline.DefaultPriorities()),
	}
	errorSearch, _ = searchexpr.Parse("level>=error", 0) // The text is valid.
)

// HiddenErrors narrows a query to the lines for which logline.IsHiddenError holds.
func HiddenErrors(query *syntax.LogQuery) *syntax.LogQuery {
	return &syntax.LogQuery{
		Matchers: slices.Concat(query.Matchers, journalMatchers),
		Stages:   slices.Concat([]syntax.Stage{&syntax.Search{Search: errorSearch}}, query.Stages),
	}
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
