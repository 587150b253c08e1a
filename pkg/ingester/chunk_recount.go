package ingester

import (
	"math"

	"logstore/pkg/format/chunk"
)

// Pushes do not count a chunk whose entries have attributes or arrive out of order (chunkTotals): each chunk would need
// a set of its texts and one of its entries. A volume of many streams counts such a chunk by its parts instead, and
// keeps the result until the chunk grows. Fragments and sealed blocks have statistics, so only heads are walked, and
// Config.HeadLimit bounds that work.

// recounted is what queries have found out about a chunk of one size. It is replaced as a whole.
type recounted struct {
	// size is memChunk.size.
	size int
	// batchTexts is chunk.Chunk.Texts of the fragments and the batches together, or unknownTexts. The texts of several
	// fragments are on the disk, so only a plan finds them.
	batchTexts int
	// counted is set once the parts were counted. unique is set if they have no entry twice; totals are valid then.
	counted bool
	unique  bool
	totals  entryTotals
}

const unknownTexts = -1

// keepBatchTexts notes recounted.batchTexts of the chunk at some size.
func (p *memChunk) keepBatchTexts(size, texts int) {
	p.stream.mu.Lock()
	defer p.stream.mu.Unlock()
	known := p.summaries.recountAt(size) != nil
	if p.size == size && p.summaries.totals.covered != size && !known {
		p.summaries.keepRecount(&recounted{size: size, batchTexts: texts})
	}
}

// recount returns the totals of a chunk, unless it may have duplicates or its texts are not known.
func (p *memChunk) recount() (_ entryTotals, ok bool) {
	p.stream.mu.Lock()
	r := recounted{size: p.size, batchTexts: unknownTexts}
	if kept := p.summaries.recountAt(p.size); kept != nil {
		r = *kept
	}
	if r.counted {
		p.stream.mu.Unlock()
		return r.totals, r.unique
	}
	content := p.contentLocked()
	p.stream.mu.Unlock()

	parts := content.batchParts()
	if content.awaitsDescription() || (parts > 1 && r.batchTexts == unknownTexts) {
		return entryTotals{}, false
	}
	sum := content.sumParts()
	if parts <= 1 {
		r.batchTexts = sum.lastTexts
	}
	sum.Bytes += int64(r.batchTexts + (&chunk.Chunk{Blocks: content.blocks}).Texts())
	done := &recounted{size: r.size, counted: true, unique: !sum.mayRepeat && sum.Entries > 0, totals: sum.entryTotals}

	p.stream.mu.Lock()
	defer p.stream.mu.Unlock()
	if p.size == r.size && len(p.fragments) >= len(content.fragments) { // Otherwise a damaged page was dropped.
		p.summaries.keepRecount(done)
	}
	return done.totals, done.unique
}

// batchParts returns the number of fragments and of lists of batches. Each of them has its own texts.
func (c *contentSnapshot) batchParts() int {
	return len(c.fragments) + min(len(c.spilling), 1) + min(len(c.small), 1)
}

// awaitsDescription reports whether a sealed block has no statistics yet.
func (c *contentSnapshot) awaitsDescription() bool {
	for k := range c.blocks {
		if c.blocks[k].Compressed() && (k >= len(c.descriptions) || c.descriptions[k].Entries == 0) {
			return true
		}
	}
	return false
}

// partSum adds up the parts of a chunk in the order of their arrival. Its Bytes lack the texts.
type partSum struct {
	entryTotals
	// mayRepeat is set if a part may have an entry twice, or does not begin after the parts before it.
	mayRepeat bool
	// lastTexts is chunk.Chunk.Texts of the last fragment or list of batches.
	lastTexts int
}

func (s *partSum) add(first, last int64, entries, size int, unique bool) {
	s.mayRepeat = s.mayRepeat || !unique || first <= s.Last
	s.First, s.Last = min(s.First, first), max(s.Last, last)
	s.Entries += entries
	s.Bytes += int64(size)
}

// sumParts adds up all parts of a snapshot that does not await a description.
func (c *contentSnapshot) sumParts() partSum {
	s := partSum{entryTotals: entryTotals{First: math.MaxInt64, Last: math.MinInt64}}
	for k := range c.fragments {
		f := &c.fragments[k]
		s.add(f.oldest, f.newest, int(f.entries), int(f.blockSize), f.section.index.Block(int(f.number)).Unique)
		s.lastTexts = int(f.texts)
	}
	s.addBatches(c.spilling)
	s.addBatches(c.small)
	for k := range c.blocks {
		b := &c.blocks[k]
		if b.Compressed() {
			s.add(b.MinTime, b.MaxTime, b.Entries, b.Size, c.descriptions[k].Unique && b.Size > 0)
		} else {
			s.add(b.MinTime, b.MaxTime, b.Entries, b.Size, hasNoDuplicates(b))
		}
	}
	return s
}

// addBatches adds batches that are not spilled.
func (s *partSum) addBatches(batches []byte) {
	if len(batches) == 0 {
		return
	}
	l := entryLists.Get().(*entryList)
	defer l.release()
	if l.decode(batches, 0) != nil {
		s.mayRepeat = true // The plan reports the error.
		return
	}
	l.sort()
	s.add(l.entries[0].ts, l.entries[len(l.entries)-1].ts, len(l.entries), l.blockSize, !l.mayRepeat())
	s.lastTexts = l.texts()
}

// hasNoDuplicates walks a block that is not compressed.
func hasNoDuplicates(block *chunk.Block) bool {
	b := chunk.GetBatch()
	defer chunk.PutBatch(b)
	return b.Decompress(block) == nil && b.Decode() == nil && !b.HasDuplicates()
}
