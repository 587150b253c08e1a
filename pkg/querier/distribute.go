package querier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"math"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/mapped"
	"logstore/internal/rendezvous"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier/fanout"
)

// Peers are the other members, which run parts of large queries. Any of them can run any part, as each queries all
// members for their recent logs and the bucket for the rest.
type Peers struct {
	// Self is the name of this process among them.
	Self string
	// List returns the healthy ones; nil means that there never are any.
	List func() []string
	// Excused reports whether this process leaves all parts to those of List; nil means that it never does.
	Excused func() bool
	// Ingesters returns the healthy ones that hold lines; nil means that all of them are in List.
	Ingesters func() []string
	// Writers returns the number of members that take pushes; nil means that all do.
	Writers func() int
	// Call runs a part on a member, by Serve of its querier.
	Call func(ctx context.Context, member string, req []byte) ([]byte, error)
	// Shares is fanout.Members.Shares; nil means that no query is evaluated in shares.
	Shares func(ctx context.Context, selections []logql.Selection, runners []string, spread bool) map[string]*logql.Share
	// Recent and Stored are used to estimate how much there is to read: the memory of one member, and the bucket's
	// index.
	Recent, Stored logql.Queryable
	// WriterSize takes the place of a nil Recent, on a member without lines. It returns the streams of a selection that
	// one other member holds for the tenant of the context, and all their bytes.
	WriterSize func(ctx context.Context, sel logql.Selection) (streams int, bytes int64, err error)
	// SkipIndexes returns the skip indexes of chunks of Stored with some parts, nil for a chunk that has none. Without
	// it the sizes of chunks are guessed.
	SkipIndexes func(ctx context.Context, pins *mapped.Pins, refs []model.ChunkRef, want skipindex.Parts) []*skipindex.ChunkIndex
	// Asked names the members that a run here queries for their recent logs; nil means that there are no others.
	Asked func() string
	// Copies is how many members have each recent entry.
	Copies int
	// TSDB reports whether the index at a timestamp is of that kind, to which tsdb_max_query_parallelism applies.
	TSDB func(at int64) bool
}

// newSpread returns the members for the query's parts, or nil if all run here.
func (r *request) newSpread() *spread {
	if r.q.deps.Peers.List == nil {
		return nil
	}
	peers, lim := &r.q.deps.Peers, r.lim
	members := peers.List()
	if len(members) == 0 || peers.Excused == nil || !peers.Excused() {
		members = append(members, peers.Self)
	}
	parallel := lim.MaxQueryParallelism
	if peers.TSDB != nil && peers.TSDB(r.query.End) {
		parallel = lim.TSDBMaxQueryParallelism
	}
	capacity := int(math.Ceil(lim.MaxQueryCapacity * float64(len(members))))
	confined := smaller(lim.MaxQueriersPerTenant, capacity)
	most := smaller(parallel, confined)
	var ingesters []string
	if peers.Ingesters != nil && confined <= 0 {
		all := peers.Ingesters()
		if parallel <= 0 || len(all) < parallel {
			ingesters = slices.DeleteFunc(all, func(m string) bool { return slices.Contains(members, m) })
		}
	}
	if slices.Contains(members, peers.Self) && (most == 1 || len(members)+len(ingesters) == 1) {
		return nil
	}
	if most > 0 && most < len(members) { // Shuffle sharding: a tenant always gets the same members.
		rendezvous.Sort(strings.Join(r.ids, "|"), members, func(m string) string { return m })
		members = members[:most]
	}
	sharded := r.q.cfg.Shards
	if back := lim.MinShardingLookback; back > 0 && r.query.End > r.q.now().Add(-back).UnixNano() {
		sharded = false
	}
	return &spread{
		workers:   r.q.placer.Workers(peers.Self, members),
		self:      peers.Self,
		members:   members,
		ingesters: ingesters,
		sharded:   sharded,
	}
}

// slotOf returns the slot of a part. A shard of a query that is cut by stream has the same slot in all queries of the
// tenant. Other parts take consecutive slots by their time, from one that depends on the selector: most queries have
// one part.
func (r *request) slotOf(p *engine.Query, timePart uint64) uint64 {
	slot := xxhash.Sum64String(strings.Join(r.ids, "|")) + p.ShardIndex
	if p.ShardCount > 0 && p.ShardCount%uint64(r.spread.workers.Slots()) == 0 {
		return slot
	}
	return slot + selectorHash(p.Expr) + timePart*max(1, p.ShardCount)
}

