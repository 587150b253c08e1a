package ingester

import (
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

// assemble returns a snapshot of all entries of a chunk, with tenant and labels.
func (i *Ingester) assemble(p *memChunk) (assembled, error) {
	p.stream.mu.Lock()
	content := p.contentLocked()
	p.stream.mu.Unlock()

	blocks, err := i.assembleBlocks(p, &content)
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
func (i *Ingester) assembleBlocks(p *memChunk, content *contentSnapshot) ([]chunk.Block, error) {
	if len(content.fragments) == 0 && len(content.spilling) == 0 && len(content.small) == 0 {
		return content.blocks, nil
	}
	b := chunk.NewBuilder(p.version)
	withMetadata := p.version >= chunk.Version4
	before := func(kind byte) {
		if b.HeadSize() >= i.cfg.BlockSize || kind == writeapi.KindWithMetadata && !withMetadata {
			b.Cut()
			withMetadata = withMetadata || kind == writeapi.KindWithMetadata
		}
	}

	var pairs []model.Pair
	reader := fragmentReaders.Get().(*fragmentReader)
	defer fragmentReaders.Put(reader)
	for k := range content.fragments {
		data, err := reader.read(&content.fragments[k])
		if err != nil {
			return nil, err
		}
		if err := i.appendSmallBatches(b, data, &pairs, before); err != nil {
			return nil, err
		}
	}
	for _, data := range [...][]byte{content.spilling, content.small} {
		if err := i.appendSmallBatches(b, data, &pairs, before); err != nil {
			return nil, err
		}
	}
	return append(b.Chunk().Blocks, content.blocks...), nil
}
