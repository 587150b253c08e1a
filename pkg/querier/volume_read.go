package querier

import (
	"cmp"
	"context"
	"math"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"logstore/internal/cpupool"
	"logstore/internal/mapped"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
)

// volumeReader executes the plans of a volume.
type volumeReader struct {
	planner *blockplan.Planner
	// reads bounds the runs of chunks whose blocks are fetched.
	reads *blockplan.Window
	// estimated is VolumeRequest.estimated.
	estimated bool
}

// scanVolumes counts the streams, and calls fn with one after the other. fn must not keep the scan.
func (r *request) scanVolumes(
	ctx context.Context, v VolumeRequest, streams []logql.Stream, fn func(*logql.Stream, *volumeScan) error,
) error {
	g, ctx := errgroup.WithContext(ctx)
	ctx = r.q.deps.Pool.Enter(ctx)
	least, most := min(r.q.cfg.MaxConcurrent, 2*runtime.GOMAXPROCS(0)), r.engine.MaxOpen
	scans := blockplan.NewWindow(ctx, r.engine.Memory, least, most)
	defer scans.Close()

	var pins mapped.Pins
	defer pins.Release()
	grid := newVolumeScan(v.Interval, v.Step)
	reader := volumeReader{
		planner: blockplan.New(blockplan.Needs{
			Detail: blockplan.Sizes,
			Pins:   &pins,
			First:  v.Interval.Start,
			Last:   v.Interval.End - 1,
			Bucket: grid.bucket,
		}),
		reads:     blockplan.NewWindow(ctx, r.engine.Memory, least, most),
		estimated: v.estimated,
	}
	defer reader.reads.Close()

	var mu sync.Mutex
	report := func(s *logql.Stream, t *volumeScan) error {
		mu.Lock()
		defer mu.Unlock()
		return fn(s, t)
	}
	count := func(t *volumeScan, job volumeJob) error {
		defer scans.Leave(job.ticket)
		t.reset(r.engine)
		if err := reader.stream(ctx, t, job.stream); err != nil {
			return err
		}
		return report(job.stream, t)
	}

	// A worker goes on with further streams, because growing a new stack takes as long as counting a small stream.
	jobs := make(chan volumeJob)
	work := func(job volumeJob) error {
		t := newVolumeScan(v.Interval, v.Step)
		for more := true; more; job, more = <-jobs {
			if err := count(t, job); err != nil {
				return err
			}
		}
		return nil
	}

	// A scan has two numbers for each step, and a plan for each chunk.
	const stepBytes, chunkBytes = 16, 1 << 10
	var err error
	atOnce := newVolumeScan(v.Interval, v.Step)
	for i := range streams {
		if atOnce.addTotalled(streams[i].Chunks, r.engine) {
			totalledVolumes.Taken(1)
			if err = cmp.Or(ctx.Err(), report(&streams[i], atOnce)); err != nil {
				break
			}
			continue
		}
		job := volumeJob{stream: &streams[i], ticket: &blockplan.Ticket{}}
		bytes := stepBytes*len(grid.bytes) + chunkBytes*len(streams[i].Chunks)
		if err = scans.Enter(job.ticket, int64(bytes), true); err != nil {
			break
		}
		select {
		case jobs <- job:
		default:
			g.Go(func() error { return work(job) })
		}
	}
	close(jobs)
	return cmp.Or(g.Wait(), err)
}

// volumeJob is a stream that the window of scans has admitted.
type volumeJob struct {
	stream *logql.Stream
	ticket *blockplan.Ticket
}

// stream counts a stream, each entry once, but for what an index says of chunks.
func (r *volumeReader) stream(ctx context.Context, t *volumeScan, s *logql.Stream) error {
	all := make([]blockplan.Chunk, len(s.Chunks))
	for i, c := range s.Chunks {
		all[i] = blockplan.NewChunk(c)
	}
	if r.estimated {
		var err error
		if all, err = r.estimateStored(ctx, t, s.Labels, all); err != nil {
			return err
		}
	}
	slices.SortStableFunc(all, func(a, b blockplan.Chunk) int { return cmp.Compare(a.First, b.First) })

	// Only the plan of the first chunk is kept: most streams have one chunk, and some have too many to keep all plans.
	var first blockplan.Plan
	chunks := all[:0]
	for len(all) > 0 {
		e, err := r.planner.Estimate(ctx, s.Labels, all)
		if err != nil {
			return err
		}
		if len(chunks) == 0 {
			first = e.First
		}
		for i := range all[:e.Chunks] {
			if e.ByIndex {
				t.addSized(&all[i])
			} else {
				chunks = append(chunks, all[i])
			}
		}
		all = all[e.Chunks:]
	}
	t.opened = int64(len(chunks))

	if err := r.runs(ctx, t, s, chunks, first); err != nil {
		return err
	}
	t.finish()
	return nil
}

