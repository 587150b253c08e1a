package ingester

import (
	"context"

	"logstore/internal/mapped"
	"logstore/internal/membudget"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// chunkView is a lazy chunk of a query.
type chunkView struct {
	logql.Unindexed
	p     *memChunk
	key   string
	first int64
	last  int64
	size  int
	// digest is memChunk.digestLocked at the time of Select.
	digest    logql.Digest
	selection *viewSelection
}

// viewSelection is what the chunks of one Select have in common.
type viewSelection struct {
	// wanted has the entries that the query may read.
	wanted model.Interval
	// oneOfMany is set if the query has selected many streams.
	oneOfMany bool
	// blockSize is Config.BlockSize.
	blockSize int
	describer *describer
}

var _ logql.ReplicaChunk = (*chunkView)(nil)

// Key is the content key of the chunk's object, empty until it is encoded.
func (v *chunkView) Key() string { return v.key }

// Bounds returns the time range of the entries at the time of Select.
func (v *chunkView) Bounds() (first, last int64) { return v.first, v.last }

// Replica implements logql.LazyChunk.
func (v *chunkView) Replica() logql.ReplicaChunk { return v }

// Sizes implements logql.LazyChunk.
func (v *chunkView) Sizes(kind logql.SizeKind) logql.Sizes {
	if kind == logql.MemorySize {
		return logql.Sizes{Bytes: int64(v.size), Accuracy: logql.Estimated}
	}
	if kind == logql.Totals {
		if t, ok := v.totals(); ok {
			stats := skipindex.Stats{First: t.First, Last: t.Last, Entries: t.Entries}
			return logql.Sizes{Stats: stats, Bytes: t.Bytes, Accuracy: logql.Exact}
		}
	}
	return logql.Sizes{}
}

// Open returns a snapshot of the chunk. Blocks are not copied; the lines of a small chunk are.
func (v *chunkView) Open(ctx context.Context) (*chunk.Chunk, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c, err := v.p.assemble(v.selection.blockSize)
	return c.Chunk, err
}

// BlockIndex implements logql.LazyChunk.
func (v *chunkView) BlockIndex(ctx context.Context, pins *mapped.Pins, want skipindex.Parts) (logql.BlockIndex, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return v.CachedBlockIndex(pins, want), nil
}

// manyStreams is the default of Ingester.manyStreams.
const manyStreams = 64

// CachedBlockIndex implements logql.LazyChunk.
func (v *chunkView) CachedBlockIndex(_ *mapped.Pins, want skipindex.Parts) logql.BlockIndex {
	onlyColumns := want.Has(skipindex.Columns) && want&skipindex.Fields == 0
	return v.selection.describer.newMemIndex(v.p, onlyColumns, v.selection.oneOfMany)
}

// CanSkip implements logql.LazyChunk. It searches the head where it is, which costs less than a plan for it.
func (v *chunkView) CanSkip(predicates []skipindex.Predicate, first, last int64) (blocks int, ok bool) {
	p := v.p
	p.stream.mu.Lock()
	defer p.stream.mu.Unlock()
	hasUndescribed := p.spilling != nil || (p.b != nil && p.b.Blocks() > len(p.descriptions))
	if hasUndescribed {
		return 0, false
	}

	for k := range p.fragments {
		if f := &p.fragments[k]; f.oldest <= last && f.newest >= first {
			if f.section.index.MayContain(predicates) {
				return 0, false
			}
			blocks++
		}
	}
	for k := range p.descriptions {
		d := &p.descriptions[k]
		touches := d.Touches(first, last)
		if d.Entries == 0 || (touches && d.MayContain(predicates)) {
			return 0, false
		}
		if touches {
			blocks++
		}
	}

	oldest, newest, entries := p.smallOldest, p.smallNewest, p.smallEntries
	if p.b != nil {
		oldest, newest = p.b.HeadBounds()
		entries = p.b.HeadEntries()
	}
	if entries == 0 || oldest > last || newest < first {
		return blocks, true
	}
	return blocks + 1, !p.headMayContainLocked(predicates, first)
}

// ReplicaIndex implements logql.ReplicaChunk. It assembles blocks of the batches that the query may read. These count
// against the memory of the query.
func (v *chunkView) ReplicaIndex(ctx context.Context) (logql.ReplicaIndex, error) {
	all, err := v.p.assembleWithin(v.selection.blockSize, v.selection.wanted)
	if err != nil {
		return nil, err
	}
	copied := chunk.Chunk{Blocks: all.Blocks[:len(all.Blocks)-len(all.content.blocks)]}
	if err := membudget.LeaseHalf(ctx, int64(copied.Bytes())); err != nil {
		return nil, err
	}
	x := &memIndex{p: v.p, built: all.Blocks, blocks: make([]skipindex.Block, 0, len(all.Blocks))}
	for k := range copied.Blocks {
		x.blocks = append(x.blocks, boundsOf(&all.Blocks[k]))
	}
	for k := range all.content.blocks {
		x.blocks = append(x.blocks, all.content.description(k))
	}
	return replicaIndex{x}, nil
}

// replicaIndex is a memIndex that has only built blocks.
type replicaIndex struct{ *memIndex }

// ID implements logql.ReplicaIndex.
func (x replicaIndex) ID(block int) chunk.BlockID { return x.built[block].ID() }
