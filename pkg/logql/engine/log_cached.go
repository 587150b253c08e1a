package engine

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sync/errgroup"

	"logstore/pkg/logql/blockcache"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model"
)

// A log query reads the cached blocks of stored chunks before anything else, in rounds. The first round covers the time
// in which these blocks probably have enough entries for the limit, and each further round goes twice as far. So few
// entries are processed in vain, and the threshold is close before the first chunk is planned.

const (
	// roundSlack lengthens the first round, because a second one reads each block again.
	roundSlack = 1.1
	// entriesPerWorker is how many entries of a round are worth a goroutine, if stages process them.
	entriesPerWorker = 2048
)

// cachedBlock is a cached block that was read up to edge, exclusively.
type cachedBlock struct {
	*blockcache.Block
	stream *stream
	place  entryPosition
	edge   int64
	// alone is set if no other block of the stream shares its time.
	alone bool
	// results is nil unless all entries pass unchanged, and their labels depend only on their metadata.
	results *blockcache.Results
}

func (r *logRun) newCachedBlock(item *logItem, c blockcache.Chunk, b *blockcache.Block, number int) cachedBlock {
	block := cachedBlock{
		Block:  b,
		stream: item.stream,
		place:  entryPosition{chunk: item.position, block: int32(number)},
		edge:   r.cache.begin,
	}
	if r.pipe.Trivial() && r.inOnePeriod(c.Bounds) {
		block.results = c.Results
	}
	return block
}

// inOnePeriod reports whether the same rule of levels holds for all entries of some blocks.
func (r *logRun) inOnePeriod(blocks []blockcache.Bounds) bool {
	first, last := blocks[0].First, blocks[0].Last
	for _, b := range blocks {
		first, last = min(first, b.First), max(last, b.Last)
	}
	return !slices.ContainsFunc(r.req.Levels.BeforeV13, func(period model.Interval) bool {
		covers := period.Start <= first && last < period.End
		return period.Overlaps(first, last) && !covers
	})
}

// takeCached returns the cached blocks of the queued chunks. A chunk stays in the queue for its other blocks.
func (r *logRun) takeCached() (blocks []cachedBlock) {
	if r.q.blocks.Empty() {
		return nil
	}
	defer r.q.cpu.Release()
	r.cache.served = map[*blockplan.Chunk]blockcache.Chunk{}
	left := r.chunks.items[:0]
	for i := range r.chunks.items {
		if !r.q.cpu.Work(chunkCost) {
			break
		}
		item := &r.chunks.items[i]
		found := r.lookUp(item)
		if len(found.Blocks) == 0 {
			left = append(left, *item)
			continue
		}
		if blocks == nil {
			blocks = make([]cachedBlock, 0, min(len(r.chunks.items)-i, 1024))
		}
		for _, b := range found.Blocks {
			block := r.newCachedBlock(item, found, b, b.Number)
			block.alone = len(item.stream.chunks) == 1 && !found.Overlapped(b)
			blocks = append(blocks, block)
		}
		if edge, ok := r.uncachedEdge(found); ok {
			item.edge, r.cache.served[item.chunk] = edge, found
			left = append(left, *item)
		} else {
			r.q.acct.chunks.Add(1)
		}
	}
	r.chunks.items = left
	storedBlocksCached.Taken(len(blocks))
	return blocks
}

func (r *logRun) lookUp(item *logItem) blockcache.Chunk {
	if r.mayBeCached(item) {
		if key, ok := r.cache.storedKey(item); ok {
			return r.cache.Get(&key, r.span)
		}
	}
	return blockcache.Chunk{}
}

// uncachedEdge returns the best time of a chunk's blocks that are in the span and not cached, if there are any.
func (r *logRun) uncachedEdge(c blockcache.Chunk) (best int64, ok bool) {
	for number, b := range c.Bounds {
		edge, _ := r.edgesOf(b.First, b.Last)
		if r.span.Overlaps(b.First, b.Last) && (!ok || r.order.better(edge, best)) && !c.Has(number) {
			best, ok = edge, true
		}
	}
	return best, ok
}

