package fanout

import (
	"context"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql"
)

// Unflushed stands for the ingesters that a read-only store cannot ask. It has no streams, and reports the lookups that
// reach into the time of which these ingesters may hold lines.
type Unflushed struct {
	// For is the longest time from the timestamp of a line until a lookup finds the line in the bucket.
	For time.Duration
}

func (u Unflushed) report(ctx context.Context, sel logql.Selection) {
	// With whole minutes, the parts of a query give the same warning.
	flushedUntil := time.Now().Add(-u.For).Truncate(time.Minute).UnixNano()
	if sel.Interval.End-1 > flushedUntil {
		logql.FetchStatsOf(ctx).UnflushedAfter.Store(flushedUntil)
	}
}

// Select implements logql.Queryable.
func (u Unflushed) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	u.report(ctx, sel)
	return nil, nil
}

// LabelNames implements logql.Queryable.
func (u Unflushed) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	u.report(ctx, sel)
	return nil, nil
}

// LabelValues implements logql.Queryable.
func (u Unflushed) LabelValues(ctx context.Context, _ string, sel logql.Selection) ([]string, error) {
	u.report(ctx, sel)
	return nil, nil
}

// Series implements logql.Queryable.
func (u Unflushed) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	u.report(ctx, sel)
	return nil, nil
}
