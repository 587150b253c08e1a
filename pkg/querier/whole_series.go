package querier

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
)

// A series has entries of several streams if pod is a label of one stream and structured metadata in another. So the
// parts of max(count_over_time(...)) return their series, and the maximum is taken after the join.
//
// All series together may exceed the memory of one member. The query then runs once more, and each part aggregates its
// own series (engine.Subexpr.Reduced). For that, streams that may share a series must be in one part. Finding these
// streams takes a query for each label name, which is why this way comes second.

// subexprsOf returns the subexpressions in which the request evaluates an expression.
func (r *request) subexprsOf(expr syntax.SampleExpr) []engine.Subexpr {
	subexprs := engine.Subexprs(expr)
	if mayDivide := r.spread != nil; mayDivide && !r.reduces {
		return subexprs
	}
	for i := range subexprs {
		if reduced := subexprs[i].Reduced; reduced != nil {
			subexprs[i] = *reduced
		}
	}
	return subexprs
}

// evaluateReduced evaluates a query in parts that aggregate their own series.
func (r *request) evaluateReduced(req engine.Request) (engine.Result, error) {
	r.reduces = true
	return r.evaluate(req)
}

// withWholeSeries returns a division of a run into as many parts as cut has, in which each series of a query lies in
// one part. Two streams share no series if they differ in a label that no line has as metadata.
func (r *request) withWholeSeries(
	ctx context.Context, query *syntax.LogQuery, p engine.MetricRequest, cut division,
) (division, error) {
	_, read := readBy(p)
	sel := logql.Selection{Matchers: query.Selection(), Interval: read}
	fetches := &logql.FetchStats{}
	lookups, end := membudget.Scope(logql.WithFetchStats(ctx, fetches))
	defer end()

	names, err := r.src.LabelNames(lookups, sel)
	if err != nil {
		return cut, err
	}
	var mixed []string
	for _, name := range names {
		found, err := r.mayBeMetadata(ctx, name, sel, cut)
		if err != nil {
			return cut, err
		}
		if found {
			mixed = append(mixed, name)
		}
	}
	if len(mixed) > 0 {
		streams, err := r.src.Series(lookups, sel)
		if err != nil {
			return cut, selectionTooLarge(err, r.engine.Memory)
		}
		cut.shards, cut.held = cut.parts(), nil
		cut.listed = divideWithout(streams, mixed, cut.shards)
	}

	verdict := completeness.Of(fetches)
	Warn(ctx, verdict.Warnings...)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.incomplete = r.incomplete || !verdict.Cacheable
	return cut, nil
}

// mayBeMetadata reports whether structured metadata may set a label of some selected line.
func (r *request) mayBeMetadata(ctx context.Context, name string, sel logql.Selection, cut division) (bool, error) {
	// Metadata that is named like a label of its stream gets this suffix, and then replaces a label with the suffix.
	if strings.HasSuffix(name, "_extracted") || !canFilterBy(name) {
		return true, nil
	}
	query := engine.Query{
		Expr:   linesWithMetadata(sel.Matchers, name),
		Start:  sel.Interval.Start,
		End:    sel.Interval.End,
		Levels: r.query.Levels,
	}
	var found atomic.Bool
	take := func(_ int, res engine.Result) error {
		if entriesOf(res.Value) > 0 {
			found.Store(true)
		}
		Warn(ctx, res.Warnings...)
		return nil
	}
	err := r.execParts(ctx, engine.LogRequest{Query: query, Limit: 1}, r.engine, cut, take)
	return found.Load(), err
}

// divideWithout divides all streams into n shares, so that listed streams which differ only in the ignored labels are
// in one share. The first share also has the streams that are not listed.
func divideWithout(streams []labels.Labels, ignored []string, n int) []logql.Share {
	// Shares cannot tell streams of equal hashes apart, so the groups of such streams stay in the first share.
	groups, colliding := make(map[uint32]uint64, len(streams)), map[uint64]bool{}
	b := labels.NewBuilder(labels.EmptyLabels())
	for _, stream := range streams {
		b.Reset(stream)
		hash, group := logql.StreamHash(stream), labels.StableHash(b.Del(ignored...).Labels())
		if other, known := groups[hash]; known && other != group {
			colliding[group], colliding[other] = true, true
		}
		groups[hash] = group
	}

	list := make([]logql.Share, n)
	list[0].Rest = true
	for hash, group := range groups {
		if k := group % uint64(n); k > 0 && !colliding[group] {
			list[k].Hashes = append(list[k].Hashes, hash)
			list[0].Hashes = append(list[0].Hashes, hash)
		}
	}
	for i := range list {
		slices.Sort(list[i].Hashes)
	}
	return list
}
