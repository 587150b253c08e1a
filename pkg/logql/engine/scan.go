package engine

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"golang.org/x/sync/errgroup"

	"logstore/internal/growstack"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// scan is a running range aggregation.
type scan struct {
	q       *query
	plan    *rangePlan
	buckets *buckets
	skip    pruner
	// fields finds columns that were extracted from lines; nil if the lines must be read.
	fields *columnScan
}

// opened is a chunk that is being opened.
type opened struct {
	stream *stream
	// next is the first timestamp of the stream's next chunk; the largest one if none may share a timestamp with those
	// up to this one.
	next  int64
	done  chan struct{}
	spans []blockRead
	err   error
}

// maxBatched is how many entries of small blocks are sent to a worker at once.
const maxBatched = 4096

// prepare sets what the scan can skip, and selects its streams.
func (s *scan) prepare(ctx context.Context) ([]*stream, error) {
	first, last := s.buckets.span()
	s.skip = newPruner(s.plan, s.buckets)
	if s.fields = s.q.newColumnScan(ctx, s.plan); s.fields != nil {
		s.skip.fields = s.fields.parts
	}
	return s.q.selectStreams(ctx, s.plan.agg.Query.Selection(), model.Interval{Start: first, End: last + 1}, s.buckets.touches)
}

// run reads all that the plan needs and returns the series of all workers.
func (s *scan) run(ctx context.Context) (*seriesSet, error) {
	streams, err := s.prepare(ctx)
	if err != nil {
		return nil, err
	}
	counted := newWorker(ctx, s)
	if streams, err = s.count(ctx, counted, streams); err != nil || len(streams) == 0 {
		return &counted.series, err
	}
	if streams, err = s.q.exclude(ctx, streams, s.plan.pipe, s.skip.first, s.skip.last); err != nil || len(streams) == 0 {
		return &counted.series, err
	}
	set, err := s.read(ctx, streams)
	if err != nil {
		return nil, err
	}
	return set, s.q.acct.hold(set.merge(&counted.series))
}

