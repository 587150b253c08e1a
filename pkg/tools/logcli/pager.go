package logcli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"logstore/pkg/tools/client"
)

// pager fetches the entries of a log query page by page, in the order of the query's direction.
type pager struct {
	client *client.Client
	// query is the whole query; its Limit is the total number of entries, 0: all.
	query client.Range
	// batch is the page size, most its maximum: both are reduced to the store's limit.
	batch, most int
	// stats sums up the statistics of the answers.
	stats *stats
	// progress is called with the timestamp that the pages have reached, if it is not nil.
	progress func(reached time.Time, entries int)

	entries int
}

// run calls emit for each page.
func (p *pager) run(ctx context.Context, emit func([]client.Entry) error) error {
	whole := client.TimeRange{Start: p.query.Start, End: p.query.End}
	return inParts(whole, time.Millisecond, p.query.Direction, func(w client.TimeRange) error { return p.pages(ctx, w, emit) })
}

// pages fetches the pages of a time range.
func (p *pager) pages(ctx context.Context, w client.TimeRange, emit func([]client.Entry) error) error {
	seen := map[entryKey]int{} // entries emitted at the timestamp where pages overlap
	for p.query.Limit == 0 || p.entries < p.query.Limit {
		ask := p.pageLimit(seen)
		page, err := p.fetch(ctx, w, ask)
		if n, ok := client.EntriesLimit(err); ok && n < ask {
			p.batch, p.most = n, n
			continue
		}
		if err != nil {
			return err
		}
		fresh := drop(page, seen)
		if p.query.Limit > 0 {
			fresh = fresh[:min(len(fresh), p.query.Limit-p.entries)]
		}
		p.entries += len(fresh)
		if err := emit(fresh); err != nil {
			return err
		}
		if len(page) < ask {
			p.reached(w, nil)
			return nil
		}
		if w, err = p.rest(w, page); err != nil {
			return err
		}
		seen = edge(page)
		p.reached(w, page)
	}
	return nil
}

// pageLimit returns the limit of the next page: its new entries, and the duplicates of the overlap.
func (p *pager) pageLimit(seen map[entryKey]int) int {
	n := p.batch
	if p.query.Limit > 0 {
		again := 0
		for _, count := range seen {
			again += count
		}
		n = min(n, p.query.Limit-p.entries+again)
	}
	return n
}

func (p *pager) fetch(ctx context.Context, w client.TimeRange, limit int) ([]client.Entry, error) {
	r := p.query
	r.Start, r.End, r.Limit = w.Start, w.End, limit
	result, err := p.client.QueryRange(ctx, r)
	if err != nil {
		return nil, err
	}
	if result.Type != client.Streams {
		return nil, fmt.Errorf("the store answers a log query with a %s", result.Type)
	}
	p.stats.add(result)
	entries := result.Entries()
	slices.SortStableFunc(entries, func(a, b client.Entry) int {
		if p.query.Direction == client.Forward {
			return cmp.Compare(a.Timestamp, b.Timestamp)
		}
		return cmp.Compare(b.Timestamp, a.Timestamp)
	})
	return entries, nil
}

// rest returns the time range after a full page. It includes the timestamp at which the page ended, since there may
// be more entries with it.
func (p *pager) rest(w client.TimeRange, page []client.Entry) (client.TimeRange, error) {
	at := page[len(page)-1].Timestamp
	if page[0].Timestamp == at {
		// The next page would be the same: only a larger one gets past this timestamp.
		if len(page) >= p.most {
			return w, fmt.Errorf("%d lines or more have the time %s, and the store answers with no more at once: raise its "+
				"max_entries_limit_per_query, or narrow the query", len(page), time.Unix(0, at).UTC().Format(time.RFC3339Nano))
		}
		p.batch = min(2*len(page), p.most)
	}
	if p.query.Direction == client.Forward {
		return client.TimeRange{Start: time.Unix(0, at), End: w.End}, nil
	}
	return client.TimeRange{Start: w.Start, End: time.Unix(0, at+1)}, nil
}

// maxPage is the largest page for a store that reports no limit.
const maxPage = 1 << 20

func (p *pager) reached(w client.TimeRange, page []client.Entry) {
	if p.progress == nil {
		return
	}
	at := far(client.Range{Start: w.Start, End: w.End, Direction: p.query.Direction})
	if len(page) > 0 {
		at = time.Unix(0, page[len(page)-1].Timestamp)
	}
	p.progress(at, p.entries)
}

// edge counts the entries with the last timestamp of a page.
func edge(page []client.Entry) map[entryKey]int {
	out := map[entryKey]int{}
	at := page[len(page)-1].Timestamp
	for _, e := range page {
		if e.Timestamp == at {
			out[keyOf(e)]++
		}
	}
	return out
}

// drop removes duplicates from a page, each as often as it was seen. Equal entries are valid: a query can turn
// different lines into equal ones.
func drop(page []client.Entry, seen map[entryKey]int) []client.Entry {
	if len(seen) == 0 {
		return page
	}
	left := maps.Clone(seen)
	return slices.DeleteFunc(slices.Clone(page), func(e client.Entry) bool {
		if e.Timestamp != page[0].Timestamp {
			return false // Pages overlap only in their first timestamp.
		}
		k := keyOf(e)
		left[k]--
		return left[k] >= 0
	})
}
