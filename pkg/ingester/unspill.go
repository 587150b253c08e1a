package ingester

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
)

// A closed chunk may have its entries in many pages, and a page has entries of many chunks. So pages are read back for
// a batch of chunks before these are passed to the flushers: each page is decompressed once per batch, not once per
// chunk. A page has streams of few stripes, and so has a batch: the waiting chunks are read back in the order of their
// stripes, in whichever order pushes have closed them.

const (
	// unspillBytes is the maximum size of a batch, except for a single larger chunk.
	unspillBytes = 8 << 20
	// maxUnspills is the maximum number of batches that wait for flushers.
	maxUnspills = 2
)

// unspillJob is the buffer for the entries of a batch of chunks. It is reused when all of them were stored or have
// failed.
type unspillJob struct {
	buf  []byte
	left atomic.Int32
}

var unspillJobs = sync.Pool{New: func() any { return new(unspillJob) }}

// unspilled has the entries of a chunk's first fragments. If fragments is 0, the pages could not be read, and assemble
// tries again and returns the error.
type unspilled struct {
	of        *unspillJob
	fragments int
	data      []byte
}

// pagedBytes returns the size of a chunk's entries in pages.
func (p *memChunk) pagedBytes() int {
	p.stream.mu.Lock()
	defer p.stream.mu.Unlock()
	n := 0
	for k := range p.fragments {
		n += int(p.fragments[k].hi - p.fragments[k].lo)
	}
	return n
}

// releaseUnspilled releases the buffer of a chunk's entries.
func (i *Ingester) releaseUnspilled(p *memChunk) {
	g := p.unspilled
	if p.unspilled = nil; g != nil && g.of.left.Add(-1) == 0 {
		unspillJobs.Put(g.of)
		<-i.flushes.unspills
	}
}

// runUnspiller reads back the pages of chunks before their flush, until the queue is closed.
func (i *Ingester) runUnspiller(ctx context.Context) {
	var r pageReader
	var backlog unspillBacklog
	for {
		select {
		case i.flushes.unspills <- struct{}{}:
		case <-ctx.Done():
			return
		}
		batch := backlog.next(i.flushes.paged)
		if len(batch) == 0 {
			return
		}
		i.unspill(&r, unspillJobs.Get().(*unspillJob), batch)
		i.flushes.ready.put(batch...)
	}
}

// unspillBacklog has the chunks that were taken from the queue, by stripe.
type unspillBacklog []*memChunk

// next returns a batch. If the backlog is empty, it waits for the queue, and returns nil once the queue is closed.
func (b *unspillBacklog) next(paged *queue[*memChunk]) []*memChunk {
	if len(*b) == 0 {
		*b = paged.take(func(*memChunk) bool { return true })
		slices.SortStableFunc(*b, func(x, y *memChunk) int {
			return cmp.Compare(x.stream.hash%stripeCount, y.stream.hash%stripeCount)
		})
	}

	var batch []*memChunk
	bytes := 0
	for _, p := range *b {
		if bytes += p.paged; bytes > unspillBytes && len(batch) > 0 {
			break
		}
		batch = append(batch, p)
	}
	clear((*b)[:len(batch)])
	*b = (*b)[len(batch):]
	return batch
}

// spilledRef is a fragment with its chunk and its offset in the buffer of an unspillJob.
type spilledRef struct {
	fragment
	lc, at int
	// number is that of its page, in the order of the first reference.
	number int
}

// unspill copies the entries of closed chunks from their pages.
func (i *Ingester) unspill(r *pageReader, g *unspillJob, batch []*memChunk) {
	var wanted []spilledRef
	numbers := map[*spillPage]int{}
	size := 0
	ends := make([]int, len(batch))
	for n, p := range batch {
		p.stream.mu.Lock()
		fragments := p.fragments
		p.stream.mu.Unlock()
		for _, f := range fragments {
			number, ok := numbers[f.page]
			if !ok {
				number = len(numbers)
				numbers[f.page] = number
			}
			wanted = append(wanted, spilledRef{fragment: f, lc: n, at: size, number: number})
			size += int(f.hi - f.lo)
		}
		p.unspilled = &unspilled{of: g, fragments: len(fragments)}
		ends[n] = size
	}
	g.left.Store(int32(len(batch)))
	g.buf = slices.Grow(g.buf[:0], size)[:size]
	slices.SortFunc(wanted, func(a, b spilledRef) int { return a.number - b.number })
	var data []byte
	var err error
	for k := range wanted {
		w := &wanted[k]
		if k == 0 || w.number != wanted[k-1].number {
			data, err = r.read(w.page)
		}
		if err != nil || int(w.hi) > len(data) || w.lo > w.hi {
			batch[w.lc].unspilled.fragments = 0
			continue
		}
		copy(g.buf[w.at:], data[w.lo:w.hi])
	}
	from := 0
	for n, p := range batch {
		if p.unspilled.fragments > 0 {
			p.unspilled.data = g.buf[from:ends[n]:ends[n]]
		}
		from = ends[n]
	}
}
