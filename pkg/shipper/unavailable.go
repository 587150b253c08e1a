package shipper

import (
	"context"
	"errors"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/objstore"
)

// While the bucket is unavailable, lookups use the last listing and the local copies of a table, and the query's result
// has a warning. They fail if there is no listing of an older day, or if the ingesters have no matching entries in
// memory, because then all of them are in the bucket. A bucket that throttles requests is not unavailable: lookups wait
// for it.

const (
	// outageRest is how long the last listing of a table is used before the bucket is tried again.
	outageRest = 15 * time.Second
	// errorRest is the same for a table without a listing: the other requests of the same query fail immediately.
	errorRest = time.Second
)

// outage is the time and the error of a failed request to the bucket.
type outage struct {
	at  time.Time
	err error
}

// lasts returns the error until the bucket may be tried again: after rest, or as soon as the health check finds an
// unavailable bucket available.
func (o *outage) lasts(b objstore.Bucket, now time.Time, rest time.Duration) error {
	if o.err == nil || now.Sub(o.at) >= rest || errors.Is(o.err, objstore.ErrUnavailable) && !objstore.Unavailable(b) {
		return nil
	}
	return o.err
}

// errUnavailable is wrapped by errors of downloads from an unavailable bucket.
var errUnavailable = errors.New("the object store does not answer")

// retryLonger calls do, which sends a request to the bucket, with a short timeout. If the bucket is unavailable and the
// lookup needs the result, it calls do again with a longer one. spare is set if the lookup can continue without the
// result. So a bucket that accepts connections and never responds does not delay lookups that can use the ingesters'
// memory or an older listing.
func retryLonger(ctx context.Context, listed, recent, spare bool, do func(context.Context) error) error {
	short := ctx
	if listed || recent {
		short = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	}
	err := do(short)
	if errors.Is(err, objstore.ErrUnavailable) && ctx.Err() == nil && !spare && !(recent && logql.MemoryAnswers(ctx)) {
		err = do(objstore.WithUnavailableTimeout(ctx, objstore.UnavailableTimeout))
	}
	return err
}

// isRecent reports whether ingesters may have entries of the table's day in memory, where queries find them without the
// bucket.
func (t *remoteTable) isRecent() bool {
	return t.key.day >= schema.Day(t.c.now().UnixMilli())-1
}

// failed records that the bucket was unavailable for a table. A bucket that throttles requests does not count as
// unavailable.
func (c *downloads) failed(ctx context.Context, l *bucketListing, table string, err error) {
	if ctx.Err() != nil || objstore.IsBusy(err) {
		return
	}
	l.mu.Lock()
	l.outage = outage{at: c.now(), err: err}
	listed := l.listed
	l.mu.Unlock()
	c.logger.Warn("object store unavailable, using the known index table", "table", table, "listed", listed, "err", err)
}

// clearOutages makes the next lookups try the bucket again. It is called after a successful upload.
func (c *downloads) clearOutages() { c.eachListing(func(l *bucketListing) { l.outage = outage{} }) }

// skipUnavailable reports whether a lookup can continue without a file that could not be downloaded.
func (t *remoteTable) skipUnavailable(ctx context.Context, err error) bool {
	if !errors.Is(err, errUnavailable) || objstore.IsBusy(err) || ctx.Err() != nil || !t.isRecent() || !logql.MemoryAnswers(ctx) {
		return false
	}
	t.c.incomplete(ctx)
	return true
}

// useStale returns nil if a lookup can continue with an older listing after the bucket has failed with err. listed is
// the time of that listing, zero if there is none. The listing is complete as long as no member can have removed
// uploaded local files since. Later the query's result has a warning that lines may be missing. In both cases it is not
// cached.
func (c *downloads) useStale(ctx context.Context, listed time.Time, recent bool, err error) error {
	old := c.now().Sub(listed) > 3*c.cfg.ResyncInterval
	switch {
	case listed.IsZero() && !recent, old && objstore.IsBusy(err), old && recent && !logql.MemoryAnswers(ctx):
		return err
	case old:
		c.incomplete(ctx)
	}
	logql.FetchStatsOf(ctx).Missing.Add(1)
	return nil
}

// incomplete marks the query's result as incomplete, and counts it in the metrics.
func (c *downloads) incomplete(ctx context.Context) {
	f := logql.FetchStatsOf(ctx)
	f.Missing.Add(1)
	if !f.Unread.Swap(true) {
		c.metrics.incomplete.Inc()
	}
}
