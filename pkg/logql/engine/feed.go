package engine

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/cpupool"
	"logstore/internal/growstack"
	"logstore/pkg/logql/blockplan"
)

// feed brings the blocks of a scan to its workers. One goroutine, open, begins to plan and fetch the chunks in order.
// Another one, assemble, takes them in the same order, finds the blocks that overlap, and sends tasks. So the workers
// do not wait for the bucket, and the number of fetches does not depend on theirs.
type feed struct {
	*scan
	group *errgroup.Group
	// chunks bounds the chunks between open and assemble. merges bounds the tasks whose overlapping blocks are fetched;
	// it is a window of its own, because assemble must not wait for room that only assemble gives back.
	chunks   *blockplan.Window
	merges   *blockplan.Window
	openings chan *opened
	tasks    chan []task

	// The fields below belong to assemble. batch has tasks that are not sent yet, with so many entries.
	batch      []task
	entries    int
	untangling sync.WaitGroup
}

// opened is a chunk that is being opened.
type opened struct {
	stream *stream
	// next is the first timestamp of the stream's next chunk; the largest one if none may share a timestamp with those
	// up to this one.
	next   int64
	ticket blockplan.Ticket
	// done is nil if nothing had to be fetched.
	done chan struct{}
	plan blockplan.Plan
	// held is the memory of the plan.
	held int64
	err  error
}

const (
	// maxBatched is how many entries of small blocks are sent to a worker at once.
	maxBatched = 4096
	// maxOpenings bounds the chunks that wait behind a fetch, however little memory they take.
	maxOpenings = 1 << 14
	// openedBytes is about the memory of an opened chunk without its steps: mostly its decoded skip index.
	openedBytes = 1 << 10
)

func newFeed(ctx context.Context, s *scan, group *errgroup.Group, streams []*stream) *feed {
	chunks := 0
	for _, st := range streams {
		chunks += len(st.chunks)
	}
	return &feed{
		scan:     s,
		group:    group,
		chunks:   s.q.newWindow(ctx),
		merges:   s.q.newWindow(ctx),
		openings: make(chan *opened, min(chunks, maxOpenings)),
		tasks:    make(chan []task, 2*s.q.workers),
	}
}

// close must be called after all goroutines of the group have ended.
func (f *feed) close() {
	f.chunks.Close()
	f.merges.Close()
}

// open begins to open chunks. Where block indexes can spare reads, all streams' chunks of a day are opened before those
// of the next: the skip indexes of a day's chunks may be in the same bundles, which are read once if memory holds those
// of a day or two. A scan that may end at a checkpoint has the same order.
func (f *feed) open(ctx context.Context, streams []*stream) error {
	growstack.Grow()
	defer close(f.openings)
	pool := newWorkerPool(f.group.Go)
	defer pool.close()

	const never = int64(math.MaxInt64)
	day, from := never, make([]int, len(streams))
	if f.planner.UsesSkipIndexes() || f.early != nil {
		day = math.MinInt64
	}
	reached := int64(math.MinInt64)
	for {
		upcoming := never
		for i, st := range streams {
			to := stretch(st.chunks, from[i], day)
			if err := f.openStretch(ctx, pool, st, st.chunks[from[i]:to]); err != nil {
				return err
			}
			if to > 0 {
				reached = max(reached, st.chunks[to-1].First)
			}
			if from[i] = to; to < len(st.chunks) {
				upcoming = min(upcoming, st.chunks[to].First)
			}
		}
		if upcoming == never || f.early.reached(reached, upcoming) {
			return nil
		}
		day = dayOf(upcoming)
	}
}

// dayOf returns the number of the day of a timestamp. Later days have larger ones.
func dayOf(ts int64) int64 { return ts / int64(24*time.Hour) }

// stretch returns the end of the chunks, in order and from one on, that begin on a day or before, and of later ones
// that share a timestamp with such a one: the remaining chunks do not overlap these.
func stretch(chunks []blockplan.Chunk, from int, day int64) int {
	last := int64(math.MinInt64)
	to := from
	for ; to < len(chunks) && (dayOf(chunks[to].First) <= day || chunks[to].First <= last); to++ {
		last = max(last, chunks[to].Last)
	}
	return to
}