// dropServed removes the steps of the blocks that takeCached has returned from the plan of their chunk.
func (r *logRun) dropServed(item *logItem, plan *blockplan.Plan) error {
	if r.cache == nil || len(plan.Steps) == 0 {
		return nil
	}
	served, ok := r.cache.served[item.chunk]
	if !ok {
		return nil
	}
	if !slices.Equal(served.Bounds, boundsOf(plan.Index, plan.Opened)) {
		key, _ := r.cache.storedKey(item)
		r.q.blocks.Forget(&key)
		return fmt.Errorf("%w: the cached data came from a copy of the chunk with a different block layout",
			blockcache.ErrUnusable)
	}
	plan.Steps = slices.DeleteFunc(plan.Steps, func(s blockplan.Step) bool { return served.Has(s.Number) })
	return nil
}

// readRounds collects the wanted entries of cached blocks.
func (r *logRun) readRounds(ctx context.Context, blocks []cachedBlock, top *topEntries) error {
	begin, end := r.cache.begin, r.cache.end
	perNanosecond := 0.0
	for i := range blocks {
		if b := &blocks[i]; b.First <= begin && begin <= b.Last {
			perNanosecond += float64(b.Entries) / (float64(b.Last-b.First) + 1)
		}
	}
	spanLength := float64(uint64(r.span.End - r.span.Start))
	if r.pipe.Trivial() {
		top.expect(roundSlack * perNanosecond * spanLength)
	}
	for length := roundSlack * float64(r.collector.perBlock()) / perNanosecond; len(blocks) > 0; length *= 2 {
		until := end
		if length < spanLength/2 {
			until = begin + int64(r.order.directed(1))*int64(length)
		}
		workers := 1
		if !r.pipe.Trivial() {
			workers += int(min(perNanosecond*min(length, spanLength)/entriesPerWorker, float64(len(r.idle)-1)))
		}
		if err := r.readRound(ctx, blocks, until, workers); err != nil || until == end {
			return err
		}
		blocks = slices.DeleteFunc(blocks, func(b cachedBlock) bool {
			return r.order.better(end, b.edge) || !r.wanted(b.edge)
		})
	}
	return nil
}

// readRound collects the entries of cached blocks up to a time.
func (r *logRun) readRound(ctx context.Context, blocks []cachedBlock, until int64, workers int) error {
	var collecting sync.Mutex
	var taken atomic.Int64
	work := func(reader *logReader) error {
		defer taken.Store(int64(len(blocks))) // After an error the other workers stop, too.
		if err := reader.acquire(ctx); err != nil {
			return err
		}
		defer reader.slot.Release()
		for i := taken.Add(1) - 1; i < int64(len(blocks)); i = taken.Add(1) - 1 {
			reader.reset()
			if err := reader.readCached(&blocks[i], until); err != nil {
				return err
			}
			_ = r.q.acct.hold(-reader.held) // Releasing never fails.
			collecting.Lock()
			err := r.collector.add(reader.entries)
			collecting.Unlock()
			if err != nil {
				return err
			}
		}
		return nil
	}
	if workers == 1 {
		return work(r.idle[0])
	}
	var group errgroup.Group
	for _, reader := range r.idle[:workers] {
		group.Go(func() error { return work(reader) })
	}
	return group.Wait()
}

// findUnflushed returns the cached entries of an item's block, if its chunk has no key of its own.
func (r *logRun) findUnflushed(item *logItem) (b cachedBlock, ok bool) {
	if !r.mayBeCached(item) || r.q.blocks.Empty() {
		return b, false
	}
	if _, stored := r.cache.storedKey(item); stored {
		return b, false
	}
	key, ok := r.cache.unflushedKey(item)
	if !ok {
		return b, false
	}
	found := r.cache.Get(&key, r.span)
	if len(found.Blocks) == 0 {
		return b, false
	}
	unflushedBlocksCached.Taken(1)
	return r.newCachedBlock(item, found, found.Blocks[0], item.steps[0].Number), true
}