// read reads the chunks of streams and returns the series of all workers.
func (s *scan) read(ctx context.Context, streams []*stream) (*seriesSet, error) {
	g, ctx := errgroup.WithContext(ctx)
	openings := make(chan *opened, s.q.openers)
	tasks := make(chan []task, 2*s.q.workers)
	workers := make([]*worker, s.q.workers)
	g.Go(func() error {
		defer close(openings)
		growstack.Grow()
		pool := newWorkerPool(g.Go)
		defer pool.close()
		return s.open(ctx, pool, streams, openings)
	})
	g.Go(func() error {
		defer close(tasks)
		return s.assemble(ctx, openings, tasks)
	})
	for i := range workers {
		w := newWorker(ctx, s)
		workers[i] = w
		g.Go(func() error { return w.run(ctx, tasks) })
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	set := &workers[0].series
	for _, w := range workers[1:] {
		if err := s.q.acct.hold(set.merge(&w.series)); err != nil {
			return nil, err
		}
	}
	return set, nil
}

// atHand is the channel of chunks that were opened from memory.
var atHand = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()

// open begins to open chunks. The channel's length bounds those that are open and not yet assembled. Where block
// indexes can spare reads, all streams' chunks of a day are opened before those of the next: the skip indexes of a
// day's chunks may be in the same bundles, which are read once if memory holds those of a day or two.
func (s *scan) open(ctx context.Context, pool *workerPool, streams []*stream, openings chan<- *opened) error {
	const never = int64(math.MaxInt64)
	day, from := never, make([]int, len(streams))
	if s.skip.columns || s.skip.fields != 0 || s.skip.filters != 0 {
		day = math.MinInt64
	}
	for {
		upcoming := never
		for i, st := range streams {
			to := stretch(st.chunks, from[i], day)
			if err := s.openStretch(ctx, pool, st, st.chunks[from[i]:to], openings); err != nil {
				return err
			}
			if from[i] = to; to < len(st.chunks) {
				upcoming = min(upcoming, dayOf(st.chunks[to].first))
			}
		}
		if upcoming == never {
			return nil
		}
		day = upcoming
	}
}

// dayOf returns the number of the day of a timestamp. Later days have larger ones.
func dayOf(ts int64) int64 { return ts / int64(24*time.Hour) }

// stretch returns the end of the chunks, in order and from one on, that begin on a day or before, and of later ones
// that share a timestamp with such a one: the remaining chunks do not overlap these.
func stretch(chunks []boundedChunk, from int, day int64) int {
	last := int64(math.MinInt64)
	to := from
	for ; to < len(chunks) && (dayOf(chunks[to].first) <= day || chunks[to].first <= last); to++ {
		last = max(last, chunks[to].last)
	}
	return to
}

// openStretch begins to open chunks of a stream that share no timestamp with its others. What is in memory needs no
// goroutine: in most queries of recent data that is nearly all.
func (s *scan) openStretch(ctx context.Context, pool *workerPool, st *stream, chunks []boundedChunk, openings chan<- *opened) error {
	// The skip indexes of slow streams have mostly come with those of other streams by now, and need not be decoded.
	if len(chunks) == 1 && s.q.canSkip(&chunks[0], s.plan.pipe.Predicates(st.labels), s.skip.first, s.skip.last) {
		return nil
	}

	shared := sharedSpans(chunks)
	for i := range chunks {
		o := &opened{stream: st, next: math.MaxInt64, done: atHand}
		if i+1 < len(chunks) {
			o.next = chunks[i+1].first
		}
		read := s.begin(o, &chunks[i], shared)
		if read != nil {
			o.done = make(chan struct{})
		}
		select {
		case openings <- o:
		case <-ctx.Done():
			return ctx.Err()
		}
		if read != nil {
			pool.run(func() error {
				defer close(o.done)
				o.spans, o.err = read(ctx)
				return o.err
			})
		}
	}
	return nil
}

// begin opens a chunk if it is in memory. Else it returns a function that opens it, which may fetch.
func (s *scan) begin(o *opened, p *boundedChunk, shared []closedSpan) func(context.Context) ([]blockRead, error) {
	var selection blockSelection
	if cached, ok := p.LazyChunk.(logql.LazyChunk); ok && s.skip.useful(p) {
		selection, _ = s.selectBlocks(o.stream, p, shared, fromMemory(cached)) // Memory returns no error.
	}
	if selection.index == nil {
		return func(ctx context.Context) ([]blockRead, error) { return s.openChunk(ctx, o.stream, *p, shared) }
	}
	s.q.acct.skipped.Add(selection.skipped)
	if len(selection.wanted) == 0 {
		o.spans = selection.answered
		return nil
	}
	return func(ctx context.Context) ([]blockRead, error) {
		return s.readBlocks(ctx, selection.index, selection.answered, selection.wanted)
	}
}

// assemble makes tasks of what was opened.
func (s *scan) assemble(ctx context.Context, openings <-chan *opened, tasks chan<- []task) error {
	var batch []task
	entries := 0
	flush := func() error {
		if len(batch) == 0 {
			return nil
		}
		select {
		case tasks <- batch:
			batch, entries = nil, 0
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	emit := func(t task) error {
		batch = append(batch, t)
		for i := range t.blocks {
			entries += t.blocks[i].entries()
		}
		if entries >= maxBatched || len(batch) >= maxBatched/16 {
			return flush()
		}
		return nil
	}
	var a *assembler
	for o := range openings {
		select {
		case <-o.done:
		case <-ctx.Done():
			return ctx.Err()
		}
		if o.err != nil {
			return o.err
		}
		s.q.acct.chunks.Add(1)
		if a == nil || a.stream != o.stream {
			a = &assembler{stream: o.stream, low: math.MinInt64}
		}
		a.add(o.spans)
		if err := a.advance(o.next, emit); err != nil {
			return err
		}
	}
	return flush()
}

// evaluate makes a matrix of the windows of the series.
func (s *scan) evaluate(set *seriesSet) (*matrix, error) {
	all := set.all
	m := newMatrix(len(s.buckets.from))
	cells := len(all) * m.steps
	if err := s.q.acct.hold(int64(cells) * columnBytes); err != nil {
		return nil, err
	}
	// One allocation for all columns: there may be very many of few steps.
	columns, values, has := make([]column, len(all)), make([]float64, cells), make([]bool, cells)
	m.columns = make([]*column, 0, len(all))
	var builder labels.ScratchBuilder
	for i, series := range all {
		c := &columns[i]
		c.values, values = values[:m.steps:m.steps], values[m.steps:]
		c.has, has = has[:m.steps:m.steps], has[m.steps:]
		series.accumulator.evaluate(s.buckets, c.values, c.has)
		if sums, ok := series.accumulator.(*windowAccumulator[Sum]); ok && s.q.p.Rests && s.plan.per == 1 {
			c.rests = make([]float64, m.steps)
			(&windowAccumulator[Sum]{kind: &rests, pages: sums.pages, width: sums.width}).evaluate(s.buckets, c.rests, c.has)
		}
		if !slices.Contains(c.has, true) {
			continue
		}
		if s.plan.per != 1 {
			for k := range c.values {
				c.values[k] /= s.plan.per
			}
		}
		if c.labels = series.labels; s.plan.keyed() {
			c.labels = s.plan.pipe.GroupLabels(&builder, series.key)
		}
		m.columns = append(m.columns, c)
	}
	return m, nil
}
