package shipper

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
)

// manySpans is the number of days above which a lookup first lists the names of the tables. Otherwise a query over
// years would list thousands of tables that do not exist.
const manySpans = 8

// bucketListing is the state of a listing in the bucket.
type bucketListing struct {
	mu sync.Mutex
	// listed is when the last listing began, zero before the first.
	listed time.Time
	// stale is set if the listing is known to be incomplete.
	stale bool
	// staleFor has the tenants for which it is known to be incomplete.
	staleFor map[string]bool
	// completing is set while a listing runs that replaces an incomplete one. Lookups wait for it.
	completing bool
	// outage is the error of the last listing, or of a download since.
	outage outage
	// listing is set while a listing runs.
	listing *inflightCall
}

// eachListing calls fn for the listings of all tables, and for those of their names, with their mutexes locked.
func (c *downloads) eachListing(fn func(*bucketListing)) {
	var all []*bucketListing
	for _, t := range c.all() {
		all = append(all, &t.bucketListing)
	}
	for i := range c.names {
		all = append(all, &c.names[i].bucketListing)
	}
	for _, l := range all {
		l.mu.Lock()
		fn(l)
		l.mu.Unlock()
	}
}

// tableNames are the tables of a period that are in the bucket.
type tableNames struct {
	bucketListing
	names map[string]bool
}

// existing returns the spans whose tables are in the bucket or in local. Its listings are refreshed like those of
// tables. It returns all spans if there are at most manySpans.
func (x *remoteIndex) existing(ctx context.Context, spans []schema.DayRange, local map[tableKey]bool) ([]schema.DayRange, error) {
	if len(spans) <= manySpans {
		return spans, nil
	}
	defer x.relistKnown(ctx, spans)()
	out := make([]schema.DayRange, 0, manySpans)
	for len(spans) > 0 {
		period := spans[0].Period
		names, err := x.copies.tablesOf(ctx, period)
		if err != nil {
			return nil, err
		}
		for len(spans) > 0 && spans[0].Period == period {
			span := spans[0]
			// The table's own listing counts, too, so that long and short lookups find the same files.
			key := tableKey{period, span.Day}
			if names[x.periods[period].Table(span.Day)] || local[key] || x.known(key).hasFiles() {
				out = append(out, span)
			}
			spans = spans[1:]
		}
	}
	return out, nil
}

// relistKnown starts renewing the listings of the spans' tables that are in use, if the names of tables have to be
// listed again. The lookup would otherwise wait for one kind of listing after the other. The caller calls wait.
func (x *remoteIndex) relistKnown(ctx context.Context, spans []schema.DayRange) (wait func()) {
	c := x.copies
	names := &c.names[spans[len(spans)-1].Period]
	names.mu.Lock()
	outdated := !names.listed.IsZero() && (names.stale || c.now().Sub(names.listed) > c.cfg.ResyncInterval)
	names.mu.Unlock()
	if !outdated {
		return func() {}
	}

	ctx = logql.WithFetchStats(ctx, &logql.FetchStats{}) // The lookup of each table reports its errors.
	var listing sync.WaitGroup
	listing.Go(func() {
		_ = forEach(ctx, len(spans), c.cfg.Parallelism, func(ctx context.Context, i int) error {
			if t := x.known(tableKey{spans[i].Period, spans[i].Day}); t != nil {
				return t.refresh(ctx, t.c.cfg.ResyncInterval)
			}
			return nil
		})
	})
	return listing.Wait
}

// namesListed returns when the newest listing of the tables of spans began.
func (c *downloads) namesListed(spans []schema.DayRange) (newest time.Time) {
	for _, span := range spans {
		t := &c.names[span.Period]
		t.mu.Lock()
		newest = later(newest, t.listed)
		t.mu.Unlock()
	}
	return newest
}

// relist calls list unless the last listing is at most maxAge old. If the bucket fails, and for a while afterwards, an
// older listing is used instead. With zero as maxAge, the bucket is tried even if it has just failed. recent is set if
// ingesters may have the listed lines in memory.
func (c *downloads) relist(ctx context.Context, l *bucketListing, period int, name string, recent bool, maxAge time.Duration, list func(context.Context) error) error {
	asked := c.now()
	if c.emptiness.awaitsRestore(asked) {
		maxAge = min(maxAge, restoreListingAge)
	}
	var lastErr error
	err := doOrWait(ctx, &l.mu, func() (**inflightCall, bool) {
		now, rest := c.now(), outageRest
		if l.listed.IsZero() && !recent {
			rest = errorRest
		}
		if maxAge > 0 {
			if lastErr = l.outage.lasts(c.bucket(period), now, rest); lastErr != nil {
				return &l.listing, true
			}
		}
		young := now.Sub(l.listed) <= maxAge || !l.listed.Before(asked)
		return &l.listing, !l.stale && !l.completing && !l.listed.IsZero() && young
	}, func(ctx context.Context) error {
		l.mu.Lock()
		l.completing = l.stale || len(l.staleFor) > 0
		l.stale, l.staleFor = false, nil
		listed := !l.listed.IsZero()
		l.mu.Unlock()
		err := retryLonger(ctx, listed, recent, listed, list)
		if err != nil {
			c.failed(ctx, l, name, err)
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		l.completing = false
		if l.stale = l.stale || err != nil; err == nil {
			l.outage = outage{}
		}
		return err
	})
	if err == nil {
		err = lastErr
	}
	if err == nil || ctx.Err() != nil {
		return err
	}
	l.mu.Lock()
	listed := l.listed
	l.mu.Unlock()
	return c.useStale(ctx, listed, recent, err)
}

// tablesOf returns the tables of a period, those of an older listing while the bucket is unavailable.
func (c *downloads) tablesOf(ctx context.Context, period int) (map[string]bool, error) {
	t := &c.names[period]
	prefix := c.periods[period].PathPrefix
	err := c.relist(ctx, &t.bucketListing, period, prefix, false, c.cfg.ResyncInterval, func(ctx context.Context) error {
		began, names := c.now(), make(map[string]bool)
		err := c.bucket(period).ListDirs(ctx, prefix, func(dir string) error {
			names[strings.TrimSuffix(strings.TrimPrefix(dir, prefix), "/")] = true
			return nil
		})
		var recent []string
		if err == nil {
			err = c.recent.withNotes(ctx, period, func(ctx context.Context) (err error) {
				recent, err = c.recent.tables(ctx, period)
				return err
			})
		}
		if err != nil {
			return fmt.Errorf("cannot list index tables in %s: %w", c.bucket(period).Name(), err)
		}
		for _, name := range recent {
			names[name] = true
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		t.listed, t.names = began, names
		return nil
	})
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.names, err
}
