package store

import (
	"context"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// openCopy returns the chunk from its copy, or nil if its object has to be read.
func (p *chunkRef) openCopy(ctx context.Context, isTiny func() bool) *chunk.Chunk {
	return p.useCopy(ctx, p.loadCopy(ctx, isTiny))
}

// loadCopy returns the copy of the chunk, or nil. It may have deleted lines.
func (p *chunkRef) loadCopy(ctx context.Context, isTiny func() bool) *chunk.Chunk {
	if p.name.Sized && p.name.KB > 2*skipindex.MaxTinyBytes>>10 { // This size includes the symbols.
		return nil
	}
	skipIndexes, ref := p.store.skipIndexes, &p.name.ChunkRef
	if c := skipIndexes.CachedCopy(nil, ref, nil); c != nil {
		return c
	}
	return skipIndexes.FetchCopy(ctx, ref, p.queryBatch, isTiny)
}

// useCopy counts and returns a result of loadCopy, unless the guard refuses it.
func (p *chunkRef) useCopy(ctx context.Context, c *chunk.Chunk) *chunk.Chunk {
	if !p.mayUseCopy(c) {
		return nil
	}
	logql.FetchStatsOf(ctx).FromCache.Add(1)
	return c
}

// readCopy is Read from the copy of a tiny chunk. It returns nil if the chunk's object has to be read.
func (o *blockReads) readCopy(ctx context.Context, test *logql.EntryTest) *chunk.Chunk {
	p, searched := o.lc, false
	isRuledOut := func() (ruledOut bool) {
		if !searched && test != nil && test.TextTest != nil {
			ruledOut, searched = p.store.skipIndexes.CopyRulesOut(&p.name.ChunkRef, test.Predicates(), p.queryBatch)
		}
		return ruledOut
	}
	if isRuledOut() {
		return chunk.Placeholder(1)
	}
	c := p.loadCopy(ctx, func() bool { return true })
	// A copy that was just fetched can rule out its chunk, whatever was deleted. That costs less than the guard.
	if p.guard != nil && c != nil && isRuledOut() {
		return chunk.Placeholder(1)
	}
	return p.useCopy(ctx, c)
}

// CachedBlock implements logql.BlockIndex by the cached copy of the chunk.
func (o *blockReads) CachedBlock(pins *mapped.Pins) *chunk.Block {
	if c := o.lc.store.skipIndexes.CachedCopy(pins, &o.lc.name.ChunkRef, o.lc.queryBatch); o.lc.mayUseCopy(c) {
		return &c.Blocks[0]
	}
	return nil
}

// isTiny reports whether the chunk has a skip index that says so.
func (p *chunkRef) isTiny(ctx context.Context) bool {
	var pins mapped.Pins
	defer pins.Release()
	index, _ := p.store.skipIndexes.Read(ctx, &pins, p.name.ChunkRef, 0, p.queryBatch) // Only the context can fail.
	return index != nil && index.Tiny()
}

// ReadTinyChunk reads a chunk's object for SkipIndexes().CopyStored. Errors are those of a chunk.
func (s *Store) ReadTinyChunk(ctx context.Context, name schema.ChunkName) ([]byte, error) {
	return s.verifiedObject(ctx, name)
}
