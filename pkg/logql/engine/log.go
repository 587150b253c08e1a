package engine

import (
	"container/heap"
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"unsafe"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/blockcache"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// logItem is queued work: a chunk to plan, some of its blocks to fetch together, or a block to read.
type logItem struct {
	// edge is the best time that it may hold, and far the worst one.
	edge, far int64
	stream    *stream
	chunk     *blockplan.Chunk
	position  chunkPosition
	// opened is set for a block of a chunk without a block index.
	opened *chunk.Chunk
	// steps are nil for a chunk.
	steps []blockplan.Step
	// kept are the entries that may pass, by the number of the block. Other blocks have all of theirs.
	kept map[int]entrySet
	// lines is how many entries the blocks have.
	lines int
	// more is set if better blocks of the chunk are read before these.
	more bool
	// whole is set for a chunk that is known to have no block index.
	whole bool
	// needsSequence is set if another chunk of the stream has the same bounds.
	needsSequence bool
	// allTies is set for a block that is read beyond the limit, to the end of a timestamp.
	allTies bool
	// ahead is set for an item that is opened beyond the few that are always allowed, with so many bytes of memory.
	ahead bool
	spare int32
}

// keptEntries returns the entries of a block's item that may pass.
func (item *logItem) keptEntries() entrySet {
	if s := &item.steps[0]; s.Access == blockplan.Columns {
		return item.kept[s.Number]
	}
	return nil
}

// itemBytes is the memory of an item.
const itemBytes = int64(unsafe.Sizeof(logItem{}))

// logQueue is a heap of items, the best edge on top.
type logQueue struct {
	order order
	items []logItem
}

func (q *logQueue) Len() int           { return len(q.items) }
func (q *logQueue) Less(i, j int) bool { return q.order.better(q.items[i].edge, q.items[j].edge) }
func (q *logQueue) Swap(i, j int)      { q.items[i], q.items[j] = q.items[j], q.items[i] }
func (q *logQueue) Push(x any)         { q.items = append(q.items, x.(logItem)) }
func (q *logQueue) Pop() any {
	last := len(q.items) - 1
	item := q.items[last]
	q.items[last] = logItem{}
	q.items = q.items[:last]
	return item
}

// edge returns the best edge in the queue.
func (q *logQueue) edge() int64 {
	if len(q.items) == 0 {
		return q.order.worst()
	}
	return q.items[0].edge
}

// logRun is a running log query.
type logRun struct {
	q         *query
	req       *LogRequest
	order     order
	span      model.Interval
	pipe      *pipeline.Pipeline
	planner   *blockplan.Planner
	collector collector
	// columns selects the entries that may pass; nil if there is no such filter.
	columns *columnFilter
	// cache is nil if the run does not use the block cache.
	cache *logCache
	// eager is set if blocks are read although chunks with a better edge are not open yet: most lines will be dropped,
	// so the result will not be complete soon and waiting would be idle.
	eager bool

	chunks, blocks logQueue
	opening        []logItem // what is being opened
	reading        []logItem // the blocks being read
	seen, passed   int       // lines that were processed, and those of them that passed
	outcomes       chan logOutcome
	idle           []*logReader
	stop           context.CancelFunc
	pool           *workerPool
	wave           logWave
	cut            cutBlocks
}

// logOutcome is the result of a goroutine.
type logOutcome struct {
	item    logItem
	plan    blockplan.Plan
	reader  *logReader
	entries []entry
	seen    int // how many entries of the block were processed
	err     error
}

func (q *query) runLog(ctx context.Context, expr *syntax.LogQuery, req *LogRequest) (Value, error) {
	value, err := q.tryLog(ctx, expr, req)
	if errors.Is(err, blockcache.ErrUnusable) {
		q.blocks = nil
		return q.tryLog(ctx, expr, req)
	}
	return value, err
}

func (q *query) tryLog(ctx context.Context, expr *syntax.LogQuery, req *LogRequest) (Value, error) {
	pipe, err := pipeline.Build(expr.Stages)
	if err != nil {
		return nil, buildError(err)
	}
	pipe = pipe.WithLevels(req.Levels)
	span := model.Interval{Start: req.Start, End: req.End}
	if span.Start == span.End && span.End < math.MaxInt64 {
		span.End++
	}
	streams, err := q.selectStreams(ctx, expr, span, func(int64, int64) bool { return true }, req.Thinning != nil)
	if err != nil {
		return nil, err
	}
	limit := req.Limit
	if limit <= 0 {
		limit = math.MaxInt
	}
	o := order(req.Direction)
	r := &logRun{
		q: q, req: req, order: o, span: span, pipe: pipe, eager: filters(expr.Stages) || req.Thinning != nil,
		chunks: logQueue{order: o}, blocks: logQueue{order: o}, outcomes: make(chan logOutcome),
		columns: q.newColumnFilter(ctx, expr),
	}
	top := newTopEntries(o, limit, &q.acct)
	r.collector = top
	if req.Interval > 0 {
		r.collector = newIntervalSampler(o, limit, req.Interval, &q.acct)
	}
	r.planner = blockplan.New(blockplan.Needs{
		Pins:     q.pins,
		Detail:   blockplan.Entries,
		First:    span.Start,
		Last:     span.End - 1,
		Wants:    r.wantsBlock,
		Pipeline: pipe,
		Columns:  r.columns.source(),
	})
	for range q.workers {
		r.idle = append(r.idle, newLogReader(r))
	}
	q.acct.reaching = r.reaching(streams)
	if streams, err = q.exclude(ctx, streams, pipe, r.planner); err != nil {
		return nil, err
	}
	total := 0
	for _, s := range streams {
		total += len(s.chunks)
	}
	if err := q.acct.holdPlan(int64(total) * itemBytes); err != nil {
		return nil, err
	}
	r.chunks.items = make([]logItem, 0, total)
	for _, s := range streams {
		r.chunks.items = r.appendChunks(r.chunks.items, s)
	}
	ctx, r.stop = context.WithCancel(ctx)
	defer r.stop()
	if r.cache = r.newLogCache(ctx); r.cache != nil {
		defer r.cache.Close()
		if err := r.readRounds(ctx, r.takeCached(), top); err != nil {
			return nil, err
		}
	}
	heap.Init(&r.chunks)
	var goroutines sync.WaitGroup
	r.pool = newWorkerPool(func(work func() error) { goroutines.Go(func() { _ = work() }) })
	defer goroutines.Wait()
	defer r.pool.close()
	defer r.endWave()
	if err := r.run(ctx); err != nil {
		return nil, err
	}
	entries, err := r.finish(ctx, &top.seen)
	if err != nil {
		return nil, err
	}
	return r.value(entries), nil
}

// filters reports whether some stage may drop lines.
func filters(stages []syntax.Stage) bool {
	return slices.ContainsFunc(pipeline.Effective(stages), syntax.DropsEntries)
}

// edgesOf returns the best and the worst time of a span.
func (r *logRun) edgesOf(first, last int64) (edge, far int64) {
	if model.Direction(r.order) == model.Forward {
		return first, last
	}
	return last, first
}

// wantsBlock reports whether a block can still add to the result. Any goroutine may call it.
func (r *logRun) wantsBlock(stream labels.Labels, number int, first, last int64) bool {
	edge, _ := r.edgesOf(first, last)
	return r.wanted(edge) && !r.skipsBlock(stream, number, first)
}

// reaching returns how many chunks continue after the span, in the direction of the query.
func (r *logRun) reaching(streams []*stream) (n int64) {
	forward := model.Direction(r.order) == model.Forward
	for _, s := range streams {
		for i := range s.chunks {
			if p := &s.chunks[i]; forward && p.Last >= r.span.End || !forward && p.First < r.span.Start {
				n++
			}
		}
	}
	return n
}

// run dispatches work until the result is complete. It returns when all goroutines have ended.
func (r *logRun) run(ctx context.Context) error {
	var failed error
	for {
		if failed == nil {
			failed = ctx.Err()
		}
		if failed == nil {
			if failed = r.dispatch(ctx); failed != nil {
				r.stop()
			}
		}
		if len(r.opening)+len(r.reading) == 0 {
			return failed
		}
		r.q.cpu.Release()
		o, ok := r.await()
		if !ok {
			continue
		}
		if err := r.take(&o); err != nil && failed == nil {
			failed = err
			r.stop()
		}
	}
}

// dispatch starts goroutines for the best items as long as there is room.
func (r *logRun) dispatch(ctx context.Context) error {
	for len(r.opening) < r.width() && r.chunks.Len() > 0 && !r.collector.settled(r.edge()) && r.wanted(r.chunks.edge()) {
		if !r.q.cpu.Work(chunkCost) {
			return r.q.cpu.Err()
		}
		if !r.mayOpen() {
			break
		}
		if next := &r.chunks.items[0]; next.steps == nil && !next.whole {
			if plan, ok := r.planner.Cached(next.stream.labels, next.chunk, nil); ok {
				if err := r.takePlan(heap.Pop(&r.chunks).(logItem), &plan); err != nil {
					return err
				}
				continue
			}
		}
		if len(r.opening) >= r.q.openers && !r.openAhead(&r.chunks.items[0]) {
			break
		}
		item := heap.Pop(&r.chunks).(logItem)
		r.opening = append(r.opening, item)
		r.pool.run(func() error {
			r.outcomes <- r.open(ctx, item)
			return nil
		})
	}
	queued := r.blocks.Len()
	for len(r.idle) > 0 && r.blocks.Len() > 0 && !r.collector.settled(r.edge()) && r.wanted(r.blocks.edge()) {
		if !r.eager && r.order.better(r.waiting(), r.blocks.edge()) {
			break
		}
		item := heap.Pop(&r.blocks).(logItem)
		if r.collector.rejects(item.stream, item.edge) {
			_ = r.q.acct.holdPlan(-queuedBlockBytes)
			continue
		}
		r.reading = append(r.reading, item)
		reader := r.idle[len(r.idle)-1]
		r.idle = r.idle[:len(r.idle)-1]
		r.pool.run(func() error {
			entries, err := reader.read(ctx, item)
			r.outcomes <- logOutcome{item: item, reader: reader, entries: entries, seen: reader.seen, err: err}
			return nil
		})
	}
	if r.blocks.Len() < queued && len(r.reading) == 0 {
		return r.dispatch(ctx) // All these blocks were rejected, so no outcome of theirs will open further chunks.
	}
	return nil
}

// readAhead is how many blocks may wait for each worker before more chunks are opened.
const readAhead = 32

// mayOpen reports whether the next chunk should be opened now: not while enough blocks wait, whose bytes are in memory,
// unless order demands it.
func (r *logRun) mayOpen() bool {
	if r.chunks.items[0].more && !r.eager {
		// Most likely they are not needed.
		return len(r.reading)+len(r.opening) == 0 && !r.order.better(r.blocks.edge(), r.chunks.edge())
	}
	if r.eager {
		if r.chunks.items[0].more && r.sufficient(r.chunks.edge()) {
			return false
		}
		return r.blocks.Len() < readAhead*r.q.workers || !r.wanted(r.blocks.edge())
	}
	return r.blocks.Len() < 2*r.q.workers || !r.order.better(r.blocks.edge(), r.chunks.edge())
}

// wanted reports whether something of that edge can still add to the result.
func (r *logRun) wanted(edge int64) bool { return !r.order.better(r.collector.threshold(), edge) }

// waiting is the best edge of the chunks that are not open.
func (r *logRun) waiting() int64 {
	edge := r.chunks.edge()
	for i := range r.opening {
		if e := r.opening[i].edge; r.order.better(e, edge) {
			edge = e
		}
	}
	return edge
}

// edge is the best time that any outstanding entry may have.
func (r *logRun) edge() int64 {
	edge := r.waiting()
	if r.order.better(r.blocks.edge(), edge) {
		edge = r.blocks.edge()
	}
	for i := range r.reading {
		if e := r.reading[i].edge; r.order.better(e, edge) {
			edge = e
		}
	}
	return edge
}

// take handles the result of a goroutine.
func (r *logRun) take(o *logOutcome) error {
	if o.reader == nil {
		r.opening = drop(r.opening, &o.item)
		r.wave.arrived += int64(o.item.spare)
		if o.err != nil {
			return o.err
		}
		return r.takeOpened(o)
	}
	r.reading = drop(r.reading, &o.item)
	_ = r.q.acct.holdPlan(-queuedBlockBytes)
	r.seen += o.seen
	r.passed += len(o.entries)
	r.countFound(o.entries)
	err := o.err
	_ = r.q.acct.hold(-o.reader.held) // releasing never fails, and the collector accounts for what it keeps
	if err == nil {
		err = r.collector.add(o.entries)
	}
	if err == nil && len(o.reader.unreadTies) > 0 {
		err = r.noteCut(o)
	}
	clear(o.entries)
	r.idle = append(r.idle, o.reader)
	return err
}

// drop removes the item from the list, or one that counts the same.
func drop(items []logItem, item *logItem) []logItem {
	i := 0
	for items[i].edge != item.edge || items[i].far != item.far || items[i].lines != item.lines {
		i++
	}
	last := len(items) - 1
	items[i] = items[last]
	items[last] = logItem{}
	return items[:last]
}

// value groups the entries by their labels.
func (r *logRun) value(entries []*entry) Streams {
	expected := min(len(entries), int(r.q.acct.streams.Load()))
	byResult := make(map[*pipeline.Result]int, expected)
	numbers := LabelNumbers{numbers: make(map[labels.Labels]int, expected)}
	streams, sizes := make(Streams, 0, expected), make([]int, 0, expected)
	streamOf := make([]int32, len(entries))
	for i, e := range entries {
		if !r.q.cpu.Work(seriesCost) {
			return nil
		}
		at, known := byResult[e.res]
		if !known {
			l := e.res.Labels
			if r.req.Categorize {
				l = e.res.Stream
			}
			if at, known = numbers.Of(l); !known {
				streams, sizes = append(streams, LogStream{Labels: l}), append(sizes, 0)
			}
			byResult[e.res] = at
		}
		streamOf[i] = int32(at)
		sizes[at]++
	}
	for at, size := range sizes {
		streams[at].Entries = make([]LogEntry, 0, size)
	}
	for i, e := range entries {
		s := &streams[streamOf[i]]
		out := LogEntry{Timestamp: e.ts, Line: e.line}
		if r.req.Categorize {
			out.Metadata, out.Parsed = e.res.Metadata, e.res.Parsed
		}
		if r.req.Origins {
			out.Origin = Origin{Stream: e.stream.labels, Rank: i}
		}
		s.Entries = append(s.Entries, out)
	}
	r.q.acct.returned = int64(len(entries))
	byLabels := func(a, b LogStream) int { return labels.Compare(a.Labels, b.Labels) }
	slices.SortFunc(streams, cpupool.Comparing(r.q.cpu, len(streams), byLabels))
	return streams
}
