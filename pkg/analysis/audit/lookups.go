package audit

import (
	"cmp"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// This file has the lookups of an audit. After the first error, all of them are empty.

func (a *auditor) series(matchers []*labels.Matcher) (streams []labels.Labels) {
	if a.err == nil {
		streams, a.err = a.store.Series(a.ctx, [][]*labels.Matcher{syntax.QueryOf(matchers).Matchers}, a.interval)
	}
	return streams
}

func (a *auditor) labelNames(matchers []*labels.Matcher) (names []string) {
	if a.err == nil {
		request := querier.LabelRequest{Matchers: syntax.QueryOf(matchers).Matchers, Interval: a.interval}
		names, a.err = a.store.LabelNames(a.ctx, request)
	}
	return names
}

func (a *auditor) labelValues(matchers []*labels.Matcher, name string) (values []string) {
	if a.err == nil {
		request := querier.LabelRequest{Matchers: syntax.QueryOf(matchers).Matchers, Interval: a.interval}
		values, a.err = a.store.LabelValues(a.ctx, name, request)
	}
	return values
}

// lookUp is search.LookUp over the time range.
func (a *auditor) lookUp(query *syntax.LogQuery, req engine.Request) (value engine.Value) {
	if a.err == nil {
		value, a.err = search.LookUp(a.ctx, a.store, a.interval, query, req)
	}
	return value
}

// newest returns the newest lines of a query.
func (a *auditor) newest(query *syntax.LogQuery, limit int) engine.Streams {
	streams, _ := a.lookUp(query, engine.LogRequest{Direction: model.Backward, Limit: limit}).(engine.Streams)
	return streams
}

// lastLine returns the time of the newest line of a query, or 0.
func (a *auditor) lastLine(query *syntax.LogQuery) int64 {
	for _, stream := range a.newest(query, 1) {
		return stream.Entries[0].Timestamp
	}
	return 0
}

// where returns the query for those of some lines that match some terms of a search.
func (a *auditor) where(lines *syntax.LogQuery, terms ...string) *syntax.LogQuery {
	matching, err := search.Where(lines, terms...)
	a.err = cmp.Or(a.err, err)
	return matching
}

// finds reports whether one of some lines matches all terms.
func (a *auditor) finds(lines *syntax.LogQuery, terms ...string) bool {
	return len(a.newest(a.where(lines, terms...), 1)) > 0
}

// counts returns the number of lines in each step of a time range that has any. The last step includes the end.
func (a *auditor) counts(lines *syntax.LogQuery, start, end int64) []engine.Point {
	for _, series := range a.countsBy(lines, start, end, auditStep) {
		return series.Points
	}
	return nil
}

// countsBy is counts for each value of some labels.
func (a *auditor) countsBy(lines *syntax.LogQuery, start, end int64, window time.Duration, by ...string) engine.Matrix {
	if a.err != nil {
		return nil
	}
	step := int64(window)
	expr := engine.CountLines(lines, window, by...)
	query := engine.Query{Text: expr.String(), Expr: expr, Start: start - start%step, End: end - end%step + step}
	query.LeastLength = time.Duration(query.End - query.Start)
	res, err := a.store.Query(a.ctx, engine.MetricRequest{Query: query, Step: window})
	a.err = cmp.Or(a.err, err)
	querier.PassOn(a.ctx, res.Warnings)
	matrix, _ := res.Value.(engine.Matrix)
	return matrix
}
