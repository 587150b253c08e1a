package ingester

import (
	"fmt"
	"runtime"
	"slices"

	"logstore/internal/bufpool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/wal"
)

// smallBuffers is the buffer pool of small chunks: streams that are spilled repeatedly need many buffers. One that a
// reader may hold is left to the garbage collector.
var smallBuffers = bufpool.New(256, 20)

// smallChunk returns the size up to which a chunk keeps its batches as they were pushed: a quarter of a block. Beyond
// it they are moved to a builder. Tenants with very many streams have few entries in each, for which the overhead of a
// builder is too large.
func (i *Ingester) smallChunk() int { return i.cfg.BlockSize / 4 }

// spillItem is the part of a page that belongs to one chunk.
type spillItem struct {
	p        *memChunk
	seqs     seqSet
	fragment fragment
}

// spill collects the batches of small chunks for one page.
type spill struct {
	items []spillItem
	data  []byte
}

// takeLocked moves the batches of a small chunk to the page that is being collected. Until the page is written, queries
// read them from p.spilling.
func (w *spill) takeLocked(p *memChunk) {
	f := fragment{lo: uint32(len(w.data)), entries: uint32(p.smallEntries), oldest: p.smallOldest, newest: p.smallNewest}
	w.data = append(w.data, p.small...)
	f.hi = uint32(len(w.data))
	w.items = append(w.items, spillItem{p: p, seqs: p.fresh, fragment: f})
	p.spilling, p.spillingShared = p.small, p.smallShared
	p.small, p.smallShared, p.smallEntries = nil, false, 0
	p.fresh, p.checkpointing, p.segment = nil, p.segment, 0
}

// canSpillLocked reports whether a chunk has batches to spill, and no write to the log of checkpoints is in progress.
func (p *memChunk) canSpillLocked() bool {
	return len(p.small) > 0 && p.spilling == nil && p.checkpointing == 0 && p.state != chunkIndexed
}

// writeSpill writes a page and adds references to it to the chunks. If the write fails, the page stays in memory.
func (i *Ingester) writeSpill(w *spill) error {
	if len(w.items) == 0 {
		return nil
	}
	defer i.holdCheckpoints()()
	pg, seg, err := i.writePage(w)
	if err != nil {
		i.log.Error("cannot spill to disk, entries stay in memory", "err", err)
	}
	for k := range w.items {
		item := &w.items[k]
		p := item.p
		s := p.stream
		s.mu.Lock()
		if p.state != chunkIndexed {
			item.fragment.page = pg
			p.fragments = append(p.fragments, item.fragment)
			if seg == 0 {
				p.unlogged = lowest(p.unlogged, p.checkpointing)
			} else if p.checkpoint == 0 {
				p.checkpoint = seg
			}
		}
		if !p.spillingShared {
			smallBuffers.Put(p.spilling)
		}
		p.spilling, p.checkpointing = nil, 0
		i.accountLocked(p)
		s.mu.Unlock()
	}
	clear(w.items)
	w.items, w.data = w.items[:0], w.data[:0]
	return err
}

// writePage compresses the page and writes it to the log. The segment is 0 if the page is only in memory.
func (i *Ingester) writePage(w *spill) (*spillPage, uint64, error) {
	var record []byte
	if i.checkpoints != nil {
		record = appendPage(record, w)
	}
	head := len(record)
	record, err := pageEncoding.AppendCompress(record, w.data)
	if err != nil {
		panic(fmt.Sprintf("BUG: cannot compress a page: %v", err))
	}
	pg := &spillPage{size: len(w.data)}
	i.metrics.spilled(len(w.items), len(w.data))
	if i.checkpoints != nil {
		at, err := i.checkpoints.Append(record, wal.AnySegment)
		if err == nil {
			pg.file, err = i.segmentFile(at.Segment)
		}
		if err == nil {
			pg.offset, pg.skip = at.Offset, head-wal.HeaderSize
			return pg, at.Segment, nil
		}
		i.logFailed(err)
		pg.memory = slices.Clone(record[head:])
		return pg, 0, err
	}
	pg.memory = slices.Clone(record[head:])
	return pg, 0, nil
}

// segmentFile returns the file of a segment of checkpoints, which all pages in it share.
func (i *Ingester) segmentFile(seg uint64) (*segmentFile, error) {
	if i.lastFile != nil && i.lastFileSegment == seg {
		return i.lastFile, nil
	}
	f, err := i.checkpoints.OpenSegment(seg)
	if err != nil {
		return nil, err
	}
	i.lastFile, i.lastFileSegment = &segmentFile{f}, seg
	runtime.AddCleanup(i.lastFile, func(f wal.ReadOnlyFile) { _ = f.Close() }, f)
	return i.lastFile, nil
}