// selectorHash is that of the first selector in a query.
func selectorHash(expr syntax.Expr) uint64 {
	h, found := fnv.New64a(), false
	syntax.Walk(expr, func(e syntax.Expr) {
		if q, ok := e.(*syntax.LogQuery); ok && !found {
			found = true
			for _, m := range q.Matchers {
				_, _ = h.Write([]byte(m.String())) // never fails
			}
		}
	})
	return h.Sum64()
}

// execShard runs a part of the query, such as a shard, on a free worker. A part that fails elsewhere is run again on another member, and
// at last here; parts change nothing, so that it does not matter how far it came.
func (r *request) execShard(
	ctx context.Context, p engine.Request, timePart uint64, lim engine.Limits,
) (engine.Result, error) {
	if r.spread == nil || r.spread.unneeded {
		return r.execLocal(ctx, p, lim)
	}
	query := p.Common()
	take := func() (string, error) { return r.spread.workers.Take(ctx, r.slotOf(&query, timePart), query.Start) }
	return r.execOn(ctx, p, lim, take)
}

// execOn runs a part on the worker that take returns, and on the next one if that worker fails.
func (r *request) execOn(
	ctx context.Context, p engine.Request, lim engine.Limits, take func() (string, error),
) (engine.Result, error) {
	return onWorker(ctx, r, take,
		func() (engine.Result, error) { return r.execLocal(ctx, p, lim) },
		func(member string) (engine.Result, error) { return r.execRemote(ctx, member, p, lim) })
}

// onWorker is execOn for any kind of part, which local runs in this process and remote on another member.
func onWorker[T any](
	ctx context.Context, r *request, take func() (string, error), local func() (T, error), remote func(string) (T, error),
) (none T, _ error) {
	for {
		if err := ctx.Err(); err != nil {
			return none, err
		}
		member, err := take()
		if err != nil {
			return none, err
		}
		if member == r.spread.self {
			res, err := local()
			r.spread.workers.Give(member)
			return res, err
		}
		res, err := remote(member)
		// An ingester may have much less memory for queries than a reader.
		mayFitHere := errors.Is(err, engine.ErrMaxMemory) && slices.Contains(r.spread.ingesters, member)
		if err == nil || ctx.Err() != nil || (engine.IsBadQuery(err) && !mayFitHere) {
			r.spread.workers.Give(member)
			return res, err
		}
		r.spread.workers.Drop(member)
		if errors.Is(err, errRefused) {
			r.q.metrics.subqueries.WithLabelValues("refused").Inc()
			continue
		}
		r.q.metrics.subqueries.WithLabelValues("failed").Inc()
		r.q.deps.Logger.LogAttrs(ctx, slog.LevelWarn, "peer failed a part of a query, retrying on another", slog.String("member", member), slog.Any("err", err))
	}
}

// errAnswer is wrapped by the error for an answer that cannot be read.
var errAnswer = errors.New("cannot read the response to a subquery")

// errRefused is returned for a member of another release, or one that has other delete requests, or queries other
// members, than this one: delete requests reach all members within seconds. Its part would be inconsistent with the
// rest, and with the cache key.
var errRefused = errors.New("cannot run the subquery on a peer: the member has a different view of the delete " +
	"requests or the cluster")

// execRemote runs a part on another member.
func (r *request) execRemote(ctx context.Context, member string, p engine.Request, lim engine.Limits) (engine.Result, error) {
	a, err := r.call(ctx, member, &subquery{query: p, limits: lim})
	if err != nil {
		return engine.Result{}, err
	}
	metric, _ := p.(engine.MetricRequest)
	if _, flat := a.result.Value.(*engine.Groups); flat && (!metric.Groups || !metric.Instant) {
		return engine.Result{}, fmt.Errorf("%w: it has flat groups, which were not requested", errAnswer)
	}
	if metric.Counts && !seriesOf(a.result.Value).HasCounts() {
		return engine.Result{}, fmt.Errorf("%w: a partial result for an average has sums but no counts", errAnswer)
	}
	return a.result, nil
}

