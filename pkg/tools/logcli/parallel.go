package logcli

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/tools/client"
)

// waitingPages limits the pages of a part that are buffered until the parts before it are written.
const waitingPages = 64

// parallel fetches parts of the time range with several workers and emits their pages in order.
func (q *query) parallel(ctx context.Context, cl *client.Client, r client.Range, all *stats, show *progress, emit func([]client.Entry) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	list := q.split(r)
	pages := make([]chan []client.Entry, len(list))
	for i := range pages {
		pages[i] = make(chan []client.Entry, waitingPages)
	}
	group := errgroup.Group{}
	group.SetLimit(q.workers + 1) // and the goroutine that starts them
	group.Go(func() error {
		for i, part := range list {
			group.Go(func() error {
				defer close(pages[i])
				err := q.pager(cl, part, all).run(ctx, func(page []client.Entry) error {
					select {
					case pages[i] <- page:
						return nil
					case <-ctx.Done():
						return ctx.Err()
					}
				})
				if err != nil {
					cancel(err) // before the part ends: nothing may be written after a gap
				}
				return err
			})
		}
		return nil
	})
	count, enough := 0, false
	for i, part := range list {
		for page := range pages[i] {
			if ctx.Err() != nil {
				continue
			}
			if r.Limit > 0 {
				page = page[:min(len(page), r.Limit-count)]
			}
			count += len(page)
			if err := emit(page); err != nil {
				return err
			}
			if enough = r.Limit > 0 && count == r.Limit; enough {
				cancel(nil)
			}
		}
		show.reached(far(part), count)
	}
	_ = group.Wait() // A cancelled part can return before the part that failed, whose error is the cause.
	if !enough {
		return context.Cause(ctx)
	}
	return nil
}

// far returns the last timestamp of a query in its direction.
func far(r client.Range) time.Time {
	if r.Direction == client.Forward {
		return r.End
	}
	return r.Start
}

// split splits the time range of a query as the flags request, in the order of its direction.
func (q *query) split(r client.Range) []client.Range {
	var out []client.Range
	for _, span := range split(client.TimeRange{Start: r.Start, End: r.End}, time.Duration(q.part), r.Direction) {
		r.Start, r.End = span.Start, span.End
		out = append(out, r)
	}
	return out
}

// split splits a time range at multiples of a duration, in the order of a direction.
func split(span client.TimeRange, d time.Duration, direction string) []client.TimeRange {
	var out []client.TimeRange
	for start := span.Start; start.Before(span.End); {
		end := start.Truncate(d).Add(d)
		if end.After(span.End) {
			end = span.End
		}
		out = append(out, client.TimeRange{Start: start, End: end})
		start = end
	}
	if direction != client.Forward {
		slices.Reverse(out)
	}
	return out
}