// appendSmall appends a batch to a small chunk.
func (p *memChunk) appendSmall(kind byte, data []byte, entries int, oldest, newest int64) {
	need := len(data) + 1 + 5
	if cap(p.small)-len(p.small) < need {
		bigger := append(smallBuffers.Get(len(p.small)+need), p.small...)
		if !p.smallShared {
			smallBuffers.Put(p.small)
		}
		p.small, p.smallShared = bigger, false
	}
	if p.smallEntries == 0 {
		p.smallOldest, p.smallNewest = oldest, newest
	}
	p.small = appendSmallBatch(p.small, kind, data)
	p.smallEntries += entries
	p.smallOldest, p.smallNewest = min(p.smallOldest, oldest), max(p.smallNewest, newest)
}

// promoteLocked moves the batches of a small chunk to a builder.
func (i *Ingester) promoteLocked(p *memChunk, pairs *[]model.Pair) {
	p.b = chunk.NewBuilder(p.version)
	p.withMetadata = p.version >= chunk.Version4
	small, shared := p.small, p.smallShared
	p.small, p.smallShared, p.smallEntries = nil, false, 0
	if err := i.appendSmallBatches(p.b, small, pairs, func(kind byte) { i.beforeBatchLocked(p, kind) }); err != nil {
		i.log.Error("BUG: cannot read back batch", "stream", p.stream.labels.String(), "err", err)
		i.metrics.lostBatches.Inc()
	}
	if !shared {
		smallBuffers.Put(small)
	}
}

// appendSmallBatches appends the encoded batches of a small chunk to a builder. before is called before each batch.
func (i *Ingester) appendSmallBatches(b *chunk.Builder, data []byte, pairs *[]model.Pair, before func(kind byte)) error {
	for len(data) > 0 {
		kind, run, rest, err := readSmallBatch(data)
		if err != nil {
			return err
		}
		before(kind)
		if err := appendBatch(b, kind, run, pairs); err != nil {
			return err
		}
		data = rest
	}
	return nil
}

// contentSnapshot is a snapshot of a chunk's content, which is read without the stream's lock.
type contentSnapshot struct {
	fragments       []fragment
	spilling, small []byte
	blocks          []chunk.Block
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

// assembled is a snapshot of a memChunk as a chunk.Chunk.
type assembled struct {
	*chunk.Chunk
	// small is the number of blocks that were built from batches and pages; those of the builder follow.
	small int
	// descriptions are the skip indexes of the builder's first blocks.
	descriptions []skipindex.Block
}

// assemble returns a snapshot of all entries of a chunk, with tenant and labels. It does not read the fragments in g
// again, which may be nil.
func (i *Ingester) assemble(p *memChunk, g *unspilled) (assembled, error) {
	s := p.stream
	s.mu.Lock()
	content := p.contentLocked()
	s.mu.Unlock()
	out := assembled{Chunk: &chunk.Chunk{Labels: s.whole(), Tenant: s.tenant.name, Blocks: content.blocks}, descriptions: content.descriptions}
	out.Sequence = p.sequence
	if len(content.fragments) == 0 && len(content.spilling) == 0 && len(content.small) == 0 {
		return out, nil
	}
	b := chunk.NewBuilder(p.version)
	withMetadata := p.version >= chunk.Version4
	var pairs []model.Pair
	before := func(kind byte) {
		if b.HeadSize() >= i.cfg.BlockSize || kind == writeapi.KindWithMetadata && !withMetadata {
			b.Cut()
			withMetadata = withMetadata || kind == writeapi.KindWithMetadata
		}
	}
	add := func(data []byte) error { return i.appendSmallBatches(b, data, &pairs, before) }
	fragments := content.fragments
	if g != nil && g.fragments > 0 {
		if err := add(g.data); err != nil {
			return assembled{}, err
		}
		fragments = fragments[g.fragments:]
	}
	for _, f := range fragments {
		data, err := i.pages.fragment(f)
		if err != nil {
			return assembled{}, err
		}
		if err := add(data); err != nil {
			return assembled{}, err
		}
	}
	if err := add(content.spilling); err != nil {
		return assembled{}, err
	}
	if err := add(content.small); err != nil {
		return assembled{}, err
	}
	old := b.Chunk().Blocks
	out.Blocks, out.small = append(old, content.blocks...), len(old)
	return out, nil
}
