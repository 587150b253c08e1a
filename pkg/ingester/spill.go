package ingester

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"slices"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/wal"
)

// spiller moves the batches of small chunks into pages, which it writes to the log of checkpoints and indexes. Its
// callers say which chunks they want spilled. Its methods named ...Locked need its own mutex, not that of a stream.
type spiller struct {
	// workers is the number of goroutines that index one page.
	workers int
	// fieldShare bounds the fields of a fragment relative to its size. It is 0 if skip indexes have no fields.
	fieldShare float64

	streams *streamMap
	memory  *memoryAccount
	logs    *logs
	metrics *metrics
	log     *slog.Logger

	// mu serializes the writers of pages. It is held during I/O, and is the outermost lock.
	mu sync.Mutex
	// page is the page that is being collected.
	page spill
	// lastFile is the file of the segment lastFileSegment, which has the last page.
	lastFile        *segmentFile
	lastFileSegment uint64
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
	seqs := p.position.beginCheckpoint()
	w.items = append(w.items, spillItem{p: p, seqs: seqs, fragment: f})
	p.spilling, p.spillingShared = p.small, p.smallShared
	p.small, p.smallShared, p.smallEntries, p.smallMarks = nil, false, 0, nil
	p.summaries.spilled()
}

// canSpillLocked reports whether a chunk has batches to spill, and no write to the log of checkpoints is in progress.
func (p *memChunk) canSpillLocked() bool {
	return len(p.small) > 0 && p.spilling == nil && !p.position.isCheckpointing() && p.state != chunkIndexed
}

// spillChunks spills the small chunks for which wanted returns true. The next call continues at the following stripe.
func (sp *spiller) spillChunks(ctx context.Context, wanted func(*memChunk) bool) error {
	sp.mu.Lock()
	defer sp.mu.Unlock()

	w := &sp.page
	for _, c := range sp.chooseForSpill(wanted) {
		s := c.p.stream
		s.mu.Lock()
		if c.p.canSpillLocked() {
			w.takeLocked(c.p)
		}
		s.mu.Unlock()
		if len(w.data) < pageSize {
			continue
		}
		if err := cmp.Or(sp.writeSpillLocked(w), ctx.Err()); err != nil {
			return err
		}
	}
	return cmp.Or(sp.writeSpillLocked(w), ctx.Err())
}

// spillCandidate is a chunk that is about to be spilled, with the service of its stream.
type spillCandidate struct {
	p       *memChunk
	service string
}

// chooseForSpill returns the wanted chunks, ordered by tenant, service and labels. Neighbors in this order have similar
// lines, so that the filter of a section has few words and rules out many searches.
func (sp *spiller) chooseForSpill(wanted func(*memChunk) bool) []spillCandidate {
	var chosen []spillCandidate
	from := int(sp.streams.hand.Load())
	for k := range stripeCount {
		stripe, before := (from+k)%stripeCount, len(chosen)
		sp.streams.eachChunkOf(stripe, func(p *memChunk) {
			if p.canSpillLocked() && wanted(p) {
				chosen = append(chosen, spillCandidate{p: p, service: searchexpr.ServiceOf(p.stream.labels)})
			}
		})
		if len(chosen) > before {
			sp.streams.hand.Store(int64(stripe) + 1)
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

// writeSpillLocked writes a page and adds references to it to the chunks. If the write fails, the page stays in memory.
func (sp *spiller) writeSpillLocked(w *spill) error {
	if len(w.items) == 0 {
		return nil
	}
	defer sp.logs.holdCheckpoints()()
	seg, err := sp.writePageLocked(w)
	if err != nil {
		sp.log.Error("cannot spill to disk, entries stay in memory", "err", err)
	}
	for k := range w.items {
		item := &w.items[k]
		p := item.p
		s := p.stream
		s.mu.Lock()
		if p.state != chunkIndexed {
			p.addFragmentLocked(item.fragment)
		}
		if seg == 0 {
			p.position.failSpill()
		} else {
			p.position.completeCheckpoint(seg, 0)
		}
		if !p.spillingShared {
			smallBuffers.Put(p.spilling)
		}
		p.spilling = nil
		sp.memory.accountLocked(p)
		s.mu.Unlock()
	}
	clear(w.items)
	w.items, w.data = w.items[:0], w.data[:0]
	return err
}

// writePageLocked compresses the page, writes it to the log, and completes the fragments. The segment is 0 if the page is
// only in memory.
func (sp *spiller) writePageLocked(w *spill) (seg uint64, err error) {
	fragments := make([]*fragment, len(w.items))
	for k := range w.items {
		fragments[k] = &w.items[k].fragment
	}
	w.record = appendPage(w.record[:0], w)
	head := len(w.record)
	w.record = appendFrames(w.record, w.data, fragments)
	sp.metrics.spilled(len(w.items), len(w.data))

	var place pagePlace
	if sp.logs.enabled() {
		place, seg, err = sp.logPageLocked(w.record, head)
	}
	if seg == 0 {
		place = pagePlace{memory: slices.Clone(w.record[head:])}
	}
	if err := sp.indexPage(place, w.record[head:], w.data, fragments); err != nil {
		panic(fmt.Sprintf("BUG: cannot index a new page: %v", err))
	}
	return seg, err
}

// logPageLocked writes the record of a page, whose frames begin at the offset head.
func (sp *spiller) logPageLocked(record []byte, head int) (place pagePlace, seg uint64, err error) {
	at, err := sp.logs.checkpoints.Append(record, wal.AnySegment)
	if err == nil {
		place.file, err = sp.segmentFileLocked(at.Segment)
	}
	if err != nil {
		sp.logs.writeFailed(err)
		return pagePlace{}, 0, err
	}
	place.offset = at.Offset + int64(head)
	return place, at.Segment, nil
}

// cutBetweenPages begins a new segment of the log of checkpoints while no page is being collected, and returns it.
func (sp *spiller) cutBetweenPages() uint64 {
	sp.mu.Lock()
	defer sp.mu.Unlock()
	return sp.logs.checkpoints.Cut()
}

// releaseFileBefore drops the reference to the file of the last page if its segment is below oldest. It reports whether
// there has ever been a page on the disk.
func (sp *spiller) releaseFileBefore(oldest uint64) (hasPages bool) {
	sp.mu.Lock()
	defer sp.mu.Unlock()
	if sp.lastFileSegment < oldest {
		sp.lastFile = nil
	}
	return sp.lastFileSegment != 0
}

// segmentFile is segmentFileLocked for the pages that a replay finds.
func (sp *spiller) segmentFile(seg uint64) (*segmentFile, error) {
	sp.mu.Lock()
	defer sp.mu.Unlock()
	return sp.segmentFileLocked(seg)
}

// segmentFileLocked returns the file of a segment of checkpoints, which all pages in it share.
func (sp *spiller) segmentFileLocked(seg uint64) (*segmentFile, error) {
	if sp.lastFile != nil && sp.lastFileSegment == seg {
		return sp.lastFile, nil
	}
	f, err := sp.logs.checkpoints.OpenSegment(seg)
	if err != nil {
		return nil, err
	}
	sp.lastFile, sp.lastFileSegment = &segmentFile{f}, seg
	runtime.AddCleanup(sp.lastFile, func(f wal.ReadOnlyFile) { _ = f.Close() }, f)
	return sp.lastFile, nil
}
