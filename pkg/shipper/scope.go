package shipper

import (
	"context"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
)

// scope selects the files for lookups: all files, or only those of this process.
type scope struct {
	*Shipper
	own bool
}

// Own has the lookups of Shipper, but only over the local files of this process, which other members may not have
// downloaded yet.
type Own struct{ scope }

// Own returns lookups over the local files of this process.
func (s *Shipper) Own() Own { return Own{scope{s, true}} }

// Select returns the streams of a tenant that match, with the chunks that may hold entries of the interval, from the
// tables of spans. Streams ascend by id and chunks by time, without duplicates. Streams without such a chunk are
// omitted.
func (s *Shipper) Select(ctx context.Context, tenant string, sel logql.Selection, spans []schema.DayRange) (found []schema.Series, err error) {
	defer func(begin time.Time) { s.metrics.observe(opChunks, begin, err) }(time.Now())
	return scope{s, false}.Select(ctx, tenant, sel, spans)
}

// Series is Select for series requests, with the bounds of Loki's indexes. With boltdb-shipper, a chunk may begin in
// the last nanosecond of the interval. Loki queries a tsdb index day by day: a chunk must begin before the end of the
// interval, and before the last millisecond of each day except the last. A stream that has only a chunk that begins in
// that millisecond is missing here, but log queries find it.
func (s *Shipper) Series(ctx context.Context, tenant string, sel logql.Selection, spans []schema.DayRange) (found []schema.Series, err error) {
	defer func(begin time.Time) { s.metrics.observe(opSeries, begin, err) }(time.Now())
	return scope{s, false}.Series(ctx, tenant, sel, spans)
}

// LabelNames returns the label names of the matching streams, sorted, each once. As in Loki, the streams depend on the
// schema. From v11 on they are those of the whole day. Before v11 they are those with a chunk within the interval. With
// store tsdb they are all matching streams of each file that has a chunk within the interval.
func (s *Shipper) LabelNames(ctx context.Context, tenant string, sel logql.Selection, spans []schema.DayRange) (found []string, err error) {
	defer func(begin time.Time) { s.metrics.observe(opSeries, begin, err) }(time.Now())
	return scope{s, false}.LabelNames(ctx, tenant, sel, spans)
}

// LabelValues returns the values of a label in the matching streams, sorted, without duplicates. With store tsdb these
// are the streams with a chunk within the interval. With boltdb-shipper they are those of the whole days, as in Loki.
func (s *Shipper) LabelValues(ctx context.Context, tenant, name string, sel logql.Selection, spans []schema.DayRange) (found []string, err error) {
	defer func(begin time.Time) { s.metrics.observe(opSeries, begin, err) }(time.Now())
	return scope{s, false}.LabelValues(ctx, tenant, name, sel, spans)
}

// ownSpans returns the spans with local files.
func (s scope) ownSpans(spans []schema.DayRange) []schema.DayRange {
	local := s.local.tables()
	var out []schema.DayRange
	for _, span := range spans {
		if local[tableKey{span.Period, span.Day}] {
			out = append(out, span)
		}
	}
	return out
}

// Refresh makes the next lookup of each table list it again. It is called after another member has uploaded files, so
// the bucket is available.
func (s *Shipper) Refresh() { s.remote.outdate() }

// outdate makes the next lookup of each table list it again.
func (c *downloads) outdate() {
	c.eachListing(func(l *bucketListing) { l.outage, l.stale = outage{}, true })
}