// runs plans the runs of a stream's sorted chunks one after the other, and reads those that need lines side by side.
// first is the plan of the first chunk, or has no index.
func (r *volumeReader) runs(
	ctx context.Context, t *volumeScan, s *logql.Stream, chunks []blockplan.Chunk, first blockplan.Plan,
) error {
	var reading errgroup.Group
	var counting sync.Mutex
	for len(chunks) > 0 {
		n := overlapping(chunks)
		run := &volumeRun{planner: r.planner, stream: s, scan: t, counting: &counting, chunks: chunks[:n]}
		chunks = chunks[n:]
		bytes, err := run.plan(ctx, first)
		first = blockplan.Plan{}
		if err == nil && bytes > 0 {
			err = r.reads.Enter(&run.ticket, bytes, true)
		}
		if err != nil {
			return cmp.Or(reading.Wait(), err)
		}
		if bytes == 0 {
			continue
		}

		read := func() error {
			defer r.reads.Leave(&run.ticket)
			return run.read(ctx, r.reads)
		}
		if len(chunks) == 0 {
			err := read()
			return cmp.Or(reading.Wait(), err)
		}
		reading.Go(read)
	}
	return reading.Wait()
}

// overlapping returns how many chunks, from the first on, hang together in time.
func overlapping(chunks []blockplan.Chunk) int {
	n := 1
	for last := chunks[0].Last; n < len(chunks) && chunks[n].First <= last; n++ {
		last = max(last, chunks[n].Last)
	}
	return n
}

// volumeRun has chunks of a stream that may share entries with each other, but with no other chunk.
type volumeRun struct {
	planner *blockplan.Planner
	stream  *logql.Stream
	// counting guards scan, which all runs of the stream share.
	counting *sync.Mutex
	scan     *volumeScan
	ticket   blockplan.Ticket

	chunks []blockplan.Chunk
	// unindexed are the chunks that have to be opened before their blocks are known.
	unindexed []*blockplan.Chunk
	// steps are the blocks that are not counted yet.
	steps []blockplan.Step
}

// plan plans the chunks, counts what needs no fetch, and returns the bytes that the rest has to fetch.
func (r *volumeRun) plan(ctx context.Context, first blockplan.Plan) (bytes int64, err error) {
	for i := range r.chunks {
		c := &r.chunks[i]
		if !r.scan.interval.Overlaps(c.First, c.Last) {
			continue
		}
		plan := first
		if i > 0 || plan.Index == nil {
			if plan, err = r.planner.Plan(ctx, r.stream.Labels, c, nil); err != nil {
				return 0, err
			}
		}
		if plan.Index == nil {
			r.unindexed = append(r.unindexed, c)
			bytes += r.planner.FetchBytes(c, &plan)
		}
		r.add(plan.Steps)
	}
	if len(r.unindexed) > 0 {
		return bytes, nil
	}
	r.countWithoutLines()
	return blockplan.FetchBytes(r.steps), nil
}

func (r *volumeRun) add(steps []blockplan.Step) {
	if len(r.steps) > 0 {
		steps = append(r.steps, steps...)
	}
	r.steps = steps
}

// countWithoutLines counts the blocks that statistics or columns answer, and keeps the other steps.
func (r *volumeRun) countWithoutLines() {
	blockplan.SortSteps(r.steps)
	steps := r.planner.Untangle(nil, r.stream.Labels, r.steps, math.MinInt64, math.MaxInt64, false)
	r.counting.Lock()
	defer r.counting.Unlock()

	r.steps = steps[:0]
	for i := range steps {
		s := &steps[i]
		r.scan.density = blockplan.Density(steps[i : i+1])
		switch s.Access {
		case blockplan.Stats:
			r.addTotals(s)
			continue
		case blockplan.Columns:
			why := r.scan.addColumns(s.Described)
			if why == blockplan.NoReason {
				continue
			}
			s.FallBack(why)
		}
		r.steps = append(r.steps, *s)
	}
}

func (r *volumeRun) addTotals(s *blockplan.Step) {
	entries, bytes := r.planner.Totals(s)
	r.scan.put(r.scan.at(s.First), bytes, entries)
}

// read fetches and counts what plan has left.
func (r *volumeRun) read(ctx context.Context, window *blockplan.Window) error {
	for _, c := range r.unindexed {
		var plan blockplan.Plan
		if err := r.planner.Fetch(ctx, r.stream.Labels, c, &plan); err != nil {
			return err
		}
		r.add(plan.Steps)
	}
	if len(r.unindexed) > 0 {
		r.countWithoutLines()
	}
	steps, err := r.planner.Read(ctx, r.stream.Labels, r.steps)
	if window.Fetched(&r.ticket); err != nil {
		return err
	}

	slot := cpupool.NewSlot(ctx)
	defer slot.Release()
	for len(steps) > 0 {
		if err := slot.Acquire(); err != nil {
			return err
		}
		n, _ := blockplan.Chain(steps)
		if err := r.countChain(steps[:n]); err != nil {
			return err
		}
		steps = steps[n:]
	}
	return nil
}

// countChain counts blocks that are read and hang together in time.
func (r *volumeRun) countChain(chain []blockplan.Step) error {
	r.counting.Lock()
	defer r.counting.Unlock()

	r.scan.density = blockplan.Density(chain)
	switch {
	case len(chain) > 1:
		return r.scan.merge(chain)
	case chain[0].Access == blockplan.Stats:
		r.addTotals(&chain[0])
		return nil
	}
	return r.scan.lines(chain[0].Block)
}
