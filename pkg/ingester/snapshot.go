package ingester

import (
	"math"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
)

// contentSnapshot is a snapshot of a chunk's content, which is read without the stream's lock. Its parts are in the
// order of their arrival.
type contentSnapshot struct {
	fragments []fragment
	spilling  []byte
	small     []byte
	blocks    []chunk.Block
	// descriptions are the skip indexes of the first blocks.
	descriptions []skipindex.Block
}

func (p *memChunk) contentLocked() contentSnapshot {
	p.smallShared, p.spillingShared = true, true
	c := contentSnapshot{fragments: p.fragments, spilling: p.spilling, small: p.small, descriptions: p.descriptions}
	if p.b != nil {
		c.blocks = p.b.Chunk().Blocks
	}
	return c
}

// description returns the skip index of one of the blocks. If it has none, the result has only its bounds.
func (c *contentSnapshot) description(block int) skipindex.Block {
	b := &c.blocks[block]
	if block < len(c.descriptions) && c.descriptions[block].Entries > 0 && b.Compressed() {
		return c.descriptions[block]
	}
	return boundsOf(b)
}

// boundsOf returns a skip index that excludes nothing.
func boundsOf(b *chunk.Block) skipindex.Block {
	return skipindex.Block{MinTime: b.MinTime, MaxTime: b.MaxTime, Entries: b.Entries}
}

// assembled is a snapshot of a memChunk as a chunk.Chunk. Its blocks do not depend on when its batches were spilled, so
// they are equal on all replicas.
type assembled struct {
	*chunk.Chunk
	content contentSnapshot
}

// assemble returns a snapshot of all entries of a chunk, with tenant and labels. blockSize is Config.BlockSize.
func (p *memChunk) assemble(blockSize int) (assembled, error) {
	return p.assembleWithin(blockSize, allTime)
}

var allTime = model.Interval{Start: math.MinInt64, End: math.MaxInt64}

// assembleWithin is assemble without the batches that have no entry in an interval. It does not read their pages.
func (p *memChunk) assembleWithin(blockSize int, within model.Interval) (assembled, error) {
	p.stream.mu.Lock()
	content := p.contentLocked()
	p.stream.mu.Unlock()

	blocks, err := p.assembleBlocks(&content, blockSize, within)
	if err != nil {
		return assembled{}, err
	}
	return assembled{Chunk: p.withBlocks(blocks), content: content}, nil
}

// withBlocks returns a chunk.Chunk that has some blocks of p.
func (p *memChunk) withBlocks(blocks []chunk.Block) *chunk.Chunk {
	return &chunk.Chunk{Labels: p.stream.whole(), Tenant: p.stream.tenant.name, Sequence: p.sequence, Blocks: blocks}
}

// assembleBlocks builds blocks of the batches of a snapshot, and appends the blocks of its builder.
func (p *memChunk) assembleBlocks(
	content *contentSnapshot, blockSize int, within model.Interval,
) ([]chunk.Block, error) {
	if len(content.fragments) == 0 && len(content.spilling) == 0 && len(content.small) == 0 {
		return content.blocks, nil
	}
	b := chunk.NewBuilder(p.version)
	withMetadata := p.version >= chunk.Version4
	var pairs []model.Pair
	admit := func(kind byte, batch []byte) []byte {
		if within != allTime && !hasEntryWithin(kind, batch, within, &pairs) {
			return nil
		}
		if kind == writeapi.KindWithMetadata && !withMetadata {
			b.Cut()
			withMetadata = true
		}
		if b.HeadSize() >= blockSize {
			batch = appendTies(b, blockSize, kind, batch, &pairs)
			if len(batch) > 0 {
				b.Cut()
			}
		}
		return batch
	}

	reader := fragmentReaders.Get().(*fragmentReader)
	defer fragmentReaders.Put(reader)
	for k := range content.fragments {
		f := &content.fragments[k]
		if !within.Overlaps(f.oldest, f.newest) {
			continue
		}
		data, err := reader.read(f)
		if err != nil {
			return nil, err
		}
		if err := appendSmallBatches(b, data, &pairs, admit); err != nil {
			return nil, err
		}
	}
	for _, data := range [...][]byte{content.spilling, content.small} {
		if err := appendSmallBatches(b, data, &pairs, admit); err != nil {
			return nil, err
		}
	}
	return append(b.Chunk().Blocks, content.blocks...), nil
}

// hasEntryWithin reports whether a batch has an entry in an interval. pairs is scratch memory. A damaged batch counts
// as having one, so that appending it reports the error.
func hasEntryWithin(kind byte, batch []byte, within model.Interval, pairs *[]model.Pair) bool {
	for len(batch) > 0 {
		ts, _, rest, err := chunk.ReadEntry(batch)
		if err == nil && kind == writeapi.KindWithMetadata {
			*pairs, rest, err = chunk.ReadPairs(rest, (*pairs)[:0])
		}
		if err != nil || within.Contains(ts) {
			return true
		}
		batch = rest
	}
	return false
}
