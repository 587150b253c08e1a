package ingester

import (
	"cmp"
	"context"
	"fmt"
	"runtime"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/bufpool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/model"
	"logstore/pkg/wal"
)

// smallBuffers is the buffer pool of small chunks: very many streams that are spilled repeatedly need many buffers. It
// keeps buffers of up to 4 KiB. Streams grow through the larger sizes together, and would leave a buffer of each size
// behind. These, and buffers that a reader may hold, are left to the garbage collector.
var smallBuffers = bufpool.New(256, 9)

// smallChunk returns the size up to which a chunk keeps its batches as they were pushed: a quarter of a block. Beyond
// it they are moved to a builder. Tenants with very many streams have few entries in each, for which the overhead of a
// builder is too large.
func (i *Ingester) smallChunk() int { return i.cfg.BlockSize / 4 }

// A builder has each text of metadata once, and batches repeat it for each entry. From heavyMetadata bytes for an entry
// and leastPromoted bytes of batches on, a builder is the smaller of the two.
const (
	heavyMetadata = 256
	leastPromoted = 4 << 10
)

// staysSmall reports whether a small chunk keeps its batches at a size. metadata is the size of the metadata of its
// newest batch's first entry. Only batches can be spilled, so no chunk is promoted early while memory is short.
func (i *Ingester) staysSmall(size, metadata int) bool {
	if metadata >= heavyMetadata && size > leastPromoted && i.memory.used.Load() < i.memory.softLimit()/2 {
		return false
	}
	return size <= i.smallChunk()
}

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
	// record is the buffer of the page's record.
	record []byte
}

// takeLocked moves the batches of a small chunk to the page that is being collected. Until the page is written, queries
// read them from p.spilling.
func (w *spill) takeLocked(p *memChunk) {
	f := fragment{
		oldest:  p.smallOldest,
		newest:  p.smallNewest,
		entries: uint32(p.smallEntries),
		size:    uint32(len(p.small)),
	}
	w.data = append(w.data, p.small...)
	w.items = append(w.items, spillItem{p: p, seqs: p.fresh, fragment: f})
	p.spilling, p.spillingShared = p.small, p.smallShared
	p.small, p.smallShared, p.smallEntries, p.smallMarks, p.filters = nil, false, 0, nil, nil
	p.columns = nil
	p.fresh, p.checkpointing, p.segment = nil, p.segment, 0
}

// canSpillLocked reports whether a chunk has batches to spill, and no write to the log of checkpoints is in progress.
func (p *memChunk) canSpillLocked() bool {
	return len(p.small) > 0 && p.spilling == nil && p.checkpointing == 0 && p.state != chunkIndexed
}

// spillChunks spills the small chunks for which wanted returns true. The next call continues at the following stripe.
func (i *Ingester) spillChunks(ctx context.Context, wanted func(*memChunk) bool) error {
	i.spilling.Lock()
	defer i.spilling.Unlock()

	w := &i.spill
	for _, c := range i.chooseForSpill(wanted) {
		s := c.p.stream
		s.mu.Lock()
		if c.p.canSpillLocked() {
			w.takeLocked(c.p)
		}
		s.mu.Unlock()
		if len(w.data) < pageSize {
			continue
		}
		if err := cmp.Or(i.writeSpill(w), ctx.Err()); err != nil {
			return err
		}
	}
	return cmp.Or(i.writeSpill(w), ctx.Err())
}

// spillCandidate is a chunk that is about to be spilled, with the service of its stream.
type spillCandidate struct {
	p       *memChunk
	service string
}

// chooseForSpill returns the wanted chunks, ordered by tenant, service and labels. Neighbors in this order have similar
// lines, so that the filter of a section has few words and rules out many searches.
func (i *Ingester) chooseForSpill(wanted func(*memChunk) bool) []spillCandidate {
	var chosen []spillCandidate
	from := int(i.streams.hand.Load())
	for k := range stripeCount {
		stripe, before := (from+k)%stripeCount, len(chosen)
		i.streams.eachChunkOf(stripe, func(p *memChunk) {
			if p.canSpillLocked() && wanted(p) {
				chosen = append(chosen, spillCandidate{p: p, service: searchexpr.ServiceOf(p.stream.labels)})
			}
		})
		if len(chosen) > before {
			i.streams.hand.Store(int64(stripe) + 1)
		}
	}

	slices.SortStableFunc(chosen, func(a, b spillCandidate) int {
		x, y := a.p.stream, b.p.stream
		if c := cmp.Or(cmp.Compare(x.tenant.name, y.tenant.name), cmp.Compare(a.service, b.service)); c != 0 {
			return c
		}
		return labels.Compare(x.labels, y.labels)
	})
	return chosen
}

