package ingester

import (
	"context"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/logql"
)

// memIndex is the block index of a snapshot of a chunk in memory. Its blocks are the fragments, then the batches that
// are not spilled, and then the blocks of the builder. Fragments and batches become a chunk.Block only when they are
// read.
type memIndex struct {
	p      *memChunk
	blocks []skipindex.Block
	// size is memChunk.size of the snapshot, or 0 if the index has only a part of the chunk.
	size int
	// describer gets the sealed blocks that are read and have no skip index. It may be nil.
	describer *describer

	fragments []fragment
	unspilled []unspilledBatches
	built     []chunk.Block
	// headRuns are the runs of the last built block, if that is the whole head block.
	headRuns []headRun
	// verbatim is set if all lines of unspilled are.
	verbatim bool
	// room is the array behind unspilled.
	room [2]unspilledBatches
}

// unspilledBatches are the batches of a small chunk that are in memory.
type unspilledBatches struct {
	data  []byte
	marks batchMarks
	// blockSize is chunk.Block.Size of the entries. It is an upper bound unless they are described.
	blockSize int
}

// newMemIndex returns the block index of a chunk. If the query wants only columns, a head with attributes gets them.
// So do the batches of any small chunk in a query of many streams: that spares a fetch for each stream.
func (d *describer) newMemIndex(p *memChunk, onlyColumns, oneOfMany bool) *memIndex {
	p.stream.mu.Lock()
	content := p.contentLocked()
	small := skipindex.Block{MinTime: p.smallOldest, MaxTime: p.smallNewest, Entries: p.smallEntries}
	verbatim, marks, size := p.verbatim, p.smallMarks, p.size
	runs := p.headBlockRunsLocked()
	var head headToDescribe
	if onlyColumns && (p.attributed || (oneOfMany && p.b == nil)) {
		head = p.headToDescribeLocked()
	}
	p.stream.mu.Unlock()

	x := &memIndex{p: p, describer: d, fragments: content.fragments, built: content.blocks, verbatim: verbatim}
	x.size, x.unspilled, x.headRuns = size, x.room[:0], runs
	x.blocks = make([]skipindex.Block, 0, len(x.fragments)+1+len(x.built))
	for k := range x.fragments {
		f := &x.fragments[k]
		x.blocks = append(x.blocks, f.section.index.Block(int(f.number)))
	}
	if n := len(content.spilling); n > 0 {
		x.addBatches(content.spilling, []headPiece{describeBatches(content.spilling, 0, n)})
	}
	switch {
	case len(content.small) == 0:
	case head.owner != nil:
		describe := func(from, to int) headPiece { return describeBatches(content.small, from, to) }
		x.addBatches(content.small, d.describeHead(p, head, describe))
	default:
		batches := unspilledBatches{data: content.small, marks: marks, blockSize: len(content.small)}
		x.unspilled = append(x.unspilled, batches)
		x.blocks = append(x.blocks, small)
	}
	for k := range x.built {
		x.blocks = append(x.blocks, content.description(k))
	}
	if head.owner != nil && len(x.built) > 0 {
		block := x.built[len(x.built)-1]
		describe := func(from, to int) headPiece { return describeHeadBlock(&block, from, to) }
		x.splitHeadBlock(&block, d.describeHead(p, head, describe))
	}
	return x
}

// addBatches adds the pieces of batches that are not spilled.
func (x *memIndex) addBatches(batches []byte, pieces []headPiece) {
	for k := range pieces {
		piece := &pieces[k]
		data := batches[piece.from:piece.to]
		x.unspilled = append(x.unspilled, unspilledBatches{data: data, blockSize: piece.blockSize})
		x.blocks = append(x.blocks, piece.index)
	}
}

// splitHeadBlock replaces the last block with its pieces.
func (x *memIndex) splitHeadBlock(head *chunk.Block, pieces []headPiece) {
	x.built, x.blocks = x.built[:len(x.built)-1], x.blocks[:len(x.blocks)-1]
	x.headRuns = nil
	for k := range pieces {
		x.built = append(x.built, pieces[k].blockOf(head))
		x.blocks = append(x.blocks, pieces[k].index)
	}
}

// Blocks implements logql.BlockIndex.
func (x *memIndex) Blocks() []skipindex.Block { return x.blocks }

// builtBlock returns a block of the builder, or nil if the number is that of batches.
func (x *memIndex) builtBlock(block int) *chunk.Block {
	if n := block - len(x.fragments) - len(x.unspilled); n >= 0 {
		return &x.built[n]
	}
	return nil
}

// Size implements logql.BlockIndex.
func (x *memIndex) Size(block int) int {
	if b := x.builtBlock(block); b != nil {
		return b.Size
	}
	if block < len(x.fragments) {
		return int(x.fragments[block].blockSize)
	}
	return x.unspilled[block-len(x.fragments)].blockSize
}

// Sum implements logql.BlockIndex.
func (x *memIndex) Sum(block int) (sum uint32, length int, ok bool) {
	if b := x.builtBlock(block); b != nil {
		return b.Sum(), b.Bytes(), b.Compressed()
	}
	return 0, 0, false
}

