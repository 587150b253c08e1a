package engine

import (
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// streamLabels is a set of the labels of streams.
type streamLabels map[labels.Labels]bool

func labelsOfStreams(streams []*stream) streamLabels {
	set := make(streamLabels, len(streams))
	for _, s := range streams {
		set[s.labels] = true
	}
	return set
}

// hasAll reports whether each series of a matrix has just the labels of one of the streams.
func (set streamLabels) hasAll(m *matrix) bool {
	return !slices.ContainsFunc(m.columns, func(c *matrixColumn) bool { return !set[c.labels] })
}

// checksOwnSeries reports whether the run sets Stats.RunsOfOwnSeries: it is a part of a subexpression with WholeSeries,
// and its scan yields the series with all their labels.
func (e *evaluation) checksOwnSeries(plan *rangePlan) bool {
	outer, aggregates := e.req.Expr.(*syntax.VectorAggregation)
	isPart := e.req.Share != nil || e.req.ShardCount > 1
	return isPart && aggregates && plan.placement == afterScan && keepingStreamLabels(outer.Expr) == plan.agg
}

// HasOnlyOwnSeries reports whether each series of a part's range aggregation is known to have just the labels of one of
// the part's streams. Such parts share no series, because they share no stream.
func (s *Stats) HasOnlyOwnSeries() bool {
	return s.RunsOfOwnSeries > 0 && s.RunsOfOwnSeries == s.Subqueries // Runs that were retried count, too.
}
