package engine

import (
	"cmp"
	"container/heap"
	"context"
	"slices"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// open opens the block index of a chunk if it has one, else the chunk; or reads blocks of a block index.
func (r *logRun) open(ctx context.Context, item logItem) logOutcome {
	o := logOutcome{item: item}
	if item.blockIndex != nil {
		o.chunk, o.err = item.blockIndex.Read(ctx, item.numbers)
		return o
	}
	if p, ok := item.lc.LazyChunk.(logql.LazyChunk); ok {
		if o.blockIndex, o.err = r.blockIndex(&item, fetching(ctx, p)); o.blockIndex != nil || o.err != nil {
			return o
		}
	}
	o.chunk, o.err = item.lc.Open(ctx)
	return o
}

// blockIndex returns the block index of a chunk with the parts that the query needs.
func (r *logRun) blockIndex(item *logItem, get func(skipindex.Parts) (logql.BlockIndex, error)) (logql.BlockIndex, error) {
	parts := r.pipe.Filters()
	if item.lc.surrounds(r.span.Start, r.span.End-1) {
		parts |= skipindex.Columns
	}
	return withFields(parts, r.columns.parts(), r.pipe.Predicates(item.stream.labels), get)
}

// remembered takes the block index of a chunk if it is in memory, which needs no goroutine.
func (r *logRun) remembered(item logItem) bool {
	p, ok := item.lc.LazyChunk.(logql.LazyChunk)
	if !ok || item.blockIndex != nil {
		return false
	}
	o := logOutcome{item: item}
	if o.blockIndex, _ = r.blockIndex(&item, fromMemory(p)); o.blockIndex == nil {
		return false
	}
	r.q.acct.chunks.Add(1)
	r.takeBlockIndex(&o)
	return true
}

// A chunk is read in runs of blocks, the best ones first, each longer than the one before: a query that finds enough in
// the first one has not read the rest. A query that drops lines begins with firstFiltered blocks, others with as many
// as have the lines.
const (
	firstFiltered = 4
	moreBlocks    = 4
)

// takeBlockIndex queues the blocks of a chunk that may hold what is wanted.
func (r *logRun) takeBlockIndex(o *logOutcome) {
	blocks := o.blockIndex.Blocks()
	predicates := r.pipe.Predicates(o.item.stream.labels)
	edge := func(i int) int64 { return r.edgeOf(blocks[i].MinTime, blocks[i].MaxTime) }
	var numbers []int
	for i := range blocks {
		b := &blocks[i]
		switch {
		case !b.Touches(r.span.Start, r.span.End-1) || !r.wanted(edge(i)):
		case r.skipsBlock(o.item.stream, i, b.MinTime):
		case !b.MayContain(predicates):
			r.q.acct.skipped.Add(1)
		default:
			numbers = append(numbers, i)
		}
	}
	numbers, kept := r.filterBlocks(o, numbers)
	slices.SortStableFunc(numbers, func(a, b int) int { return r.order.directed(cmp.Compare(edge(a), edge(b))) })
	n := firstFiltered
	if !r.eager {
		n = 0
		for entries := 0; n < len(numbers) && entries < r.collector.perBlock(); n++ {
			entries += blocks[numbers[n]].Entries
		}
		n = max(n, 1)
	}
	for more := false; len(numbers) > 0; n, more = n*moreBlocks, true {
		run := numbers[:min(n, len(numbers))]
		numbers = numbers[len(run):]
		best := edge(run[0])
		run = slices.Sorted(slices.Values(run))
		lines := 0
		for _, i := range run {
			lines += blocks[i].Entries
		}
		heap.Push(&r.chunks, logItem{
			edge: best, stream: o.item.stream, lc: o.item.lc, blockIndex: o.blockIndex, numbers: run, kept: kept, lines: lines, more: more,
		})
	}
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