// openStretch begins to open chunks of a stream that share no timestamp with its others.
func (f *feed) openStretch(ctx context.Context, pool *workerPool, st *stream, chunks []blockplan.Chunk) error {
	if len(chunks) == 1 && mayBeStored(&chunks[0]) {
		// The skip indexes of slow streams have mostly come with those of other streams by now. The lines of a chunk
		// in memory would only be searched again.
		chunks = f.q.excludeChunks(f.planner, st, chunks)
	}

	shared := blockplan.SharedBy(chunks)
	for i := range chunks {
		o := &opened{stream: st, next: math.MaxInt64}
		if i+1 < len(chunks) {
			o.next = chunks[i+1].First
		}
		if err := f.begin(ctx, pool, o, &chunks[i], shared); err != nil {
			return err
		}
		select {
		case f.openings <- o:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// mayBeStored reports whether a chunk may be in the bucket. A mask hides its reference.
func mayBeStored(c *blockplan.Chunk) bool {
	_, stored := c.Identity().Ref()
	return stored || c.Mask() != nil
}

// begin plans a chunk if its skip index is in memory, and starts what has to be fetched. In most queries of recent data
// nearly no chunk needs a goroutine.
func (f *feed) begin(
	ctx context.Context, pool *workerPool, o *opened, c *blockplan.Chunk, shared blockplan.Shared,
) error {
	var planned bool
	if o.plan, planned = f.planner.Cached(o.stream.labels, c, shared); planned {
		unread := blockplan.FetchBytes(o.plan.Steps)
		if unread > 0 && workersCanRead(&o.plan) {
			readByWorkers.Taken(1)
			unread = 0
		}
		bytes := openedBytes + unread + blockplan.ColumnBytes(o.plan.Steps)
		if err := f.chunks.Enter(&o.ticket, bytes, unread > 0); err != nil {
			return err
		}
		if unread == 0 {
			return f.holdPlan(o)
		}
	} else if err := f.chunks.EnterUnsized(&o.ticket, openedBytes); err != nil {
		return err
	}

	o.done = make(chan struct{})
	pool.run(func() error {
		defer close(o.done)
		defer f.chunks.Fetched(&o.ticket)
		o.err = f.fetch(ctx, o, c, shared)
		return o.err
	})
	return nil
}

// workersCanRead reports whether the blocks that a plan needs are in memory. The workers then read them. For the few
// lines of a slow stream, a fetch in another goroutine costs more than their evaluation.
func workersCanRead(plan *blockplan.Plan) bool {
	return !slices.ContainsFunc(plan.Steps, func(s blockplan.Step) bool { return s.Unread() && !isResident(&s) })
}

// isResident reports whether the block of a step has been read, or can be without waiting.
func isResident(s *blockplan.Step) bool {
	if s.Block != nil {
		return true
	}
	return s.Index.Resident(s.Number) && !residentBlocksSwitch.Off()
}

// fetch plans a chunk unless begin has done so, and fetches the blocks that the plan needs.
func (f *feed) fetch(ctx context.Context, o *opened, c *blockplan.Chunk, shared blockplan.Shared) (err error) {
	if o.plan.Index == nil {
		if o.plan, err = f.planner.Plan(ctx, o.stream.labels, c, shared); err != nil {
			return err
		}
		bytes := f.planner.FetchBytes(c, &o.plan) + blockplan.ColumnBytes(o.plan.Steps)
		if err := f.chunks.Grow(&o.ticket, bytes); err != nil {
			return err
		}
	}
	if err := f.planner.Fetch(ctx, o.stream.labels, c, &o.plan); err != nil {
		return err
	}
	return f.holdPlan(o)
}

func (f *feed) holdPlan(o *opened) error {
	o.held = blockplan.Memory(o.plan.Steps)
	return f.q.acct.hold(o.held)
}

// assemble makes tasks of what was opened.
func (f *feed) assemble(ctx context.Context) error {
	defer close(f.tasks)
	defer f.untangling.Wait()

	emit := func(t task) error { return f.emit(ctx, t) }
	var a assembler
	for o := range f.openings {
		if err := f.await(ctx, o); err != nil {
			return err
		}
		f.q.acct.chunks.Add(1)
		f.q.acct.skipped.Add(int64(o.plan.RuledOut))
		f.chunks.Leave(&o.ticket)
		_ = f.q.acct.hold(-o.held) // Releasing never fails. The tasks that wait for workers are few.

		if a.stream != o.stream {
			a = assembler{stream: o.stream, low: math.MinInt64}
		}
		a.add(o.plan.Steps)
		if err := a.advance(o.next, emit); err != nil {
			return err
		}
	}
	return f.flush(ctx)
}

// await waits until a chunk is opened.
func (f *feed) await(ctx context.Context, o *opened) error {
	if o.done == nil {
		return nil
	}
	f.chunks.Hurry(&o.ticket)
	select {
	case <-o.done:
		return o.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// emit passes a task on to the workers, when all blocks that it needs are in memory.
func (f *feed) emit(ctx context.Context, t task) error {
	if t.tangled() {
		if slices.ContainsFunc(t.blocks, func(s blockplan.Step) bool { return !isResident(&s) || s.Columns != nil }) {
			return f.untangleLater(ctx, t)
		}
		t.blocks = f.planner.Untangle(nil, t.stream.labels, t.blocks, t.low, t.high, true)
	}

	f.batch = append(f.batch, t)
	for i := range t.blocks {
		if s := &t.blocks[i]; s.Block != nil || s.Unread() {
			f.entries += s.Entries()
		}
	}
	if f.entries >= maxBatched || len(f.batch) >= maxBatched/16 {
		return f.flush(ctx)
	}
	return nil
}

// untangleLater untangles a task in a goroutine, which sends it itself: that may decode columns and fetch blocks.
func (f *feed) untangleLater(ctx context.Context, t task) error {
	ticket := &blockplan.Ticket{}
	if err := f.merges.EnterUnsized(ticket, openedBytes); err != nil {
		return err
	}
	f.untangling.Add(1)
	f.group.Go(func() (err error) {
		defer f.untangling.Done()
		defer f.merges.Leave(ticket)

		slot, before := cpupool.NewSlot(ctx), len(t.blocks)
		t.blocks = f.planner.Untangle(slot, t.stream.labels, t.blocks, t.low, t.high, true)
		if slot.Release(); slot.Err() != nil {
			return slot.Err()
		}
		f.q.acct.columnar.Add(int64(before - len(t.blocks)))

		if err := f.merges.Grow(ticket, blockplan.FetchBytes(t.blocks)); err != nil {
			return err
		}
		if t.blocks, err = f.planner.Read(ctx, t.stream.labels, t.blocks); err != nil {
			return err
		}
		f.merges.Fetched(ticket)
		return f.send(ctx, []task{t})
	})
	return nil
}

func (f *feed) flush(ctx context.Context) error {
	batch := f.batch
	f.batch, f.entries = nil, 0
	if len(batch) == 0 {
		return nil
	}
	return f.send(ctx, batch)
}

func (f *feed) send(ctx context.Context, batch []task) error {
	select {
	case f.tasks <- batch:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
