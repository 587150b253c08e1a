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
	// batch is the page size. It is reduced to the store's limit.
	batch int
	// stats sums up the statistics of the answers.
	stats *stats
	// progress is called with the timestamp that the pages have reached, if it is not nil.
	progress func(reached time.Time, entries int)
	// exports is set if the pages after the first one may come from an export.
	exports bool
	// linesOnly is set if the entries need no labels.
	linesOnly bool

	entries int
}

// pager returns the pager for the command's query, or for a part of its time range.
func (q *query) pager(cl *client.Client, r client.Range, all *stats) *pager {
	return &pager{
		client:    cl,
		query:     r,
		batch:     q.batch,
		stats:     all,
		exports:   r.Interval == 0,
		linesOnly: q.mode == modeRaw && !r.Categorize,
	}
}

// run calls emit for each page.
func (p *pager) run(ctx context.Context, emit func([]client.Entry) error) error {
	whole := client.TimeRange{Start: p.query.Start, End: p.query.End}
	return inParts(whole, time.Millisecond, p.query.Direction, func(w client.TimeRange) error { return p.pages(ctx, w, emit) })
}

// pages fetches the pages of a time range.
func (p *pager) pages(ctx context.Context, w client.TimeRange, emit func([]client.Entry) error) error {
	seen := map[entryKey]int{} // entries emitted at the timestamp where pages overlap
	var overlapAt int64
	export := &exporter{client: p.client, stats: p.stats, disabled: !p.exports}
	defer export.close()
	for p.query.Limit == 0 || p.entries < p.query.Limit {
		ask := p.pageLimit(seen)
		page, err := p.next(ctx, export, w, seen)
		if n, ok := client.EntriesLimit(err); ok && n < ask {
			if total(seen) < n {
				p.batch = n
			} else if !export.ready() {
				return tooManyAtOnce(total(seen), overlapAt)
			}
			continue
		}
		if err != nil {
			return err
		}
		if p.linesOnly {
			// The overlap of two pages must match, although only one of them may have labels.
			for i, e := range page {
				page[i] = client.Entry{Timestamp: e.Timestamp, Line: e.Line}
			}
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
		seen, overlapAt = edge(page), page[len(page)-1].Timestamp
		p.reached(w, page)
	}
	return nil
}

// pageLimit returns the limit of the next page: its new entries, and the duplicates of the overlap.
func (p *pager) pageLimit(seen map[entryKey]int) int {
	if p.query.Limit > 0 {
		return min(p.batch, p.missing(seen))
	}
	return p.batch
}

// missing returns the limit of all further pages together, with the duplicates of the overlap; 0: none.
func (p *pager) missing(seen map[entryKey]int) int {
	if p.query.Limit == 0 {
		return 0
	}
	return p.query.Limit - p.entries + total(seen)
}

func total(seen map[entryKey]int) (entries int) {
	for _, count := range seen {
		entries += count
	}
	return entries
}

// next returns the first page of the remaining time range.
func (p *pager) next(
	ctx context.Context, export *exporter, w client.TimeRange, seen map[entryKey]int,
) ([]client.Entry, error) {
	// Most results fit into one page, so an export starts only after a full one.
	if len(seen) > 0 {
		rest := &client.ExportRequest{Range: p.query, LinesOnly: p.linesOnly}
		rest.Start, rest.End, rest.Limit = w.Start, w.End, p.missing(seen)
		if p.progress != nil {
			rest.Reached = func(at time.Time) { p.progress(at, p.entries) }
		}
		if page, ok, err := export.page(ctx, rest, p.pageLimit(seen)); ok || err != nil {
			return page, err
		}
	}
	return p.fetch(ctx, w, p.pageLimit(seen))
}

func (p *pager) fetch(ctx context.Context, w client.TimeRange, limit int) ([]client.Entry, error) {
	r := p.query
	r.Start, r.End, r.Limit = w.Start, w.End, limit
	result, err := p.client.QueryRange(ctx, r)
	if err != nil {
		return nil, err
	}
	if result.Type != client.Streams {
		return nil, fmt.Errorf("unexpected result type %s for a log query", result.Type)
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
		if len(page) >= maxPage {
			return w, tooManyAtOnce(len(page), at)
		}
		p.batch = min(2*len(page), maxPage)
	}
	if p.query.Direction == client.Forward {
		return client.TimeRange{Start: time.Unix(0, at), End: w.End}, nil
	}
	return client.TimeRange{Start: w.Start, End: time.Unix(0, at+1)}, nil
}

func tooManyAtOnce(lines int, at int64) error {
	return fmt.Errorf("%d lines or more share the timestamp %s, and one query cannot return more than that many: "+
		"raise the store's max_entries_limit_per_query, or narrow the query",
		lines, time.Unix(0, at).UTC().Format(time.RFC3339Nano))
}

// maxPage is the largest page.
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
