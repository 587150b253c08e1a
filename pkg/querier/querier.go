package querier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/cpupool"
	"logstore/internal/membudget"
	"logstore/internal/trace"
	"logstore/pkg/cache"
	"logstore/pkg/cache/dataversion"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/objstore"
	"logstore/pkg/querier/fanout"
	"logstore/pkg/querier/schedule"
)

// Errors of a query. The HTTP API maps them to status codes.
var (
	// ErrLimit is wrapped by every error that names a limit which the request exceeds.
	ErrLimit = errors.New("limit exceeded")
	// ErrTimeout is returned when a query ran longer than query_timeout.
	ErrTimeout = errors.New("query timed out")
	// ErrQueued is returned when a query waited for its turn until its time was over.
	ErrQueued = errors.New("too many queries are running: the query timed out in the queue")
)

// Config holds the querier's settings; limits of tenants are in package limits.
type Config struct {
	// MultiTenantQueries allows "a|b" in X-Scope-OrgID.
	MultiTenantQueries bool
	// AlignStep rounds the end of metric range queries down to a multiple of the step, as the start always is, and not
	// up.
	AlignStep bool
	// MaxConcurrent bounds the long runs that compute at a time, and the workers of each run.
	MaxConcurrent int
	// MaxFetches bounds the chunks that one run fetches at a time; zero leaves it to the engine.
	MaxFetches int
	// Shards lets large queries be cut into shards of the streams, besides parts of time, where there are members to
	// run them.
	Shards bool
	// MaxRetries is how often a part of a query that failed is tried again.
	MaxRetries int
	// MaxWaiting bounds the queries of one tenant that wait for their turn; zero means no bound.
	MaxWaiting int
	// LogLongerThan logs queries that took longer; zero logs none and a negative value all.
	LogLongerThan time.Duration
	// KeepLookupsAfter is how old the end of an interval must be for what the index says of it to be kept; 0 keeps all.
	KeepLookupsAfter time.Duration
	// Columns configures the cache of the fields that queries parsed out of lines; zero keeps none.
	Columns columns.Config
	// LogRules logs all queries of rules: those whose source is RuleSource.
	LogRules bool
	// BeforeV13 are the periods whose schema has no structured metadata.
	BeforeV13 model.Intervals
	// OnBoltDB are the periods whose index lists the values of labels by whole days.
	OnBoltDB model.Intervals
}

// DefaultConfig holds Loki's defaults.
var DefaultConfig = Config{MaxConcurrent: 4, Shards: true, MaxRetries: 5, MaxWaiting: 2048}

// Validate reports the first impossible setting.
func (c Config) Validate() error {
	if c.MaxConcurrent < 1 {
		return fmt.Errorf("querier.max_concurrent must be at least 1, not %d", c.MaxConcurrent)
	}
	return c.Columns.Validate()
}

