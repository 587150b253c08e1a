package querier

import (
	"slices"

	"logstore/internal/cpupool"
	"logstore/internal/membudget"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier/fanout"
)

const hour = int64(3600e9)

const (
	// maxBlindBatch bounds the splits of one run of a log query that has met no chunk yet.
	maxBlindBatch = 64
	// maxBatchChunks is about how many chunks a run meets at most, as far as the one before tells: it has all of their
	// names in memory. Those that the next split has anyway do not count: to go over the same chunks of slow streams in
	// each split takes as many times as long.
	maxBatchChunks = 20_000
	// maxSearchChunks replaces it after a run that has found nothing, as far as the memory budget has room.
	maxSearchChunks = 200_000
	// slowStreamSplits is how many runs like the last one the chunks of slow streams are expected to last.
	slowStreamSplits = 8
	// maxDaysOpened bounds the days whose index a log query opens ahead of its runs.
	maxDaysOpened = 32
)

// logs evaluates a log query split by split in the order of its direction, until the limit is reached: at first one
// split, then as many as the lines so far suggest (nextBatch). Splits that are empty according to the cache are
// skipped. A query that thins out its lines is not split, since each line that it leaves depends on the one before.
func (r *request) logs(p engine.LogRequest) (engine.Result, error) {
	query, ok := p.Expr.(*syntax.LogQuery)
	// Neither the results cache nor other members know Thinning.
	inOnePiece := p.Unsplit || p.Interval > 0 || p.Thinning != nil
	if !ok || p.End <= p.Start || inOnePiece {
		return r.execLocal(r.ctx, p, r.engine)
	}
	span := model.Interval{Start: p.Start, End: p.End}
	interval := logInterval(splitLength(int64(r.lim.SplitQueriesByInterval)), span)
	splits := splitInterval(span, interval, p.Direction)
	r.stats.Splits = int64(len(splits))
	l := &logRun{request: r, p: p, splits: splits, left: p.Limit}
	first, last := splits[0], splits[len(splits)-1]
	l.cache = r.openResultsCache(r.q.deps.Caches.Results, model.Interval{
		Start: min(first.number, last.number) * interval, End: (max(first.number, last.number) + 1) * interval,
	}, r.lim.MaxCacheFreshnessPerQuery, "log", query.String(), number(interval))
	return l.result()
}

// logRun is a log query under way.
type logRun struct {
	*request
	p      engine.LogRequest
	cache  *resultsCache
	splits []timeSplit
	// left is how many entries are still wanted; zero means all.
	left  int
	parts []engine.Streams
	// opened is the time whose index openDays has opened last.
	opened model.Interval
}

func (l *logRun) result() (engine.Result, error) {
	var warnings []string
	for size := 1; len(l.splits) > 0; {
		batch, left, before := l.splits[:min(size, len(l.splits))], l.left, l.stats
		parts := len(l.parts)
		l.splits = l.splits[len(batch):]
		done, warned, err := l.batch(batch)
		if err != nil {
			return engine.Result{}, err
		}
		warnings = append(warnings, warned...)
		if done {
			break
		}
		last := batchOutcome{
			splits:   len(batch),
			chunks:   l.stats.ChunksOpened - before.ChunksOpened,
			reaching: l.stats.ChunksReaching - before.ChunksReaching,
			found:    len(l.parts) > parts,
			lines:    left - l.left,
			left:     l.left,
			room:     min(membudget.Of(l.ctx).Limit()/(2*runBytesPerChunk), maxSearchChunks),
		}
		if size = last.nextBatch(); last.chunks == 0 && size == maxBlindBatch && l.stats.Subqueries > before.Subqueries {
			l.openDays()
		}
	}
	var streams engine.Streams
	if err := l.q.compute(l.ctx, func(cpu *cpupool.Slot) { streams = joinLogs(cpu, l.parts) }); err != nil {
		return engine.Result{}, err
	}
	return engine.Result{Value: streams, Warnings: warnings}, nil
}

// batchOutcome is what the run of some splits has met.
type batchOutcome struct {
	splits int
	// chunks were met, and reaching of them continue in the splits that follow.
	chunks   int64
	reaching int64
	found    bool
	// lines were found, and left are still wanted. Both are zero without a limit.
	lines int
	left  int
	// room is the number of chunks that a run may meet if nothing was found; at least maxBatchChunks count.
	room int64
}