// writeSpill writes a page and adds references to it to the chunks. If the write fails, the page stays in memory.
func (i *Ingester) writeSpill(w *spill) error {
	if len(w.items) == 0 {
		return nil
	}
	defer i.logs.holdCheckpoints()()
	seg, err := i.writePage(w)
	if err != nil {
		i.log.Error("cannot spill to disk, entries stay in memory", "err", err)
	}
	for k := range w.items {
		item := &w.items[k]
		p := item.p
		s := p.stream
		s.mu.Lock()
		if p.state != chunkIndexed {
			p.addFragmentLocked(item.fragment)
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
		i.memory.accountLocked(p)
		s.mu.Unlock()
	}
	clear(w.items)
	w.items, w.data = w.items[:0], w.data[:0]
	return err
}

// writePage compresses the page, writes it to the log, and completes the fragments. The segment is 0 if the page is
// only in memory.
func (i *Ingester) writePage(w *spill) (seg uint64, err error) {
	fragments := make([]*fragment, len(w.items))
	for k := range w.items {
		fragments[k] = &w.items[k].fragment
	}
	w.record = appendPage(w.record[:0], w)
	head := len(w.record)
	w.record = appendFrames(w.record, w.data, fragments)
	i.metrics.spilled(len(w.items), len(w.data))

	var place pagePlace
	if i.logs.enabled() {
		place, seg, err = i.logPage(w.record, head)
	}
	if seg == 0 {
		place = pagePlace{memory: slices.Clone(w.record[head:])}
	}
	if err := i.indexPage(place, w.record[head:], w.data, fragments); err != nil {
		panic(fmt.Sprintf("BUG: cannot index a new page: %v", err))
	}
	return seg, err
}

// logPage writes the record of a page, whose frames begin at the offset head.
func (i *Ingester) logPage(record []byte, head int) (place pagePlace, seg uint64, err error) {
	at, err := i.logs.checkpoints.Append(record, wal.AnySegment)
	if err == nil {
		place.file, err = i.segmentFile(at.Segment)
	}
	if err != nil {
		i.logs.writeFailed(err)
		return pagePlace{}, 0, err
	}
	place.offset = at.Offset + int64(head)
	return place, at.Segment, nil
}

// segmentFile returns the file of a segment of checkpoints, which all pages in it share.
func (i *Ingester) segmentFile(seg uint64) (*segmentFile, error) {
	if i.lastFile != nil && i.lastFileSegment == seg {
		return i.lastFile, nil
	}
	f, err := i.logs.checkpoints.OpenSegment(seg)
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
	p.smallMarks = p.smallMarks.with(len(p.small), p.smallNewest)
	p.small = appendSmallBatch(p.small, kind, data)
	p.smallEntries += entries
	p.smallOldest, p.smallNewest = min(p.smallOldest, oldest), max(p.smallNewest, newest)
}

// promoteLocked moves the batches of a small chunk to a builder.
func (i *Ingester) promoteLocked(p *memChunk, pairs *[]model.Pair) {
	p.b = chunk.NewBuilder(p.version)
	p.withMetadata = p.version >= chunk.Version4
	small, shared := p.small, p.smallShared
	p.small, p.smallShared, p.smallEntries, p.smallMarks = nil, false, 0, nil
	admit := func(kind byte, _ []byte) bool {
		i.beforeBatchLocked(p, kind)
		return true
	}
	if err := appendSmallBatches(p.b, small, pairs, admit); err != nil {
		i.log.Error("BUG: cannot read back batch", "stream", p.stream.labels.String(), "err", err)
		i.metrics.lostBatches.Inc()
	}
	if !shared {
		smallBuffers.Put(small)
	}
}

// appendSmallBatches appends the encoded batches of a small chunk to a builder. admit is called before each batch, and
// says whether it is appended.
func appendSmallBatches(
	b *chunk.Builder, data []byte, pairs *[]model.Pair, admit func(kind byte, batch []byte) bool,
) error {
	for len(data) > 0 {
		kind, run, rest, err := readSmallBatch(data)
		if err != nil {
			return err
		}
		if admit(kind, run) {
			if err := appendBatch(b, kind, run, pairs); err != nil {
				return err
			}
		}
		data = rest
	}
	return nil
}
