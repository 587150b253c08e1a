package querier

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

// execWholeSeries evaluates a subexpression such as max(count_over_time(...)), whose parts aggregate their own series.
// That is wrong if a series has streams in two parts: pod may be a label of one, and structured metadata in another.
//
// This is rare, so it is checked after the parts have run. Mostly the names that they report rule it out. Otherwise
// checkDivision asks all members, and so sees every stream that a part has seen, even one that arrived during the
// query. If that check fails, the parts run again with such streams together.
//
// The limit of bytes counts the lines once, as it does in a single process.
func (r *request) execWholeSeries(
	ctx context.Context, l *engine.Subexpr, p engine.MetricRequest, cut division,
) (engine.Matrix, []string, error) {
	p.Checkpoint = nil
	part := p
	part.Expr = l.Expr
	_, read := readBy(part)
	sel := logql.Selection{Matchers: l.WholeSeries.Selection(), Interval: read}
	for {
		joined, err := r.joinParts(ctx, l, p, cut)
		if err != nil || joined.disjoint {
			return joined.series, joined.warnings, err
		}
		r.engine.Budget.Refund(joined.bytesRead)
		better, err := r.checkDivision(ctx, sel, cut, joined.names)
		switch {
		case err != nil:
			return nil, nil, err
		case better == nil:
			return joined.series, joined.warnings, r.engine.Budget.Read(joined.bytesRead, r.engine)
		case cut.listed == nil:
			cut = division{timePart: cut.timePart, shards: len(better), listed: better}
		default: // New streams keep arriving. A single part needs no check.
			cut = division{timePart: cut.timePart, shards: 1}
		}
	}
}

// checkDivision returns nil if each series of a selection lies in one part, and otherwise shares for which that holds.
func (r *request) checkDivision(
	ctx context.Context, sel logql.Selection, cut division, reported engine.SeriesNames,
) ([]logql.Share, error) {
	var streams []labels.Labels
	var names []string
	listErr := r.lookUp(ctx, func(ctx context.Context) (err error) {
		streams, err = r.streamsOf(ctx, sel)
		return err
	})
	err := listErr
	if _, tooMany := errors.AsType[*membudget.Error](listErr); tooMany {
		// The streams fit only into the memory of several members, so any of their labels is suspect.
		err = r.lookUp(ctx, func(ctx context.Context) (err error) {
			names, err = r.src.LabelNames(ctx, sel)
			return err
		})
	} else {
		names = ambiguousNames(streams)
	}
	if err != nil {
		return nil, err
	}

	mixed := slices.DeleteFunc(names, func(name string) bool { return !reported.MayBeMixed(name) })
	if len(mixed) == 0 {
		return nil, nil
	}
	if listErr != nil {
		return nil, selectionTooLarge(listErr, r.engine.Memory)
	}
	groups := groupStreams(streams, labels.Labels.BytesWithoutLabels, mixed)
	if !slices.ContainsFunc(groups, cut.maySeparate) {
		return nil, nil
	}
	return divideGroups(groups, cut.parts()), nil
}

// lookUp runs a lookup in the index on which the result depends, and records what its answer may lack.
func (r *request) lookUp(ctx context.Context, ask func(context.Context) error) error {
	if r.localRuns != nil {
		if err := r.localRuns.Acquire(ctx, 1); err != nil {
			return err
		}
		defer r.localRuns.Release(1)
	}
	return r.q.retry(ctx, func() error {
		fetches := &logql.FetchStats{Of: &r.id}
		ctx, end := membudget.Scope(logql.WithFetchStats(ctx, fetches))
		defer end()
		if err := ask(ctx); err != nil {
			return err
		}
		verdict := completeness.Of(fetches)
		PassOn(ctx, verdict.Warnings)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.incomplete = r.incomplete || !verdict.Cacheable
		return nil
	})
}

// streamsOf returns at least the streams that Select would, some of them twice. With tsdb, Series leaves out the last
// millisecond of its interval and of each day within it, as Loki does.
func (r *request) streamsOf(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	const milli = int64(time.Millisecond)
	sel.Interval.End += milli
	streams, err := r.src.Series(ctx, sel)
	isTSDB, end := r.q.deps.Peers.TSDB, sel.Interval.End
	for midnight := sel.Days().Start + day; err == nil && isTSDB != nil && midnight < end; midnight += day {
		if isTSDB(midnight - 1) {
			var late []labels.Labels
			sel.Interval = model.Interval{Start: midnight - milli, End: midnight + 1}
			late, err = r.src.Series(ctx, sel)
			streams = append(streams, late...)
		}
	}
	return streams, err
}
