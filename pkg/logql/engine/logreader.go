package engine

import (
	"context"
	"math"
	"slices"
	"sort"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/blockcache"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

// logReader reads blocks for a log query, one at a time.
type logReader struct {
	run *logRun
	// slot belongs to the context of the run, which all calls of read share.
	slot    *cpupool.Slot
	batch   *chunk.Batch
	bound   bindings[*pipeline.Stream]
	dupes   chunk.Duplicates
	sel     []pipeline.Selected
	meta    []model.Pair
	entries []entry
	cached  blockcache.Range
	// filter is nil if the query does not begin with label filters.
	filter *pipeline.MetadataFilter
	// distinct counts the entries without their copies.
	distinct int
	// unreadTies has the hashes of the lines that share the timestamp of the last entry, and that a backward query
	// has not read because of its limit (cutBlocks).
	unreadTies []uint64
	// seen is how many entries of the last block were processed. The one at which reading stopped does not count: it
	// may not have been refused by the query.
	seen int
	// held is the memory accounted for the entries, until the collector has taken those that it keeps; made is what was
	// added since the last accounting.
	held, made int64
	// counted are the results whose labels are counted in this block.
	counted map[*pipeline.Result]struct{}
	last    *pipeline.Result
}

func newLogReader(run *logRun) *logReader {
	return &logReader{
		run:     run,
		bound:   bindings[*pipeline.Stream]{},
		filter:  run.pipe.NewMetadataFilter(),
		counted: map[*pipeline.Result]struct{}{},
	}
}

// firstRun is how many entries are filtered at once at first, and maxRun later: a query of few entries should not
// filter a whole block for its newest lines.
const (
	firstRun = 256
	maxRun   = 8192
)

// acquire waits for a processor.
func (r *logReader) acquire(ctx context.Context) error {
	if r.slot == nil {
		r.slot = cpupool.NewSlot(ctx)
	}
	return r.slot.Acquire()
}

// reset prepares the reader for another block.
func (r *logReader) reset() {
	r.seen, r.held, r.made, r.last = 0, 0, 0, nil
	r.distinct, r.unreadTies, r.entries = 0, r.unreadTies[:0], r.entries[:0]
	clear(r.counted)
}

// bind returns the pipeline for the entries of a stream.
func (r *logReader) bind(s *stream) *pipeline.Stream {
	return r.bound.get(s, func() *pipeline.Stream { return r.run.pipe.ForStream(s.labels).WithSlot(r.slot) })
}

// read returns the entries of the block that pass, in order, as far as they may be wanted. The slice is the reader's
// own.
func (r *logReader) read(ctx context.Context, item logItem) ([]entry, error) {
	if err := r.acquire(ctx); err != nil {
		return nil, err
	}
	defer r.slot.Release()
	r.reset()
	if cached, ok := r.run.findUnflushed(&item); ok {
		err := r.readCached(&cached, r.run.cache.end)
		return r.entries, err
	}
	r.batch = chunk.GetBatch()
	defer func() {
		chunk.PutBatch(r.batch)
		r.batch = nil
	}()
	acct := &r.run.q.acct
	r.run.columns.source().Ask(item.stream.labels, &item.steps[0], nil)
	load := acct.load
	if r.run.countedBefore(&item) {
		load = acct.reload
	}
	if err := load(r.batch, &item.steps[0]); err != nil {
		return nil, err
	}
	pipe := r.run.pipe.Within(item.stream.labels)
	if !pipe.MayMatch(r.slot, r.batch) {
		acct.lines.Add(int64(item.lines))
		r.seen = item.lines
		r.cacheBlock(&item, pipe)
		return nil, r.slot.Err()
	}
	if err := r.batch.Decode(); err != nil {
		return nil, err
	}
	r.cacheBlock(&item, pipe)
	from, to := r.bounds(r.batch.Ts)
	acct.lines.Add(int64(to - from))
	r.dupes.Reset()
	limit := r.run.collector.perBlock()
	if item.allTies {
		limit = math.MaxInt // The threshold ends the reading.
	}
	backward := model.Direction(r.run.order) == model.Backward
	for n := firstRun; from < to; n = min(2*n, maxRun) {
		low, high := from, min(from+n, to)
		if backward {
			low, high = max(to-n, from), to
		}
		r.sel = pipe.Select(r.slot, r.batch, low, high, r.sel[:0])
		r.thin(item.stream)
		if backward {
			slices.Reverse(r.sel)
			to = low
		} else {
			from = high
		}
		stopped, err := r.take(item, limit)
		if err != nil {
			return nil, err
		}
		if stopped >= 0 {
			if backward {
				low = stopped + 1
			} else {
				high = stopped
			}
			r.seen += high - low
			break
		}
		r.seen += high - low
	}
	acct.passed.Add(int64(r.distinct))
	return r.entries, r.slot.Err()
}

// bounds returns the entries [from, to) within the query's span and not after the threshold.
func (r *logReader) bounds(ts []int64) (from, to int) {
	span, threshold := r.run.span, r.run.collector.threshold()
	from = sort.Search(len(ts), func(i int) bool { return ts[i] >= span.Start })
	to = sort.Search(len(ts), func(i int) bool { return ts[i] >= span.End })
	if model.Direction(r.run.order) == model.Forward {
		to = min(to, sort.Search(len(ts), func(i int) bool { return ts[i] > threshold }))
	} else {
		from = max(from, sort.Search(len(ts), func(i int) bool { return ts[i] >= threshold }))
	}
	return from, to
}

// take runs the pipeline on the selected entries. It returns the index of the one at which it stopped, as no more are
// wanted, or -1.
func (r *logReader) take(item logItem, limit int) (stopped int, err error) {
	if len(r.sel) == 0 {
		return -1, nil
	}
	bound, kept := r.bind(item.stream), item.keptEntries()
	threshold := r.run.collector.threshold()
	backward := model.Direction(r.run.order) == model.Backward
	mayPass := r.filter.ForBatch(r.slot, item.stream.labels, r.batch)
	for _, index := range r.sel {
		i := int(index)
		if !kept.has(i) {
			continue
		}
		ts := r.batch.Ts[i]
		if r.run.order.better(threshold, ts) {
			return i, nil
		}
		if mayPass != nil && !mayPass(i) {
			continue
		}
		// A backward query meets the first copy last, and the collector needs the position of that copy.
		repeat := r.dupes.Repeated(r.batch, i)
		if repeat && !backward {
			continue
		}
		r.meta = r.meta[:0]
		if r.batch.Meta != nil {
			r.meta = r.batch.Metadata(i, r.meta)
			r.run.q.acct.pairs.Add(metaBytes(r.meta))
		}
		line, res, ok := bound.After(index).Process(ts, r.batch.Line(i), r.meta)
		if !ok {
			if !repeat {
				r.dupes.Forget() // A copy with another level may pass.
			}
			continue
		}
		size := r.sizeOf(line, res)
		if err := r.count(size); err != nil {
			return -1, err
		}
		r.entries = append(r.entries, entry{
			stream: item.stream, ts: ts, place: entryPosition{item.position, int32(item.steps[0].Number), int32(index)},
			hash: r.dupes.Hash(r.batch, i), line: string(line), res: res, size: size,
			lineHash: xxhash.Sum64(r.batch.Line(i)),
		})
		if !repeat {
			r.distinct++
		}
		if r.distinct == limit {
			for k := i - 1; backward && k >= 0 && r.batch.Ts[k] == ts; k-- {
				r.unreadTies = append(r.unreadTies, xxhash.Sum64(r.batch.Line(k)))
			}
			return i, nil
		}
	}
	return -1, nil
}

// countAt is how many bytes a reader makes before it counts them.
const countAt = 256 << 10

// count counts the memory of an entry.
func (r *logReader) count(size int64) error {
	if r.made += size; r.made > countAt {
		if err := r.run.q.acct.hold(r.made); err != nil {
			return err
		}
		r.held, r.made = r.held+r.made, 0
	}
	return nil
}

// sizeOf is what an entry takes. Labels are shared by the entries that have them, so they count with the first one of
// the block.
func (r *logReader) sizeOf(line []byte, res *pipeline.Result) int64 {
	size := int64(len(line)) + entryBytes
	if res == r.last {
		return size
	}
	r.last = res
	if _, counted := r.counted[res]; !counted {
		r.counted[res] = struct{}{}
		size += 2 * labelBytes(res.Labels) // all together, and by their origin
	}
	return size
}
