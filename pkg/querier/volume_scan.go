package querier

import (
	"cmp"
	"context"
	"math"
	"slices"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

// volumeScan counts the entries of one stream per step.
type volumeScan struct {
	// slot is held while blocks are read.
	slot     *cpupool.Slot
	interval model.Interval
	// step is how long a step is, origin where the first begins: at or before the start of the interval, at a multiple
	// of the step.
	step, origin int64
	bytes        []int64
	entries      int64
	// texts are the names and values of metadata, per step; nil if there are none. density is how much of them comes
	// with a byte of the blocks that are being counted.
	texts   []float64
	density float64
	pairs   []model.Pair
	columns columnMemory
	// limits bound what all tallies of a request read.
	limits engine.Limits
	// sized counts the chunks that were taken from the index, opened those that were read.
	sized, opened int64
}

func newVolumeScan(interval model.Interval, step int64) *volumeScan {
	n, origin := int64(1), interval.Start
	if step > 0 {
		origin -= mod(origin, step)
		n = max(1, (interval.End-origin+step-1)/step)
	}
	return &volumeScan{interval: interval, step: step, origin: origin, bytes: make([]int64, n)}
}

// at returns the step of a timestamp within the interval.
func (t *volumeScan) at(ts int64) int64 {
	if t.step <= 0 {
		return 0
	}
	return (ts - t.origin) / t.step
}

func (t *volumeScan) add(ts int64, size int) {
	if t.interval.Contains(ts) {
		t.put(t.at(ts), int64(size), 1)
	}
}

// put counts entries of a step.
func (t *volumeScan) put(step, size int64, entries int) {
	t.bytes[step] += size
	t.entries += int64(entries)
	if t.density > 0 {
		if t.texts == nil {
			t.texts = make([]float64, len(t.bytes))
		}
		t.texts[step] += t.density * float64(size)
	}
}

// pairSize is what a pair of metadata counts in each entry, as in chunks and in Loki's index. Its name and value count
// once a chunk, however often they come; they are spread over the chunk's entries.
const pairSize = 8

// empty reports whether nothing of the stream is in the interval.
func (t *volumeScan) empty() bool { return t.entries == 0 && t.sized == 0 }

// stream counts a stream, each entry once, but for what an index says of chunks.
func (t *volumeScan) stream(ctx context.Context, s *logql.Stream) error {
	all := slices.Clone(s.Chunks)
	slices.SortStableFunc(all, func(a, b logql.LazyChunk) int {
		x, _ := a.Bounds()
		y, _ := b.Bounds()
		return cmp.Compare(x, y)
	})
	chunks := make([]logql.LazyChunk, 0, len(all))
	for len(all) > 0 {
		n := entangled(all)
		taken, err := t.takeSized(ctx, all[:n])
		if err != nil {
			return err
		}
		if !taken {
			chunks = append(chunks, all[:n]...)
		}
		all = all[n:]
	}
	t.opened = int64(len(chunks))
	for len(chunks) > 0 {
		n := overlapping(chunks)
		if err := t.run(ctx, chunks[:n]); err != nil {
			return err
		}
		chunks = chunks[n:]
	}
	for i, n := range t.texts {
		t.bytes[i] += int64(math.Round(n))
	}
	return nil
}

// overlapping returns how many chunks, from the first on, hang together in time.
func overlapping(chunks []logql.LazyChunk) int {
	_, last := chunks[0].Bounds()
	for n := 1; n < len(chunks); n++ {
		first, through := chunks[n].Bounds()
		if first > last {
			return n
		}
		last = max(last, through)
	}
	return len(chunks)
}

// volumeBlock is a block of a chunk: one that was opened, or one of a block index.
type volumeBlock struct {
	first, last int64
	// chunk has the block if the chunk is open; otherwise blockIndex describes it.
	chunk      *chunk.Chunk
	blockIndex logql.BlockIndex
	number     int
	// size is that of the block, texts its part of the chunk's names and values of metadata.
	size, texts float64
	// masked is set if some entries may be hidden.
	masked bool
}

// shareTexts gives the blocks of a chunk their parts of its names and values of metadata. all is the size of the
// chunk's blocks.
func shareTexts(parts []volumeBlock, texts, all int) {
	if texts == 0 || all == 0 {
		return
	}
	for i := range parts {
		parts[i].texts = parts[i].size * float64(texts) / float64(all)
	}
}

// densityOf returns how much of names and values comes with a byte.
func densityOf(parts []volumeBlock) float64 {
	size, texts := 0.0, 0.0
	for i := range parts {
		size += parts[i].size
		texts += parts[i].texts
	}
	if texts == 0 {
		return 0
	}
	const fine = 1 << 16 // multiples of a power of two add up to the same in any order
	return math.Round(texts/size*fine) / fine
}

// run counts chunks that may share entries. A block that overlaps no other is counted by itself, by its description if
// that says enough; others are read side by side, and what is in several of them counts once.
func (t *volumeScan) run(ctx context.Context, chunks []logql.LazyChunk) error {
	var parts []volumeBlock
	for _, p := range chunks {
		if first, last := p.Bounds(); !t.interval.Overlaps(first, last) {
			continue
		}
		var err error
		if parts, err = t.parts(ctx, parts, p); err != nil {
			return err
		}
	}
	slices.SortStableFunc(parts, func(a, b volumeBlock) int { return cmp.Compare(a.first, b.first) })
	var wanted [][]volumeBlock
	for len(parts) > 0 {
		n, last := 1, parts[0].last
		for ; n < len(parts) && parts[n].first <= last; n++ {
			last = max(last, parts[n].last)
		}
		group := parts[:n]
		t.density = densityOf(group)
		if n > 1 || !t.described(&group[0]) {
			wanted = append(wanted, group)
		}
		parts = parts[n:]
	}
	if err := open(ctx, wanted); err != nil {
		return err
	}
	defer t.slot.Release()
	for _, group := range wanted {
		if err := t.slot.Acquire(); err != nil {
			return err
		}
		t.density = densityOf(group)
		if err := t.group(group); err != nil {
			return err
		}
	}
	return nil
}

// parts appends the blocks of a chunk that touch the interval.
func (t *volumeScan) parts(ctx context.Context, dst []volumeBlock, p logql.LazyChunk) ([]volumeBlock, error) {
	before, all := len(dst), 0
	parts, mask := skipindex.Columns, p.Mask()
	if mask != nil {
		parts |= mask.Parts()
	}
	if o, ok := p.(logql.LazyChunk); ok {
		blockIndex, err := o.BlockIndex(ctx, parts)
		if err != nil {
			return dst, err
		}
		if blockIndex != nil {
			blocks := blockIndex.Blocks()
			for i := range blocks {
				size := blockIndex.Size(i)
				all += size
				if b := &blocks[i]; b.Entries > 0 && t.interval.Overlaps(b.MinTime, b.MaxTime) {
					dst = append(dst, volumeBlock{first: b.MinTime, last: b.MaxTime, blockIndex: blockIndex, number: i, size: float64(size), masked: mask != nil && mask.Touches(b)})
				}
			}
			shareTexts(dst[before:], blockIndex.Texts(), all)
			return dst, nil
		}
	}
	c, err := p.Open(ctx)
	if err != nil {
		return dst, err
	}
	for i := range c.Blocks {
		b := &c.Blocks[i]
		all += b.Size
		if b.Entries > 0 && t.interval.Overlaps(b.MinTime, b.MaxTime) {
			dst = append(dst, volumeBlock{first: b.MinTime, last: b.MaxTime, chunk: c, number: i, size: float64(b.Size)})
		}
	}
	shareTexts(dst[before:], c.Texts(), all)
	return dst, nil
}

// open reads the blocks of block indexes, those of each in one go.
func open(ctx context.Context, groups [][]volumeBlock) error {
	numbers := map[logql.BlockIndex][]int{}
	for _, group := range groups {
		for _, p := range group {
			if p.chunk == nil {
				numbers[p.blockIndex] = append(numbers[p.blockIndex], p.number)
			}
		}
	}
	chunks := make(map[logql.BlockIndex]*chunk.Chunk, len(numbers))
	for blockIndex, list := range numbers {
		slices.Sort(list)
		c, err := blockIndex.Read(ctx, list)
		if err != nil {
			return err
		}
		chunks[blockIndex] = c
	}
	for _, group := range groups {
		for k := range group {
			if p := &group[k]; p.chunk == nil {
				p.number, _ = slices.BinarySearch(numbers[p.blockIndex], p.number)
				p.chunk = chunks[p.blockIndex]
			}
		}
	}
	return nil
}

// group counts blocks that are open and hang together in time.
func (t *volumeScan) group(parts []volumeBlock) error {
	if len(parts) == 1 {
		return t.block(&parts[0].chunk.Blocks[parts[0].number])
	}
	var all chunk.Chunk
	for _, p := range parts {
		all.Blocks = append(all.Blocks, p.chunk.Blocks[p.number])
	}
	it := chunk.Iterate(&all)
	defer it.Close()
	for it.Next() {
		size := len(it.Line()) + pairSize*len(it.Metadata())
		if err := t.limits.Budget.Read(int64(size), t.limits); err != nil {
			return err
		}
		t.add(it.Timestamp(), size)
	}
	return it.Err()
}

// block counts a block whose entries stand in no other. If it lies in one step, its table of contents is enough.
func (t *volumeScan) block(blk *chunk.Block) error {
	if blk.Entries == 0 || !t.interval.Overlaps(blk.MinTime, blk.MaxTime) {
		return nil
	}
	if blk.Size > 0 && t.within(blk.MinTime, blk.MaxTime) {
		t.put(t.at(blk.MinTime), int64(blk.Size), blk.Entries)
		return nil
	}
	b := chunk.GetBatch()
	defer chunk.PutBatch(b)
	if err := b.DecompressForScan(blk); err != nil {
		return err
	}
	if err := t.limits.Budget.Read(int64(len(b.Buf)), t.limits); err != nil {
		return err
	}
	if err := b.Decode(); err != nil {
		return err
	}
	for i, ts := range b.Ts {
		size := int(b.End[i] - b.Start[i])
		if b.Meta != nil {
			t.pairs = b.Metadata(i, t.pairs[:0])
			size += pairSize * len(t.pairs)
		}
		t.add(ts, size)
	}
	return nil
}

// columnMemory is used again for each described block.
type columnMemory struct {
	times   skipindex.Times
	lengths []uint64
	steps   []int64
}

// described counts a block that overlaps no other by its description. It reports false, having counted nothing, if that
// does not say enough.
func (t *volumeScan) described(p *volumeBlock) bool {
	if p.blockIndex == nil || p.masked {
		return false
	}
	b := &p.blockIndex.Blocks()[p.number]
	switch {
	case !b.Unique:
		return false
	case t.within(b.MinTime, b.MaxTime):
		size := b.LineBytes
		if b.MetaBytes > 0 {
			if size = int64(p.blockIndex.Size(p.number)); size == 0 {
				return false
			}
		}
		t.put(t.at(b.MinTime), size, b.Entries)
		return true
	}
	m := &t.columns
	var ok bool
	if !b.Times(&m.times) || !t.place() {
		return false
	}
	if m.lengths, ok = b.Lengths(m.lengths[:0]); !ok {
		return false
	}
	if b.MetaBytes > 0 {
		columns, complete := b.Columns(nil)
		if !complete {
			return false
		}
		for k := range columns {
			c := &columns[k]
			for i, value := range c.Index {
				if value > 0 {
					m.lengths[i] += pairSize
				}
			}
		}
	}
	for i, step := range m.steps {
		if step >= 0 {
			t.put(step, int64(m.lengths[i]), 1)
		}
	}
	return true
}

// within reports whether two timestamps and what is between them lie in one step of the interval.
func (t *volumeScan) within(first, last int64) bool {
	return t.interval.Contains(first) && t.interval.Contains(last) && t.at(first) == t.at(last)
}

// place finds the step of each entry of the described block, -1 for those outside of the interval. It reports false if
// the rounding of the timestamps hides on which side of a bound one of them is.
func (t *volumeScan) place() bool {
	m := &t.columns
	m.steps = m.steps[:0]
	for _, tick := range m.times.Ticks {
		last := tick * m.times.Unit
		first := last
		if !m.times.Exact {
			first = last - m.times.Unit + 1
		}
		switch {
		case t.within(first, last):
			m.steps = append(m.steps, t.at(first))
		case last < t.interval.Start || first >= t.interval.End:
			m.steps = append(m.steps, -1)
		default:
			return false
		}
	}
	return true
}