// Texts implements logql.BlockIndex. The columns of fragments and batches mostly have their names and values. If not,
// the entries are read.
func (x *memIndex) Texts() int {
	texts, exact := &textSet{seen: map[string]struct{}{}}, true
	for k := range len(x.fragments) + len(x.unspilled) {
		if addTextsOfColumns(texts, &x.blocks[k]) {
			continue
		}
		// After an error the result is an estimate. A query that reads the damaged block reports it.
		exact = x.addTextsOfEntries(texts, k) == nil && exact
	}
	if exact && x.size > 0 && len(x.fragments) > 0 {
		x.p.keepBatchTexts(x.size, texts.size)
	}
	return texts.size + (&chunk.Chunk{Blocks: x.built}).Texts()
}

// addTextsOfColumns adds the names and values of a block's metadata to a set, and reports whether these are all.
func addTextsOfColumns(texts *textSet, b *skipindex.Block) bool {
	if b.Unique && b.MetaBytes == 0 {
		return true
	}
	complete := true
	listed := b.EachMetadata(func(c *column.Column) {
		complete = complete && c.Values != nil
		texts.add(c.Name)
		for _, value := range c.Values {
			texts.add(value)
		}
	})
	return listed && complete
}

// addTextsOfEntries adds the names and values of the metadata in a fragment or in batches to a set.
func (x *memIndex) addTextsOfEntries(texts *textSet, block int) error {
	reader := fragmentReaders.Get().(*fragmentReader)
	defer fragmentReaders.Put(reader)
	entries := entryLists.Get().(*entryList)
	defer entries.release()

	batches, err := x.batches(reader, block)
	if err != nil {
		return err
	}
	if err := entries.decode(batches, 0); err != nil {
		return err
	}
	texts.addEntries(entries, true)
	return nil
}

// Resident implements logql.BlockIndex.
func (x *memIndex) Resident(block int) bool { return block >= len(x.fragments) }

// Release implements logql.BlockIndex. Only the blocks of batches are copies.
func (x *memIndex) Release(block int, read *chunk.Block) {
	if x.builtBlock(block) == nil {
		read.Recycle()
	}
}

// CachedBlock implements logql.BlockIndex.
func (x *memIndex) CachedBlock(*mapped.Pins) *chunk.Block { return nil }

// Read implements logql.BlockIndex.
func (x *memIndex) Read(_ context.Context, blocks []int, opts logql.ReadOptions) (*chunk.Chunk, error) {
	out := x.p.withBlocks(chunk.Placeholder(len(blocks)).Blocks)
	reader := fragmentReaders.Get().(*fragmentReader)
	defer fragmentReaders.Put(reader)
	builder := batchBuilder{test: opts.Test}

	for k, block := range blocks {
		if b := x.builtBlock(block); b != nil {
			out.Blocks[k] = *b
			if opts.Test != nil && block == len(x.blocks)-1 {
				out.Blocks[k] = headSince(b, x.headRuns, opts.Test.First)
			}
			if x.describer != nil && b.Compressed() && !x.blocks[block].Unique {
				x.describer.describeLater(x.p, block-len(x.fragments)-len(x.unspilled), *b)
			}
			continue
		}
		batches, err := x.batches(reader, block)
		if err != nil {
			return nil, err
		}
		var marks batchMarks
		if n := block - len(x.fragments); n >= 0 {
			marks = x.unspilled[n].marks
		}
		if err := builder.build(&out.Blocks[k], batches, marks, x.isVerbatim(block)); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// batches returns the batches of a block that is not of the builder.
func (x *memIndex) batches(reader *fragmentReader, block int) ([]byte, error) {
	if block < len(x.fragments) {
		return reader.read(&x.fragments[block])
	}
	return x.unspilled[block-len(x.fragments)].data, nil
}

// isVerbatim reports whether all lines of a fragment or of batches are known to be verbatim.
func (x *memIndex) isVerbatim(block int) bool {
	if block < len(x.fragments) {
		return x.fragments[block].section.index.Verbatim()
	}
	return x.verbatim
}

// batchBuilder builds blocks of batches for a query. The blocks share one table of symbols.
type batchBuilder struct {
	// test selects the entries that the query may want. It is nil if it wants all.
	test    *logql.EntryTest
	builder *chunk.Builder
}

// build makes one block of batches. It leaves dst unchanged if no line is wanted. verbatim is set if all lines are
// known to be.
func (b *batchBuilder) build(dst *chunk.Block, batches []byte, marks batchMarks, verbatim bool) error {
	l := entryLists.Get().(*entryList)
	defer l.release()
	if err := l.decodeCandidates(batches, marks, b.test, verbatim); err != nil {
		return err
	}

	wanted, size := l.entries[:0], 0
	for _, e := range l.entries {
		if b.test == nil || l.mayPass(&e, b.test, verbatim) {
			wanted = append(wanted, e)
			size += chunk.EntryBound + int(e.end-e.start) + pairSize*int(1+e.endPair-e.firstPair)
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	if b.builder == nil {
		b.builder = chunk.NewBuilder(chunk.Version4)
	}
	b.builder.Reserve(size)
	for _, e := range wanted {
		if err := b.builder.Append(e.ts, l.line(&e), l.pairs[e.firstPair:e.endPair]); err != nil {
			return err
		}
	}
	if _, block, ok := b.builder.Cut(); ok {
		*dst = block
	}
	return nil
}
