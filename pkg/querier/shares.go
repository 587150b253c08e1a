package querier

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"golang.org/x/sync/errgroup"

	"logstore/internal/growstack"
	"logstore/internal/membudget"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

// maxSharedRange is the longest time range that is evaluated in shares. A longer one lies mostly in the bucket, and its
// parts go to their homes, whose caches have the chunks.
const maxSharedRange = int64(8 * time.Hour)

// shares has the streams that each member evaluates, by its address. The key of this process is "".
type shares map[string]*logql.Share

// sharesOf divides the streams of a run among the members that hold their unflushed lines, so that these members send
// results in place of lines. It returns nil if that does not pay, or if the query may not be sharded.
func (r *request) sharesOf(ctx context.Context, p engine.Request) shares {
	selectors, read := readBy(p)
	return r.sharesOfSelectors(ctx, selectors, read)
}

// sharesOfSelectors is sharesOf for what a run reads.
func (r *request) sharesOfSelectors(ctx context.Context, selectors [][]*labels.Matcher, read model.Interval) shares {
	s, divide := r.spread, r.q.deps.Peers.Shares
	if divide == nil || s == nil || !s.sharded || sharesSwitch.Off() {
		return nil
	}
	// In a query of several tenants, streams have a label that their holders do not know, and so other hashes.
	if length := read.End - read.Start; len(r.ids) > 1 || length < 0 || length > maxSharedRange {
		return nil
	}
	selections := make([]logql.Selection, len(selectors))
	for i, matchers := range selectors {
		selections[i] = logql.Selection{Matchers: matchers, Interval: read}
	}
	holders := s.holders()
	if len(holders) == 0 {
		return nil
	}
	ctx, end := membudget.Scope(ctx)
	defer end()
	// Ingesters get even shares, because the queries of all readers would otherwise go to the same ones.
	held := divide(ctx, selections, holders, s.large || len(s.ingesters) > 0)
	for _, member := range s.ingesters {
		if held[member] != nil {
			sharesOfIngesters.Taken(1)
		}
	}
	return held
}

// execParts runs a query for each shard of each share, and passes the results to a function, concurrently. The parts
// are numbered from 0 up to cut.parts().
func (r *request) execParts(
	ctx context.Context, p engine.Request, lim engine.Limits, cut division,
	take func(part int, res engine.Result) error,
) error {
	shards, holders := cut.shardsEach(), slices.Sorted(maps.Keys(cut.held))
	eg, ctx := errgroup.WithContext(ctx)
	for n := range cut.parts() {
		eg.Go(func() (err error) {
			growstack.Grow()
			part, timePart := p.Common(), cut.timePart
			if cut.listed != nil {
				part.Share = &cut.listed[n]
				timePart += uint64(n) // Each part gets another home.
			} else if shards > 1 {
				part.ShardIndex, part.ShardCount = uint64(n%shards), uint64(shards)
			}
			var res engine.Result
			if cut.held == nil {
				res, err = r.execShard(ctx, p.With(part), timePart, lim)
			} else {
				holder := holders[n/shards]
				part.Share = cut.held[holder]
				takeHolder := func() (string, error) { return r.spread.workers.TakeHolder(ctx, holder) }
				res, err = r.execOn(ctx, p.With(part), lim, takeHolder)
			}
			if err != nil {
				return err
			}
			return take(n, res)
		})
	}
	return eg.Wait()
}
