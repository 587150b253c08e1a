package engine

import (
	"context"
	"math"
	"sort"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/growstack"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

// worker adds the entries of tasks to its own series.
type worker struct {
	*scan
	series seriesSet
	// slot is held while the worker computes.
	slot *cpupool.Slot
	// keyed is plan.keyed.
	keyed bool
	// scarce is set if the query's memory is: accumulators that can reduce their memory do.
	scarce  bool
	bound   *binding // of the stream of the current task; the tasks of a stream follow each other
	groups  *grouper
	batch   *chunk.Batch
	dupes   deduper
	sel     []int32
	meta    []model.Pair
	columns columnReader
	totals  []total
	// key is scratch memory for the key of labels.
	key []byte
	// grown is memory that was taken and not yet counted; passed and pairs likewise.
	grown, passed, pairs int64
}

func newWorker(ctx context.Context, s *scan) *worker {
	return &worker{scan: s, slot: cpupool.NewSlot(ctx), groups: newGrouper(s.plan.group), keyed: s.plan.keyed()}
}

func (w *worker) run(ctx context.Context, tasks <-chan []task) error {
	growstack.Grow()
	w.batch = chunk.GetBatch()
	defer func() {
		chunk.PutBatch(w.batch)
		w.batch = nil
	}()
	defer w.slot.Release()
	for batch := range tasks {
		for _, t := range batch {
			if err := w.slot.Acquire(); err != nil {
				return err
			}
			if err := w.do(ctx, t); err != nil {
				return err
			}
			if err := w.flush(); err != nil {
				return err
			}
		}
		w.slot.Release()
	}
	return ctx.Err()
}

// fetch reads a block that is not in memory yet. Other workers have the slot meanwhile.
func (w *worker) fetch(ctx context.Context, s *blockRead) error {
	if s.block != nil {
		return nil
	}
	w.slot.Release()
	if err := s.read(ctx); err != nil {
		return err
	}
	return w.slot.Acquire()
}

// flush counts what was taken since the last time.
func (w *worker) flush() error {
	w.q.acct.passed.Add(w.passed)
	w.q.acct.pairs.Add(w.pairs)
	if !w.scarce && w.q.acct.scarce(w.grown) {
		w.scarce = true
		w.shrink()
	}
	grown := w.grown
	w.grown, w.passed, w.pairs = 0, 0, 0
	return w.q.acct.hold(grown)
}

// newAccumulator returns the accumulator of a new series.
func (w *worker) newAccumulator() accumulator {
	s := w.plan.newAccumulator(w.buckets)
	if q, ok := s.(*quantileAccumulator); ok && w.scarce {
		w.grown += q.shrink()
	}
	return s
}

// shrink reduces the memory of all accumulators that can.
func (w *worker) shrink() {
	for _, r := range w.series.all {
		if q, ok := r.accumulator.(*quantileAccumulator); ok {
			w.grown += q.shrink()
		}
	}
}

func (w *worker) do(ctx context.Context, t task) error {
	if w.bound == nil || w.bound.stream != t.stream {
		w.bound = &binding{stream: t.stream}
	}
	b := w.bound
	if len(t.blocks) > 1 {
		if left := w.withoutRefused(t); len(left) < len(t.blocks) {
			return w.doChains(ctx, t, left)
		}
		for i := range t.blocks {
			if err := w.fetch(ctx, &t.blocks[i]); err != nil {
				return err
			}
		}
		return w.merge(b, t)
	}
	s := t.blocks[0]
	if s.block == nil || s.columns != nil {
		if t.low < s.first && t.high >= s.last {
			if done, err := w.addColumns(ctx, b, &s); done || err != nil {
				if s.columns != nil {
					w.q.acct.columnar.Add(1)
				} else {
					w.q.acct.described.Add(1)
				}
				return err
			}
		}
		if err := w.fetch(ctx, &s); err != nil {
			return err
		}
	}
	if w.fields != nil {
		w.fields.ask(t.stream, s.block)
	}
	fixed := w.plan.fixed(t.stream.labels, s.block.Symbols != nil)
	if whole := t.low < s.first && t.high >= s.last && !s.narrowed; fixed && whole && w.addUnread(b, s) {
		return nil
	}
	if ok, err := w.load(w.batch, s.block); !ok || err != nil {
		return err
	}
	low, high := s.part(t)
	from, to := clip(w.batch.Ts, low, high)
	w.q.acct.lines.Add(int64(to - from))
	w.dupes.reset()
	if fixed {
		w.addFixed(b, from, to)
		return nil
	}
	return w.addEach(b, from, to)
}

// doChains does a task for some of its blocks. Only those that still overlap are merged.
func (w *worker) doChains(ctx context.Context, t task, blocks []blockRead) error {
	for len(blocks) > 0 {
		n, _ := (&assembler{pending: blocks}).chain()
		t.blocks, blocks = blocks[:n], blocks[n:]
		if err := w.do(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// load reads a block into the batch. It reports whether some line may pass; if not, the batch is not walked.
func (w *worker) load(batch *chunk.Batch, blk *chunk.Block) (bool, error) {
	if err := w.q.acct.load(batch, blk); err != nil {
		return false, err
	}
	if !w.plan.pipe.Within(w.bound.stream.labels).MayMatch(w.slot, batch) {
		w.q.acct.lines.Add(int64(blk.Entries))
		return false, nil
	}
	return true, batch.Decode()
}

// clip returns the entries with low < ts <= high.
func clip(ts []int64, low, high int64) (from, to int) {
	from, to = 0, len(ts)
	if to > 0 && low >= ts[0] {
		from = sort.Search(len(ts), func(i int) bool { return ts[i] > low })
	}
	if to > 0 && high < ts[to-1] {
		to = sort.Search(len(ts), func(i int) bool { return ts[i] > high })
	}
	return from, max(from, to)
}

// addUnread adds a block by its statistics alone, if all its entries count, fall into one bucket and have no
// duplicates. Live blocks are read, since they may have duplicates.
func (w *worker) addUnread(b *binding, s blockRead) bool {
	j := w.buckets.index(s.first)
	if w.plan.pipe.FiltersLines() || !s.block.Compressed() || j != w.buckets.index(s.last) {
		return false
	}
	sum := float64(s.block.Entries)
	if w.plan.pipe.ValueIsLength() {
		if s.block.Size <= 0 || s.block.Symbols != nil {
			return false
		}
		sum = float64(s.block.Size)
	}
	if w.buckets.wanted(j) {
		w.passed += int64(s.block.Entries)
		w.grown += w.fixedSeries(b).sum.addCell(j, sum)
	}
	return true
}

// fixedSeries returns the series of a stream all entries of which have the same labels: what the grouping leaves of the
// stream's own.
func (w *worker) fixedSeries(b *binding) *rangeSeries {
	if b.fixed == nil {
		l := b.stream.labels
		if w.plan.group != nil {
			l = w.groups.group(l)
		}
		b.fixed = w.seriesOf(l)
	}
	return b.fixed
}

// bucketAt returns the bucket of a timestamp and the last timestamp of that bucket.
func (w *worker) bucketAt(ts int64) (j int, high int64) {
	j = w.buckets.index(ts)
	if j >= w.buckets.len() {
		return j, math.MaxInt64
	}
	return j, w.buckets.bounds[j+1]
}

// addFixed adds entries [from, to) of the batch, all of which have the same labels: none is run through the pipeline.
func (w *worker) addFixed(b *binding, from, to int) {
	filtered := w.plan.pipe.FiltersLines()
	n := to - from
	if filtered {
		w.sel = w.plan.pipe.Select(w.slot, w.batch, from, to, w.sel[:0])
		n = len(w.sel)
	}
	if n == 0 {
		return
	}
	series, ts := w.fixedSeries(b), w.batch.Ts
	lengths := w.plan.pipe.ValueIsLength()
	j, high := -1, int64(math.MinInt64) // the bucket, and its last timestamp
	sum, has := 0.0, false
	flush := func() {
		if has && w.buckets.wanted(j) {
			w.grown += series.sum.addCell(j, sum)
		}
		sum, has = 0, false
	}
	for k := range n {
		i := from + k
		if filtered {
			i = int(w.sel[k])
		}
		if ts[i] > high {
			flush()
			j, high = w.bucketAt(ts[i])
		}
		if w.dupes.repeated(w.batch, i) {
			continue
		}
		has = true
		if lengths {
			sum += float64(w.batch.End[i] - w.batch.Start[i])
		} else {
			sum++
		}
	}
	flush()
	w.passed += int64(n)
}

// addEach runs entries [from, to) of the batch through the pipeline.
func (w *worker) addEach(b *binding, from, to int) error {
	w.sel = w.plan.pipe.Within(b.stream.labels).Select(w.slot, w.batch, from, to, w.sel[:0])
	j, high := -1, int64(math.MinInt64)
	wanted := false
	for _, index := range w.sel {
		i := int(index)
		if ts := w.batch.Ts[i]; ts > high {
			j, high = w.bucketAt(ts)
			wanted = w.buckets.wanted(j)
		}
		if !wanted || w.dupes.repeated(w.batch, i) {
			continue
		}
		if err := w.addEntry(b, w.batch, i, j); err != nil {
			return err
		}
	}
	return nil
}

// addEntry runs one entry through the pipeline and adds its sample to bucket j.
func (w *worker) addEntry(b *binding, batch *chunk.Batch, i, j int) error {
	w.meta = w.meta[:0]
	if batch.Meta != nil {
		w.meta = batch.Metadata(i, w.meta)
		w.pairs += metaBytes(w.meta)
	}
	v, series, ok, err := w.sample(b, b.lines(w), batch.Ts[i], batch.Line(i))
	if !ok {
		return nil
	}
	if err != nil {
		return entryError(err)
	}
	w.passed++
	if sum := series.sum; sum != nil {
		w.grown += sum.add(j, batch.Ts[i], v)
	} else {
		w.grown += series.accumulator.add(j, batch.Ts[i], v)
	}
	if w.grown > countAt {
		return w.flush()
	}
	return nil
}

// sample runs one entry through the pipeline and finds its series.
func (w *worker) sample(b *binding, pipe *pipeline.Stream, ts int64, line []byte) (v float64, series *rangeSeries, ok bool, err error) {
	if w.keyed {
		v, key, ok, err := pipe.SampleKey(ts, line, w.meta)
		if !ok || err != nil {
			return 0, nil, ok, err
		}
		if b.lastKeyed == nil || string(key) != string(b.lastKey) {
			b.lastKey = append(b.lastKey[:0], key...)
			b.lastKeyed = w.seriesOfKey(key)
		}
		return v, b.lastKeyed, true, nil
	}
	v, res, ok, err := pipe.Sample(ts, line, w.meta)
	if !ok || err != nil {
		return 0, nil, ok, err
	}
	if res != b.last {
		b.last, b.lastSeries = res, w.seriesOf(res.Labels)
	}
	return v, b.lastSeries, true, nil
}

// seriesOfKey returns the series of a group's key.
func (w *worker) seriesOfKey(key []byte) *rangeSeries {
	series, grown := w.series.get(key, w.newAccumulator)
	w.grown += grown
	return series
}

// seriesOf returns the series of the labels.
func (w *worker) seriesOf(l labels.Labels) *rangeSeries {
	w.key = l.Bytes(w.key)
	series := w.seriesOfKey(w.key)
	series.labels = l
	return series
}
