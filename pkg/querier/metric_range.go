package querier

import (
	"context"
	"strconv"
	"time"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// splitsPerRun bounds one run of a metric query in splits: a longer query gives others their turn in between.
const splitsPerRun = 24

// wholeQueries is the length of the splits where the configuration has none; it only says what is kept together in the
// cache.
const wholeQueries = int64(24 * 3600e9)

// metricRange evaluates a metric query over a range: cached extents are taken from the cache, and each gap between them
// is one run.
func (r *request) metricRange(p engine.MetricRequest, expr syntax.SampleExpr) (engine.Result, error) {
	g, ok := stepRangeOf(&p)
	before, ahead, reads := reach(expr)
	if !ok || !reads {
		return r.execLocal(r.ctx, p, r.engine)
	}
	interval := stepInterval(splitLength(int64(r.lim.SplitQueriesByInterval)), g.step)
	splits := g.split(interval)
	r.stats.Splits = int64(len(splits))
	last := splits[len(splits)-1]
	// The steps are multiples of their length (align), so that two queries with the same one have the same instants.
	k := r.openResultsCache(r.q.deps.Caches.Results, model.Interval{
		Start: splits[0].number*interval - int64(before), End: (last.number+1)*interval + int64(ahead) + 1,
	}, r.lim.MaxCacheFreshnessPerQuery, "metric", expr.String(), number(g.step), number(interval))
	if k != nil {
		k.before, k.ahead, k.step = int64(before), int64(ahead), g.step
	}
	m := &rangeRun{request: r, p: p, grid: g, cache: k, interval: interval, splits: splits, window: int64(before + ahead)}
	return m.result()
}

func splitLength(configured int64) int64 {
	if configured <= 0 {
		return wholeQueries
	}
	return configured
}

func number(n int64) string { return strconv.FormatInt(n, 10) }

// stepRangeOf returns the steps of a query. ok is false if two may be in one of the milliseconds that results have, or if
// there is but one.
func stepRangeOf(p *engine.MetricRequest) (stepRange, bool) {
	const ms = 1e6
	step := int64(p.Step)
	if step <= 0 || p.End <= p.Start || step%ms != 0 {
		return stepRange{}, false
	}
	return stepRange{start: p.Start, step: step, n: int((p.End-p.Start)/step) + 1}, true
}

// rangeRun is a metric range query under way.
type rangeRun struct {
	*request
	p        engine.MetricRequest
	grid     stepRange
	cache    *resultsCache
	interval int64
	splits   []stepSplit
	// window is how much data one step looks at, in nanoseconds.
	window int64

	known [][]extent // of each split
	parts []matrixPart
}

// gap is a run of steps [from, to) that the cache does not have.
type gap struct{ from, to int }

func (m *rangeRun) result() (engine.Result, error) {
	numbers := make([]int64, len(m.splits))
	for i, s := range m.splits {
		numbers[i] = s.number
	}
	m.known = m.cache.load(m.ctx, numbers)
	gaps := m.takeKnown()
	w := m.weighGaps(gaps)
	parts := m.partsOf(w)
	timeParts := parts
	if expr, _ := m.p.Expr.(syntax.SampleExpr); shardable(expr) {
		timeParts = m.spread.timeParts(parts, w.streams)
	}
	runs, steps := m.cut(gaps, parts, timeParts)
	shards := m.spread.shards(parts, len(runs), w.streams)
	if len(gaps) > 0 {
		m.cache.prepare(m.ctx, m.grid.at(gaps[0].from), m.grid.at(gaps[len(gaps)-1].to-1))
	}
	read := m.stats.BytesProcessed
	runner := &gapRunner{
		request: m.request,
		cache:   m.cache,
		step:    m.p.Step,
		window:  time.Duration(m.window),
		keep:    m.keep,
	}
	runner.exec = func(ctx context.Context, run gap, checkpoint *engine.Checkpoint) (engine.Matrix, []string, error) {
		p := m.p
		p.Start, p.End, p.Checkpoint = m.grid.at(run.from), m.grid.at(run.to-1), checkpoint
		cut := division{shards: shards}
		if parts > 1 {
			cut.timePart = uint64(model.FloorDiv(p.Start, int64(steps)*m.grid.step))
		}
		res, err := m.execSharded(ctx, p, cut)
		return seriesOf(res.Value), res.Warnings, err
	}
	finished, err := runner.run(m.ctx, runs)
	if err != nil {
		return engine.Result{}, err
	}
	w.learn(m.stats.BytesProcessed - read)
	var warnings []string
	for _, run := range finished {
		warnings = append(warnings, run.warnings...)
		if err := m.engine.Hold(matrixBytes(run.series)); err != nil {
			return engine.Result{}, err
		}
		m.parts = append(m.parts, matrixPart{first: m.grid.at(run.from), last: m.grid.at(run.to - 1), series: run.series})
	}
	var joined engine.Matrix
	if err := m.q.compute(m.ctx, func(cpu *cpupool.Slot) { joined = joinMatrix(cpu, m.parts) }); err != nil {
		return engine.Result{}, err
	}
	if limit := m.engine.MaxSeries; limit > 0 && len(joined) > limit {
		if !m.engine.PartialSeries {
			return engine.Result{}, engine.SeriesError(limit)
		}
		joined, warnings = joined[:limit], append(warnings, engine.SeriesWarning(limit))
	}
	return engine.Result{Value: joined, Warnings: warnings}, nil
}

// takeKnown takes the cached extents and returns the gaps, in ascending order, those of neighbouring splits joined.
func (m *rangeRun) takeKnown() []gap {
	var gaps []gap
	missing := func(from, to int) {
		switch n := len(gaps); {
		case from >= to:
		case n > 0 && gaps[n-1].to == from:
			gaps[n-1].to = to
		default:
			gaps = append(gaps, gap{from, to})
		}
	}
	for i, s := range m.splits {
		at := s.from
		for _, e := range m.known[i] {
			from, to := max(at, m.grid.index(e.first)), min(s.to, m.grid.index(e.last)+1)
			if from >= to {
				continue
			}
			missing(at, from)
			first, last := m.grid.at(from), m.grid.at(to-1)
			m.parts = append(m.parts, matrixPart{first: first, last: last, series: cutMatrix(e.series, first, last)})
			at = to
		}
		missing(at, s.to)
	}
	return gaps
}

// index returns the number of a step, which may lie outside of the grid.
func (g stepRange) index(at int64) int { return int(model.FloorDiv(at-g.start, g.step)) }

// weighGaps estimates how much the gaps have to read; nothing is asked if it does not matter.
func (m *rangeRun) weighGaps(gaps []gap) cost {
	if m.spread == nil || len(gaps) == 0 {
		return cost{}
	}
	expr, _ := m.p.Expr.(syntax.SampleExpr) // it is one
	return m.estimateMetricCost(m.ctx, expr, m.grid.at(gaps[0].from), m.grid.at(gaps[len(gaps)-1].to-1))
}

// cut cuts the gaps of a query of some parts into about timeParts runs, of so many steps at most. Each run reads the
// window before its first step once more, so a run is much longer than a window.
func (m *rangeRun) cut(gaps []gap, parts, timeParts int) (runs []gap, steps int) {
	if m.spread != nil && m.spread.unneeded {
		return gaps, m.grid.n // The query is short, and each further run would wait for the bucket again.
	}
	if parts <= 1 {
		steps = max(1, int(max(splitsPerRun*m.interval, 8*m.window)/m.grid.step))
		return cutGaps(gaps, steps), steps
	}
	least := max(1, int(max(m.interval, 4*m.window)/m.grid.step))
	return cutAligned(gaps, timeParts, least, model.FloorDiv(m.grid.start, m.grid.step))
}

// cutAligned cuts gaps into about so many ranges. Their length is least times a power of two, and they are cut at the
// multiples of that length, counted from 1970, where step 0 has the number origin. So a query that has moved a little
// has the same ranges, which run on the same members.
func cutAligned(gaps []gap, parts, least int, origin int64) (runs []gap, length int) {
	total := 0
	for _, g := range gaps {
		total += g.to - g.from
	}
	length = least
	for 2*length*parts <= total {
		length *= 2
	}
	if parts <= 1 {
		return gaps, length
	}
	for _, g := range gaps {
		for g.from < g.to {
			to := min(g.to, g.from+length-int(mod(origin+int64(g.from), int64(length))))
			runs, g.from = append(runs, gap{g.from, to}), to
		}
	}
	return runs, length
}

// cutGaps cuts gaps into ranges of length steps. The last range of a gap may be up to half as long again.
func cutGaps(gaps []gap, length int) []gap {
	var out []gap
	for _, g := range gaps {
		for g.to-g.from > length+length/2 {
			out = append(out, gap{g.from, g.from + length})
			g.from += length
		}
		out = append(out, g)
	}
	return out
}

// keep puts what was run into the cache, joined with what was there.
func (m *rangeRun) keep(ctx context.Context, runs []finishedRun) (kept bool) {
	m.cache.prepare(ctx, m.grid.at(runs[0].from), m.grid.at(runs[len(runs)-1].to-1))
	for i, s := range m.splits {
		list := m.known[i]
		grown := false
		for _, run := range runs {
			from, to := max(run.from, s.from), min(run.to, s.to)
			if from >= to {
				continue
			}
			first, last, ok := m.cache.clip(m.grid.at(from), m.grid.at(to-1))
			if !ok {
				continue
			}
			// An extent without a version would invalidate the cached extents that it is joined with.
			if e := m.cache.newExtent(first, last, cutMatrix(run.series, first, last)); e.hasVersion() {
				list, grown = append(list, e), true
			}
		}
		if grown {
			m.cache.store(s.number, m.cache.joinExtents(list))
			kept = true
		}
	}
	return kept
}
