package engine

import (
	"cmp"
	"container/heap"
	"context"
	"slices"
	"unsafe"

	"logstore/pkg/logql/blockplan"
)

// open plans a chunk, or fetches some of its blocks. A chunk without a block index is fetched as a whole; but not by an
// item that is ahead and has no memory for it.
func (r *logRun) open(ctx context.Context, item logItem) logOutcome {
	o, stream := logOutcome{item: item}, item.stream.labels
	if item.steps != nil {
		if item.needsSequence {
			o.plan.Steps, o.err = r.planner.ReadWithSequence(ctx, stream, item.steps)
		} else {
			o.plan.Steps, o.err = r.planner.Read(ctx, stream, item.steps)
		}
		return o
	}
	if !item.whole {
		o.plan, o.err = r.planner.Plan(ctx, stream, item.chunk, nil)
		if o.plan.Index != nil || o.err != nil || item.ahead {
			return o
		}
	}
	o.err = r.planner.Fetch(ctx, stream, item.chunk, &o.plan)
	return o
}

// queuedBlockBytes is the memory of a block that waits to be read, without its contents.
const queuedBlockBytes = itemBytes + int64(unsafe.Sizeof(blockplan.Step{}))

// takeOpened queues what follows from the outcome of open.
func (r *logRun) takeOpened(o *logOutcome) error {
	item := o.item
	switch {
	case o.plan.Index != nil:
		return r.takePlan(item, &o.plan)
	case o.plan.Opened != nil:
		if err := r.dropServed(&item, &o.plan); err != nil {
			return err
		}
		if err := r.countPlan(o.plan.Steps); err != nil {
			return err
		}
	case item.steps == nil:
		item.whole, item.ahead, item.spare = true, false, 0
		heap.Push(&r.chunks, item)
	}

	for i := range o.plan.Steps {
		s := &o.plan.Steps[i]
		block := logItem{stream: item.stream, steps: o.plan.Steps[i : i+1], kept: item.kept, lines: s.Block.Entries}
		block.chunk, block.opened, block.position = item.chunk, o.plan.Opened, item.position
		block.needsSequence = item.needsSequence
		if item.needsSequence {
			block.position.sequence = s.Sequence
		}
		if block.edge, block.far = r.edgesOf(s.First, s.Last); r.wanted(block.edge) {
			heap.Push(&r.blocks, block)
		}
	}
	return nil
}

// countPlan counts a chunk that was planned, and the memory of its steps.
func (r *logRun) countPlan(steps []blockplan.Step) error {
	r.q.acct.chunks.Add(1)
	r.wave.planned++
	for i := range steps {
		r.wave.plannedLines += steps[i].Entries()
	}
	return r.q.acct.holdPlan(int64(len(steps)) * queuedBlockBytes)
}

// A chunk is read in runs of blocks, the best ones first, each longer than the one before: a query that finds enough in
// the first one has not read the rest. A query that drops lines begins with firstFiltered blocks, others with as many
// as have the lines.
const (
	firstFiltered = 4
	moreBlocks    = 4
)

// takePlan queues the blocks of a chunk that may hold what is wanted.
func (r *logRun) takePlan(item logItem, plan *blockplan.Plan) error {
	if err := r.dropServed(&item, plan); err != nil {
		return err
	}
	r.q.acct.skipped.Add(int64(plan.RuledOut))
	steps, kept := r.filterSteps(item.stream, plan.Steps)
	if err := r.countPlan(steps); err != nil {
		return err
	}
	slices.SortStableFunc(steps, func(a, b blockplan.Step) int {
		x, _ := r.edgesOf(a.First, a.Last)
		y, _ := r.edgesOf(b.First, b.Last)
		return r.order.directed(cmp.Compare(x, y))
	})

	n := firstFiltered
	if !r.eager {
		n = 0
		for entries := 0; n < len(steps) && entries < r.collector.perBlock(); n++ {
			entries += steps[n].Entries()
		}
		n = max(n, 1)
	}
	for more := false; len(steps) > 0; n, more = n*moreBlocks, true {
		n = min(n, len(steps))
		run := logItem{stream: item.stream, chunk: item.chunk, steps: steps[:n:n], kept: kept, more: more}
		run.position, run.needsSequence = item.position, item.needsSequence
		steps = steps[n:]
		first, last := run.steps[0].First, run.steps[0].Last
		for i := range run.steps {
			s := &run.steps[i]
			first, last = min(first, s.First), max(last, s.Last)
			run.lines += s.Entries()
		}
		run.edge, run.far = r.edgesOf(first, last)
		heap.Push(&r.chunks, run)
	}
	return nil
}

// sufficient reports whether the queued blocks that are not after the edge probably complete the result, estimated by
// the share of lines that passed so far. Until something was read there is no estimate, and the queued blocks are read
// first: how many blocks of a query that drops few lines are read must not depend on how fast they arrive.
func (r *logRun) sufficient(edge int64) bool {
	lines := 0
	for _, items := range [][]logItem{r.opening, r.reading, r.blocks.items} {
		for i := range items {
			if !r.order.better(edge, items[i].edge) {
				lines += items[i].lines
			}
		}
	}
	if r.seen == 0 {
		return lines > 0
	}
	return lines > 0 && float64(lines)*float64(r.passed)/float64(r.seen) >= float64(r.collector.perBlock())
}
