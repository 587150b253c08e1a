package store

import (
	"context"
	"slices"
	"sync"

	"logstore/internal/membudget"
)

const (
	// maxDownloads bounds the chunk downloads of all queries. It is above the default of max_parallel_get_chunk, and
	// below the requests that the client of a bucket sends at a time, so that nothing queues there behind long queries.
	maxDownloads = 168
	// ownDownloads is how many downloads a query may have in flight even if all places are taken.
	ownDownloads = 4
)

// downloadPlaces shares the places for chunk downloads among queries. A free place goes to the query that holds the
// fewest, and a query of a few chunks never waits, however many downloads other queries have queued. The zero value is
// ready.
type downloadPlaces struct {
	mu   sync.Mutex
	held int
	// queries are those that hold a place or wait for one, the oldest first.
	queries []*downloader
}

// downloader is a query, which its memory account identifies. All work without an account is one downloader.
type downloader struct {
	id   *membudget.Account
	held int
	// waiting has a channel for each download that waits. It is closed when the download has a place.
	waiting []chan struct{}
}

// acquire waits for a place for the query of the context. The caller calls release when the download has ended.
func (p *downloadPlaces) acquire(ctx context.Context) (release func(), err error) {
	id, granted := membudget.Of(ctx), make(chan struct{})
	p.mu.Lock()
	i := slices.IndexFunc(p.queries, func(d *downloader) bool { return d.id == id })
	if i < 0 {
		i, p.queries = len(p.queries), append(p.queries, &downloader{id: id})
	}
	query := p.queries[i]
	query.waiting = append(query.waiting, granted)
	p.grantLocked()
	p.mu.Unlock()

	select {
	case <-granted:
		return func() { p.leave(query, granted) }, nil
	case <-ctx.Done():
		p.leave(query, granted)
		return nil, ctx.Err()
	}
}

// leave ends a download, whether it has a place or still waits for one.
func (p *downloadPlaces) leave(query *downloader, granted chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.Index(query.waiting, granted); i >= 0 {
		query.waiting = slices.Delete(query.waiting, i, i+1)
	} else {
		query.held--
		p.held--
	}
	if query.held == 0 && len(query.waiting) == 0 {
		p.queries = slices.DeleteFunc(p.queries, func(d *downloader) bool { return d == query })
	}
	p.grantLocked()
}

func (p *downloadPlaces) grantLocked() {
	for {
		var next *downloader
		for _, query := range p.queries {
			if len(query.waiting) > 0 && (next == nil || query.held < next.held) {
				next = query
			}
		}
		if next == nil || next.held >= ownDownloads && p.held >= maxDownloads {
			return
		}
		close(next.waiting[0])
		next.waiting = next.waiting[1:]
		next.held++
		p.held++
	}
}
