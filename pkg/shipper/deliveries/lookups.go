package deliveries

import (
	"context"
	"slices"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

func hoursOfSpans(spans []schema.DayRange) Span {
	return spanOf(spans[0].From, spans[len(spans)-1].Through)
}

// Prepare is called before the index is read for days of a tenant, oldest first. It asks the buckets about the strays
// of that time, if they have not been asked just now.
func (t *Tracker) Prepare(ctx context.Context, tenant string, spans []schema.DayRange) {
	if t == nil || len(spans) == 0 {
		return
	}
	hours := hoursOfSpans(spans)
	due := func() bool {
		unjudged := func(e *entry) bool { return !e.judged && slices.ContainsFunc(e.hoursOf(tenant), hours.overlaps) }
		lacking := func(s *Stray) bool { return s.overlaps(tenant, hours) }
		inDoubt := slices.ContainsFunc(t.own, unjudged) || slices.ContainsFunc(t.strays, lacking)
		return inDoubt && !time.Now().Before(t.nextReview)
	}

	t.mu.Lock()
	isDue := due()
	t.mu.Unlock()
	if isDue {
		t.reviewIf(ctx, due)
	}
}

// Warn adds the strays of a tenant's days to the facts of a query. It is called before and after the index is read: a
// stray may end meanwhile, or be found by that very read. With onlyUnpublished it leaves out the strays that other
// members learn from the bucket.
func (t *Tracker) Warn(ctx context.Context, tenant string, spans []schema.DayRange, onlyUnpublished bool) {
	strays := t.known(onlyUnpublished)
	if len(strays) == 0 || len(spans) == 0 {
		return
	}
	// The text is about all strays of a bucket, so that it is the same for all parts of a query.
	names, groups := ByBucket(strays)
	for _, name := range names {
		if slices.ContainsFunc(groups[name], func(s *Stray) bool { return s.overlaps(tenant, hoursOfSpans(spans)) }) {
			logql.FetchStatsOf(ctx).Lose(t.deps.Stores.Describe(groups[name], t.cfg.ConfigFlags))
		}
	}
}

// Lacks reports whether a tenant has strays on a day.
func (t *Tracker) Lacks(tenant string, day int64) bool {
	return slices.ContainsFunc(t.known(false), func(s *Stray) bool { return s.overlaps(tenant, daySpan(day)) })
}

// Unpublished returns the times of a tenant's strays of which other members learn only by asking this one.
func (t *Tracker) Unpublished(tenant string) (times model.Intervals) {
	const ms = int64(time.Millisecond)
	const limit = (1<<63 - 1) / ms
	for _, s := range t.known(true) {
		for _, hours := range s.hoursOf(tenant) {
			from, through := hours.millis()
			times = append(times, model.Covering(max(from, -limit)*ms, min(through, limit)*ms, time.Hour))
		}
	}
	return times
}

func (t *Tracker) known(onlyUnpublished bool) []*Stray {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if onlyUnpublished {
		return t.unpublished
	}
	return t.strays
}