// call completes a subquery with the facts of the request, has a member run it, and counts its statistics.
func (r *request) call(ctx context.Context, member string, sub *subquery) (*answer, error) {
	if lim := &sub.limits; lim.MaxBytesRead > 0 {
		lim.MaxBytesRead = max(1, lim.MaxBytesRead-r.engine.Budget.BytesRead())
	}
	_, read := sub.reads()
	sub.cacheKey, sub.surveys = r.q.partKey(r.ids, sub.query), fanout.Delegate(ctx, r.ids, read)
	sub.policy, sub.rule = labelpolicy.From(ctx), r.rule
	answer, err := r.q.deps.Peers.Call(ctx, member, appendSubquery(nil, sub))
	if err != nil {
		return nil, err
	}
	a, err := decodeAnswer(answer)
	if err != nil {
		return nil, err
	}
	r.q.metrics.subqueries.WithLabelValues("remote").Inc()
	r.mu.Lock()
	r.stats.Add(a.result.Stats)
	r.incomplete = r.incomplete || a.incomplete
	r.mu.Unlock()
	counted := a.result.Stats.BytesProcessed - a.result.Stats.BytesCountedBefore
	if errors.Is(a.failed, engine.ErrMaxBytesRead) { // The peer's error names only what was left of the limit.
		return nil, cmp.Or(r.engine.Budget.Read(counted, r.engine), a.failed)
	}
	if a.failed != nil {
		return nil, a.failed
	}
	return a, r.engine.Budget.Read(counted, r.engine)
}

// Serve runs a part of a query of another member, for the tenant or tenants of the context, when it is its turn here.
func (q *Querier) Serve(ctx context.Context, req []byte) ([]byte, error) {
	sub, err := decodeSubquery(req)
	if errors.Is(err, errRefused) {
		return []byte(refusal), nil
	}
	if err != nil {
		return nil, err
	}
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return nil, err
	}
	var query engine.Query
	if sub.volume == nil {
		query = sub.query.Common()
		query.Levels = q.levelsOf(ids, query.Levels.Asked)
		sub.query = sub.query.With(query)
	}
	if sub.cacheKey != q.partKey(ids, sub.query) {
		return []byte(refusal), nil
	}
	ctx, _, leave := q.deps.Memory.Enter(labelpolicy.Inject(ctx, sub.policy))
	defer leave()
	lines, _ := sub.query.(engine.LogRequest)
	if lines.ExportID != 0 {
		ctx = q.deps.Pool.EnterPart(ctx, lines.ExportID)
	}
	ctx, addTraffic := countTraffic(ctx)
	selectors, read := sub.reads()
	if ctx, err = q.deps.Surveys.Adopt(q.withMemory(ctx, ids, selectors, read), sub.surveys); err != nil {
		return nil, err
	}
	r := &request{
		q:       q,
		ctx:     ctx,
		ids:     ids,
		lim:     q.strictest(ids),
		query:   query,
		read:    read,
		src:     q.sourceOf(ids),
		rule:    sub.rule,
		noCache: true,
	}
	r.engine = q.engineLimits(ctx, r.lim)
	r.engine.MaxSeries, r.engine.PartialSeries = sub.limits.MaxSeries, sub.limits.PartialSeries
	r.engine.MaxBytesRead, r.engine.Budget = sub.limits.MaxBytesRead, &engine.Budget{}
	var a answer
	if sub.volume != nil {
		a, err = r.serveTally(*sub.volume, sub.volumeShare)
	} else {
		a.result, err = r.execLocal(ctx, sub.query, r.engine)
	}
	q.metrics.subqueries.WithLabelValues("served").Inc()
	a.result.Stats = r.stats
	a.result.Stats.BytesCountedBefore = max(0, r.stats.BytesProcessed-r.engine.Budget.BytesRead())
	addTraffic(&a.result.Stats)
	if err != nil && !engine.IsBadQuery(err) {
		return nil, err
	}
	a.incomplete, a.failed = r.incomplete || q.deps.Changes == nil || fanout.LacksDelegated(ctx), err
	return appendAnswer(nil, &a), nil
}