// readCached makes the entries of a cached block that pass, up to a time, and moves its edge on. It reads whole
// timestamps, and leaves duplicates to the collector.
func (r *logReader) readCached(b *cachedBlock, until int64) error {
	run := r.run
	if threshold := run.collector.threshold(); run.order.better(threshold, until) {
		until = threshold
	}
	if run.order.better(until, b.edge) {
		return nil
	}
	if err := run.cache.Read(b.Block, min(b.edge, until), max(b.edge, until), &r.cached); err != nil {
		run.q.blocks.Clear() // The disk is failing.
		return err
	}
	b.edge = r.cached.After
	if model.Direction(run.order) == model.Backward {
		b.edge = r.cached.Before
		slices.Reverse(r.cached.Entries)
	}

	bytes, err := r.takeCached(b)
	if err != nil {
		return err
	}
	acct := &run.q.acct
	acct.lines.Add(int64(r.seen))
	acct.passed.Add(int64(len(r.entries)))
	if !r.slot.Work(int(bytes)) || r.slot.Err() != nil {
		return r.slot.Err()
	}
	if b.Reader == run.reader() {
		return nil // An earlier page of this export has counted the whole block.
	}
	acct.bytes.Add(bytes)
	return acct.lim.Budget.Read(bytes, acct.lim)
}

// takeCached runs the pipeline on the entries that were read, and returns the bytes of their lines.
func (r *logReader) takeCached(b *cachedBlock) (bytes int64, _ error) {
	all := r.cached.Entries
	timestamps, limit := 0, r.run.collector.perBlock()
	for i := range all {
		e := &all[i]
		isTie := timestamps > 0 && r.entries[len(r.entries)-1].ts == e.Timestamp
		if !isTie && timestamps == limit {
			b.edge = r.run.order.worst() // This block alone has filled the result.
			break
		}
		r.seen++
		bytes += int64(len(e.Line))
		if r.meta = e.Pairs(r.meta[:0]); len(r.meta) > 0 {
			r.run.q.acct.pairs.Add(metaBytes(r.meta))
		}
		line, res, ok := r.processCached(b, e)
		if !ok {
			continue
		}
		if !isTie {
			timestamps++
		}
		size := r.sizeOf(line, res)
		if err := r.count(size); err != nil {
			return 0, err
		}
		hasTies := i > 0 && all[i-1].Timestamp == e.Timestamp || i+1 < len(all) && all[i+1].Timestamp == e.Timestamp
		made := entry{
			stream: b.stream,
			ts:     e.Timestamp,
			place:  entryPosition{b.place.chunk, b.place.block, e.Index},
			unique: b.alone && !hasTies,
			line:   string(line),
			res:    res,
			size:   size,
		}
		if !made.unique {
			made.hash, made.lineHash = r.dupes.HashOf(e.Line, r.meta), xxhash.Sum64(e.Line)
		}
		r.entries = append(r.entries, made)
	}
	return bytes, nil
}

// processCached is pipeline.Stream.Process for a cached entry, whose metadata is in r.meta.
func (r *logReader) processCached(b *cachedBlock, e *blockcache.Entry) (line []byte, res *pipeline.Result, ok bool) {
	if b.results != nil {
		res = b.results.Get(e)
		if res != nil {
			return e.Line, res, true
		}
	}
	// Only entries that Select has returned are cached.
	line, res, ok = r.bind(b.stream).After(pipeline.Selected(e.Index)).Process(e.Timestamp, e.Line, r.meta)
	if ok && b.results != nil {
		b.results.Put(e, res)
	}
	return line, res, ok
}