// Deps are the dependencies of a Querier.
type Deps struct {
	// Sources are queried in this order: those that hold the newest entries first.
	Sources []logql.Queryable
	// Stored has the chunks in the bucket. It is nil if queries read only memory.
	Stored logql.Queryable
	// Changes returns the write counters for an interval of each member that a query reads; nil means that no results
	// are cached. It fails if one of them does not answer.
	Changes func(ctx context.Context, tenant string, span model.Interval) ([]dataversion.State, error)
	// Surveys lets the reads of a request skip the members without its lines; nil means that all are asked.
	Surveys *fanout.DataVersions
	// Horizon returns the time in nanoseconds before which retention may have removed lines of the tenant; nil means
	// never. Results of earlier times are not cached, and none is if it returns math.MaxInt64.
	Horizon func(tenant string) int64
	// Generation returns a text that is another after each change of the tenant's delete requests; nil means there are
	// none.
	Generation func(tenant string) string
	// DeleteLevels is for the previews of delete requests.
	DeleteLevels DeleteLevels
	Caches       Caches
	Peers        Peers
	// PeerSizes returns the sizes of the chunks whose skip indexes other members have in memory. It may be nil.
	PeerSizes func(ctx context.Context, q SizeQuestion) ChunkSizes
	// Others returns what ServeRunning of each other member answers that is up; nil means that there never are any.
	Others     func(ctx context.Context, req []byte) [][]byte
	Limits     *limits.Overrides
	Logger     *slog.Logger
	Registerer prometheus.Registerer
	// Memory is what queries draw on that come without an account of their own: those of rules and of other members.
	// nil has no bound.
	Memory *membudget.Budget
	// Pool bounds the workers of all queries; nil has no bound.
	Pool *cpupool.Pool
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// Caches hold results; one that is nil keeps nothing.
type Caches struct {
	// Results is of range queries, Instant of parts of instant ones.
	Results, Instant cache.Cache
	// Stats, Volume, Series and Labels are of the requests of those names.
	Stats, Volume, Series, Labels cache.Cache
	// Index is of what the index says of the size of queries.
	Index cache.Cache
}

// Querier answers queries. It is safe for concurrent use.
type Querier struct {
	cfg      Config
	deps     Deps
	source   logql.Queryable
	engine   *engine.Engine
	metrics  *metrics
	now      func() time.Time
	queue    *schedule.Queue
	registry *activeQueries
	exports  exportRoom
	// costs is of chunks whose lines are read, and of those that are only counted.
	costs  [2]perChunk
	placer schedule.Placer
	// surveyed is set by surveyFirst.
	surveyed atomic.Bool
}

// New returns a querier over the sources.
func New(cfg Config, deps Deps) (*Querier, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	now := deps.Now
	if now == nil {
		now = time.Now
	}
	deps.Pool.LimitLong(cfg.MaxConcurrent)
	return &Querier{
		cfg:      cfg,
		deps:     deps,
		source:   labelpolicy.Restrict(fanout.Union(deps.Sources...)),
		engine:   &engine.Engine{Columns: columns.New(cfg.Columns, deps.Registerer), Blocks: newBlockCache(cfg.Columns), Pool: deps.Pool},
		metrics:  newMetrics(deps.Registerer),
		now:      now,
		queue:    schedule.NewQueue(cfg.MaxConcurrent, cfg.MaxWaiting, deps.Memory, deps.Registerer),
		registry: newActiveQueries(),
	}, nil
}

// Query evaluates a request for the tenant or tenants of the context.
func (q *Querier) Query(ctx context.Context, req engine.Request) (engine.Result, error) {
	return q.query(ctx, req, queryOptions{})
}

// Scan is Query for a user's query whose entries the caller bounds itself: max_entries_limit_per_query does not hold.
func (q *Querier) Scan(ctx context.Context, req engine.Request) (engine.Result, error) {
	return q.query(ctx, req, queryOptions{scan: true})
}

// queryOptions are the privileges of a query. The zero value has none.
type queryOptions struct {
	// scan lifts max_entries_limit_per_query.
	scan bool
	// rule marks the query of a rule. The source does not, since any client can name one.
	rule bool
	// allSeries lifts max_query_series. The limit of memory still bounds the result.
	allSeries bool
}

func (q *Querier) query(ctx context.Context, req engine.Request, opts queryOptions) (engine.Result, error) {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return engine.Result{}, err
	}
	ctx, _, leave := q.deps.Memory.Enter(ctx)
	defer leave()
	lim := q.limitsOf(ctx, ids, req.Common().LeastLength)
	if req, err = q.prepare(ctx, ids, lim, req, opts.scan); err != nil {
		return engine.Result{}, err
	}
	query := req.Common()
	ctx, cancel := timed(ctx, lim)
	defer cancel()
	start := q.now()
	run, inner, done := q.registry.add(ctx, ids, Running{
		Query: query.Text,
		Type:  kindOf(req),
		Start: time.Unix(0, query.Start).UTC(),
		End:   time.Unix(0, query.End).UTC(),
	}, start)
	defer done()
	var res engine.Result
	traced, span := trace.Start(inner, "query")
	var r *request
	begin := func(ctx context.Context) *request {
		r = q.newRequest(ctx, ids, lim, req, run, run.begin())
		r.rule = opts.rule
		if opts.allSeries {
			r.engine.MaxSeries = 0
		}
		return r
	}
	err = q.inTurn(traced, run, func(ctx context.Context) (err error) {
		res, err = begin(ctx).evaluate(req)
		return err
	})
	if refusal := err; exceededCostLimit(refusal) != "" && namesService(query.Expr) {
		err = q.inTurn(traced, run, func(ctx context.Context) (err error) {
			res, err = begin(ctx).evaluateOwnStreams(req, refusal)
			return err
		})
	}
	res.Warnings = append(res.Warnings, warningsOf(ctx)...)
	// Parts of a query warn of the same.
	slices.Sort(res.Warnings)
	res.Warnings = slices.Compact(res.Warnings)
	res.Stats.ExecTime = q.now().Sub(start)
	err = cmp.Or(explain(inner, err, lim), completeness.Refusal(ctx, res.Warnings...))
	if errors.Is(err, ErrTimeout) && r != nil {
		err = fmt.Errorf("%w%s", err, r.progress.advice())
	}
	traceQuery(span, req, &res, err)
	q.observe(ctx, req, res, err, res.Stats.ExecTime)
	return res, err
}