// nextBatch returns the number of splits of the next run. Each run waits several times for the bucket, so the next one
// should be the last: it gets twice the splits that the missing lines need at the rate so far, as far as the names of
// their chunks fit into memory. A run that is too long stops at the limit.
func (o batchOutcome) nextBatch() int {
	factor := 32
	if o.found && 2*o.reaching <= o.chunks {
		factor = 2
		if o.lines > 0 {
			factor = min(max(2*o.left/o.lines, 2), 32)
		}
	}
	if o.chunks == 0 {
		return min(min(factor, 8)*o.splits, maxBlindBatch)
	}

	fitting := func(room, chunks int64) int64 { return room * int64(o.splits) / max(chunks, 1) }
	next := min(int64(factor*o.splits), fitting(maxBatchChunks, o.chunks-o.reaching))
	if !o.found {
		next = max(next, fitting(max(o.room, maxBatchChunks), max(o.chunks-o.reaching, o.chunks/slowStreamSplits)))
	}
	return int(max(1, next))
}

// openDays opens the index of the next days together, for a query that meets no chunk. Its runs stay short, because
// nothing tells how many chunks there will be. A lookup of label names reads the same files, and holds no chunks.
func (l *logRun) openDays() {
	stored := l.q.deps.Peers.Stored
	if stored == nil || len(l.splits) <= maxBlindBatch {
		return
	}
	next, last := l.splits[0], l.splits[len(l.splits)-1]
	if next.from < l.opened.End && next.to > l.opened.Start {
		return
	}
	l.opened = model.Interval{
		Start: max(min(next.from, last.from), next.to-maxDaysOpened*day),
		End:   min(max(next.to, last.to), next.from+maxDaysOpened*day),
	}
	if len(l.ids) > 1 {
		stored = fanout.Tenants(stored, l.ids)
	}
	// The runs report errors and warnings.
	ctx := logql.WithFetchStats(l.ctx, &logql.FetchStats{})
	_, _ = stored.LabelNames(ctx, logql.Selection{Interval: l.opened})
}

// batch reads some splits, which lie one behind the other, and reports whether nothing more is wanted.
func (l *logRun) batch(splits []timeSplit) (done bool, warnings []string, err error) {
	numbers := make([]int64, len(splits))
	for i, s := range splits {
		numbers[i] = s.number
	}
	known := l.cache.load(l.ctx, numbers)
	for i := 0; i < len(splits); {
		if covered(known[i], splits[i]) {
			i++
			continue
		}
		j := i + 1
		for j < len(splits) && !covered(known[j], splits[j]) {
			j++
		}
		res, err := l.stretch(splits[i:j])
		if err != nil {
			return false, nil, err
		}
		warnings = append(warnings, res.Warnings...)
		streams, _ := res.Value.(engine.Streams)
		n, bytes := countEntries(streams)
		if err := l.engine.Hold(bytes); err != nil {
			return false, nil, err
		}
		if n > 0 {
			l.parts = append(l.parts, streams)
		}
		if l.p.Limit > 0 {
			if l.left -= n; l.left <= 0 {
				return true, warnings, nil
			}
		}
		if len(res.Warnings) == 0 {
			l.keepEmpty(splits[i:j], known[i:j], streams)
		}
		i = j
	}
	return false, warnings, nil
}

// covered reports whether a split has no line for certain.
func covered(empty []extent, s timeSplit) bool {
	return slices.ContainsFunc(empty, func(e extent) bool { return e.first <= s.from && s.to-1 <= e.last })
}

// stretch runs the query over splits that lie one behind the other.
func (l *logRun) stretch(splits []timeSplit) (engine.Result, error) {
	p := l.p
	first, last := splits[0], splits[len(splits)-1]
	p.Start, p.End = min(first.from, last.from), max(first.to, last.to)
	timePart := uint64(min(first.number, last.number)) // the same time is read by the same member
	p.Limit = l.left
	l.cache.prepare(l.ctx, p.Start, p.End-1)
	return l.execShardedLogs(l.ctx, p, timePart)
}

// keepEmpty caches which of the splits have no line at all, after they were read to their end.
func (l *logRun) keepEmpty(splits []timeSplit, known [][]extent, streams engine.Streams) {
	if l.cache == nil || l.incomplete {
		return
	}
	head, tail := splits[0], splits[len(splits)-1]
	l.cache.prepare(l.ctx, min(head.from, tail.from), max(head.to, tail.to)-1)
	for i, s := range splits {
		first, last, ok := l.cache.clip(s.from, s.to-1)
		if !ok || hasEntry(streams, s) {
			continue
		}
		list := slices.DeleteFunc(known[i], func(e extent) bool { return e.last >= first && e.first <= last })
		list = append(list, l.cache.newExtent(first, last, nil))
		l.cache.store(s.number, l.cache.joinExtents(list))
	}
}

func hasEntry(streams engine.Streams, s timeSplit) bool {
	for i := range streams {
		for j := range streams[i].Entries {
			if ts := streams[i].Entries[j].Timestamp; ts >= s.from && ts < s.to {
				return true
			}
		}
	}
	return false
}
