package querier

import (
	"slices"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const hour = int64(3600e9)

const (
	// maxBlindBatch bounds the splits of one run of a log query that has met no chunk yet.
	maxBlindBatch = 64
	// maxBatchChunks is about how many chunks a run meets at most, as far as the one before tells: it has all of their
	// names in memory. Those that the next split has anyway do not count: to go over the same chunks of slow streams in
	// each split takes as many times as long.
	maxBatchChunks = 20_000
)

// logs evaluates a log query split by split in the order of its direction, until the limit is reached: at first one
// split, then two, four, and so on, and far more while nothing is found. Splits that are empty according to the cache
// are skipped. A query that thins out its lines is not split, since each line that it leaves depends on the one before.
func (r *request) logs() (engine.Result, error) {
	query, ok := r.p.Expr.(*syntax.LogQuery)
	if !ok || r.p.End <= r.p.Start || r.p.Interval > 0 || r.p.Unsplit {
		return r.execLocal(r.ctx, r.p, r.engine)
	}
	span := model.Interval{Start: r.p.Start, End: r.p.End}
	interval := logInterval(splitLength(int64(r.lim.SplitQueriesByInterval)), span)
	splits := splitInterval(span, interval, r.p.Direction)
	r.stats.Splits = int64(len(splits))
	l := &logRun{request: r, splits: splits, left: r.p.Limit}
	first, last := splits[0], splits[len(splits)-1]
	l.cache = r.openResultsCache(r.q.deps.Caches.Results, model.Interval{
		Start: min(first.number, last.number) * interval, End: (max(first.number, last.number) + 1) * interval,
	}, r.lim.MaxCacheFreshnessPerQuery, "log", query.String(), number(interval))
	return l.result()
}

// logRun is a log query under way.
type logRun struct {
	*request
	cache  *resultsCache
	splits []timeSplit
	// left is how many entries are still wanted; zero means all.
	left  int
	parts []engine.Streams
}

func (l *logRun) result() (engine.Result, error) {
	var warnings []string
	for size := 1; len(l.splits) > 0; {
		batch, found, before := l.splits[:min(size, len(l.splits))], len(l.parts), l.stats
		l.splits = l.splits[len(batch):]
		done, warned, err := l.batch(batch)
		if err != nil {
			return engine.Result{}, err
		}
		warnings = append(warnings, warned...)
		if done {
			break
		}
		size = nextBatch(len(batch), l.stats.ChunksOpened-before.ChunksOpened, l.stats.ChunksReaching-before.ChunksReaching, len(l.parts) > found)
	}
	streams := joinLogs(l.parts)
	return engine.Result{Value: streams, Warnings: warnings}, nil
}

// nextBatch returns of how many splits the run is that follows one of so many, which met some chunks and found
// something or nothing. Some of the chunks reach into the splits that follow.
func nextBatch(splits int, chunks, reaching int64, found bool) int {
	factor := 32
	if found && 2*reaching <= chunks {
		factor = 2
	}
	if chunks == 0 {
		return min(min(factor, 8)*splits, maxBlindBatch)
	}
	return int(max(1, min(int64(factor*splits), maxBatchChunks*int64(splits)/max(chunks-reaching, 1))))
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
	p.Part = uint64(min(first.number, last.number)) // the same time is read by the same member
	p.Limit = l.left
	l.cache.prepare(l.ctx, p.Start, p.End-1)
	return l.execShardedLogs(l.ctx, p)
}

// keepEmpty caches which of the splits have no line at all, after they were read to their end.
func (l *logRun) keepEmpty(splits []timeSplit, known [][]extent, streams engine.Streams) {
	if l.cache == nil || l.incomplete {
		return
	}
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