// newRequest begins an attempt at a prepared query.
func (q *Querier) newRequest(
	ctx context.Context, ids []string, lim *limits.Limits, req engine.Request, run *runningQuery, budget *engine.Budget,
) *request {
	selectors, read := readBy(req)
	r := &request{
		q:       q,
		ids:     ids,
		lim:     lim,
		query:   req.Common(),
		read:    read,
		src:     q.sourceOf(ids),
		engine:  q.engineLimits(ctx, lim),
		running: run,
	}
	r.engine.Budget = budget
	r.spread = r.newSpread()
	r.localRuns = r.boundLocalRuns()
	r.ctx = q.deps.Surveys.Begin(q.withMemory(ctx, ids, selectors, read), model.Interval{})
	return r
}

// prepare checks a request against the limits, and returns it as it is to be evaluated.
func (q *Querier) prepare(
	ctx context.Context, ids []string, lim *limits.Limits, req engine.Request, scan bool,
) (_ engine.Request, err error) {
	query := req.Common()
	if err := q.checkWording(ctx, query.Text, query.Expr, ids); err != nil {
		return nil, err
	}
	lines, isLog := req.(engine.LogRequest)
	if isLog && !scan {
		if err := checkEntries(lines.Limit, lim); err != nil {
			return nil, err
		}
	}
	if err := checkQuery(req, lim, q.now()); err != nil {
		return nil, err
	}
	if query.Expr, err = rewrite(query.Expr, ids, lim); err != nil {
		return nil, err
	}
	if step, instant := timingOf(req); !isLog && !instant && step > 0 {
		align(&query, step, q.cfg.AlignStep)
	}
	query.Levels = q.levelsOf(ids, asksForLevels(ctx, query.Expr, lines.Categorize))
	return req.With(query), nil
}

// rewrite returns the expression that is evaluated for a query of the tenants. Caches and other members see only this
// one. Delete requests, ingest rules and label policies do not pass here.
func rewrite(expr syntax.Expr, ids []string, lim *limits.Limits) (_ syntax.Expr, err error) {
	if lim.IgnoreEmptyRegexpFilters {
		if expr, err = syntax.IgnoreEmptyFilters(expr); err != nil {
			return nil, err
		}
	}
	if len(ids) > 1 {
		return keepTenant(expr)
	}
	return expr, nil
}

// timingOf returns the step of a request, or zero, and whether the request is evaluated at its end only.
func timingOf(req engine.Request) (step time.Duration, instant bool) {
	switch req := req.(type) {
	case engine.LogRequest:
		return req.Step, false
	case engine.MetricRequest:
		return req.Step, req.Instant
	case engine.ColumnCheckRequest:
		return req.Step, req.Instant
	}
	return 0, false
}

