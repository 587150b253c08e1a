package engine

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"time"

	"logstore/internal/cpupool"
	"logstore/internal/mapped"
	"logstore/internal/membudget"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockcache"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/syntax"
)

// Limits bound one query; zero means no bound.
type Limits struct {
	// MaxSeries is the most series that a metric query returns.
	MaxSeries int
	// PartialSeries returns the first MaxSeries series, by their labels, with a warning, where there are more; without
	// it that is an error.
	PartialSeries bool
	// MaxBytesRead is the most bytes of decompressed blocks that a query reads.
	MaxBytesRead int64
	// MaxParallelism is the most goroutines that work on blocks; there are never more than cores.
	MaxParallelism int
	// MaxOpen is the most chunks that are fetched at a time. Zero means a few for each worker.
	MaxOpen int
	// Budget, if there is one, is shared by several runs: MaxBytesRead then bounds all of them together.
	Budget *Budget
	// Memory is the memory budget for series, samples and entries; nil has no bound.
	Memory *membudget.Account
}

// Engine evaluates queries over a Queryable. Its zero value is ready, and it is safe for concurrent use.
type Engine struct {
	// Columns caches what queries extract from lines; nil: nothing is cached.
	Columns *columns.Cache
	// Blocks caches decoded blocks for the next pages of log queries; nil: nothing is cached.
	Blocks *blockcache.Cache
	// Pool bounds the workers of all runs together; nil: only each run is bounded.
	Pool *cpupool.Pool
}

// query is one run.
type query struct {
	src     logql.Queryable
	columns *columns.Cache
	blocks  *blockcache.Cache
	// pins hold the cached skip indexes and columns that the run reads. Its result must not point into them.
	pins    *mapped.Pins
	common  Query
	lim     Limits
	acct    memTracker
	builds  blockplan.Builds
	workers int
	// cpu is the slot of the run's own goroutine, which releases it before it waits for workers. Once the context has
	// ended, whatever reports to it leaves its work incomplete, and run returns the error in place of the result.
	cpu *cpupool.Slot
	// openers is how many chunks may always be open, and fetches how many may be on their way while the run waits.
	openers int
	fetches int
	// warnings are those of the result.
	warnings []string
}

// maxOpeners bounds the chunks that one query opens at a time without waiting for them.
const maxOpeners = 32

// Run evaluates a request over src. It starts as many goroutines as lim allows and returns when all have ended; a cancelled
// context stops them within milliseconds. Errors for which IsBadQuery holds are the query's own fault.
func (e *Engine) Run(ctx context.Context, src logql.Queryable, req Request, lim Limits) (Result, error) {
	started := time.Now()
	defer e.Columns.Enter()()
	q := &query{src: src, columns: e.Columns, blocks: e.Blocks, common: req.Common(), lim: lim, workers: runtime.GOMAXPROCS(0)}
	q.pins = new(mapped.Pins)
	defer q.pins.Release()
	ctx = e.Pool.Enter(ctx)
	q.builds.Context, q.builds.Stop = context.WithCancel(e.Pool.Enter(context.Background()))
	if lim.MaxParallelism > 0 {
		q.workers = min(q.workers, lim.MaxParallelism)
	}
	q.openers = min(4*q.workers, maxOpeners)
	if lim.MaxOpen > 0 {
		q.openers = min(q.openers, lim.MaxOpen)
	}
	q.fetches = max(q.openers, lim.MaxOpen)
	if lim.Budget == nil {
		lim.Budget = &Budget{}
	}
	q.acct.lim = lim
	defer q.acct.giveBack()
	value, err := q.runWithRegexps(ctx, req)
	if err != nil && ctx.Err() != nil {
		err = ctx.Err() // any other error is a consequence of it
		q.builds.Stop()
	}
	if err != nil {
		return Result{Stats: q.acct.stats(started)}, err
	}
	return Result{Value: value, Stats: q.acct.stats(started), Warnings: q.warnings, Names: q.acct.names}, nil
}

// newWindow returns a window for the fetches of the run.
func (q *query) newWindow(ctx context.Context) *blockplan.Window {
	return blockplan.NewWindow(ctx, q.lim.Memory, q.openers, q.fetches)
}

// run evaluates a request by its kind, which must be the kind of its expression.
func (q *query) run(ctx context.Context, req Request) (_ Value, err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	q.cpu = cpupool.NewUnpausedSlot(ctx)
	defer func() {
		q.cpu.Release()
		err = cmp.Or(q.cpu.Err(), err)
	}()
	switch expr := q.common.Expr.(type) {
	case *syntax.LogQuery:
		switch req := req.(type) {
		case LogRequest:
			defer q.acct.countPart(expr)()
			return q.runLog(ctx, expr, &req)
		case CatalogueRequest:
			defer q.acct.countPart(expr)()
			return q.runCatalogue(ctx, expr, req.NumbersBy)
		case MetricRequest:
			if req.Instant {
				return nil, ErrInstantLog
			}
		}
	case syntax.SampleExpr:
		switch req := req.(type) {
		case MetricRequest:
			return q.runMetric(ctx, expr, &req)
		case ColumnCheckRequest:
			return q.runColumnCheck(ctx, expr, &req)
		}
	}
	return nil, fmt.Errorf("cannot evaluate %T for %T", q.common.Expr, req)
}