// WithTimeout runs fn, which answers something else than a query, under the query_timeout of the context's tenants.
// Past it the error is ErrTimeout, even if fn had part of an answer by then.
func (q *Querier) WithTimeout(ctx context.Context, fn func(context.Context) error) error {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return err
	}
	return within(ctx, q.strictest(ids), func(ctx context.Context) error {
		if err := fn(ctx); err != nil {
			return err
		}
		return ctx.Err()
	})
}

// within runs fn under query_timeout and says so where that is why it failed. A strict request also fails if fn has
// warned of missing lines.
func within(ctx context.Context, lim *limits.Limits, fn func(context.Context) error) error {
	ctx, cancel := timed(ctx, lim)
	defer cancel()
	err := explain(ctx, fn(ctx), lim)
	return cmp.Or(err, completeness.Refusal(ctx))
}

// timed bounds what is done for a request by query_timeout. Whatever it holds ends with the cancel that is returned.
func timed(ctx context.Context, lim *limits.Limits) (context.Context, context.CancelFunc) {
	if lim.QueryTimeout <= 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeoutCause(ctx, lim.QueryTimeout, ErrTimeout)
}

// explain returns the error for the reason why the context of a query ended.
func explain(ctx context.Context, err error, lim *limits.Limits) error {
	switch cause := context.Cause(ctx); {
	case err == nil, errors.Is(err, ErrQueued):
		return err
	case errors.Is(cause, ErrStopped):
		return ErrStopped
	case errors.Is(cause, ErrTimeout) && objstore.IsBusy(err):
		return fmt.Errorf("%w after %s (limit query_timeout): the object store is busy: %w", ErrTimeout, lim.QueryTimeout, err)
	case errors.Is(cause, ErrTimeout):
		return fmt.Errorf("%w after %s (limit query_timeout)", ErrTimeout, lim.QueryTimeout)
	}
	return err
}

// longStep is a step from which on the end of a query is not rounded up: its last point would lie as much as a day
// ahead.
const longStep = 24 * time.Hour

// align puts a metric range query on multiples of the step, counted from 1970, so that a moving window shows the same
// points again: the start is rounded down, the end up, or down, too.
func align(query *engine.Query, step time.Duration, endDown bool) {
	query.Start -= mod(query.Start, int64(step))
	if rest := mod(query.End, int64(step)); rest > 0 {
		query.End -= rest
		if !endDown && step < longStep {
			query.End += int64(step)
		}
	}
}

// mod returns the rest of model.FloorDiv.
func mod(a, b int64) int64 { return a - model.FloorDiv(a, b)*b }

func (q *Querier) engineLimits(ctx context.Context, lim *limits.Limits) engine.Limits {
	return engine.Limits{
		Memory:         membudget.Of(ctx),
		MaxSeries:      lim.MaxQuerySeries,
		PartialSeries:  SourceOf(ctx) == drilldownSource,
		MaxBytesRead:   int64(smaller(lim.MaxQuerierBytesRead, lim.MaxQueryBytesRead)),
		MaxOpen:        q.cfg.MaxFetches,
		MaxParallelism: smaller(q.cfg.MaxConcurrent, lim.MaxQueryParallelism),
	}
}

func (q *Querier) tenantIDs(ctx context.Context) ([]string, error) {
	ids, err := tenant.IDs(ctx)
	if err != nil {
		return nil, err
	}
	if len(ids) > 1 && !q.cfg.MultiTenantQueries {
		return nil, tenant.ErrTooManyOrgIDs
	}
	return ids, nil
}

// sourceOf returns all that a request of the tenants may read.
func (q *Querier) sourceOf(ids []string) logql.Queryable {
	source := q.source
	if oldest := oldestVisible(q.strictest(ids), q.now()); oldest != minInt {
		source = lookback{source: source, oldest: oldest}
	}
	if len(ids) == 1 {
		return source
	}
	return fanout.Tenants(source, ids)
}
