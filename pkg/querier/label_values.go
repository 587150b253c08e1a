package querier

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier/fanout"
)

// LabelOrMetadataValues returns the values of a name, sorted. The name is a label if a selected stream has that label
// and a chunk in the interval. Otherwise the values of the structured metadata of that name take precedence.
//
// A flush changes neither the streams nor the bounds of their chunks, and so it does not change the list, unless it
// writes no skip indexes.
func (q *Querier) LabelOrMetadataValues(ctx context.Context, name string, r LabelRequest) ([]string, error) {
	// Grafana asks for __stream_shard__ before its queries, which must stay a lookup in the index.
	if strings.HasPrefix(name, "__") {
		return q.LabelValues(ctx, name, r)
	}
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return nil, err
	}
	ofLabel, err := q.valuesAsIndexed(ctx, name, r)
	searched := LabelRequest{Matchers: r.Matchers, Interval: q.timeWithMetadata(ids, name, r.Interval)}
	switch {
	case err != nil, searched.Interval.Empty(), !canFilterBy(name):
		return ofLabel, err
	case len(ofLabel) == 0:
		return q.valuesWithoutLabel(ctx, ids, name, searched)
	case !q.cfg.OnBoltDB.Overlaps(r.Interval):
		return ofLabel, nil
	}

	// The values are those of whole days, so all their streams may lie outside of the interval.
	var ofMetadata []string
	isLabel, err := q.isLabelWithin(ctx, ids, name, r)
	if err == nil && !isLabel {
		ofMetadata, err = q.metadataOfLabel(ctx, ids, name, searched)
	}
	switch {
	case err != nil && (ctx.Err() != nil || errors.Is(err, ErrStopped)):
		return nil, err
	case err != nil:
		Warn(ctx, warn.LinesMissing, "structured metadata was not searched for values: %s", err)
	case len(ofMetadata) > 0:
		return ofMetadata, nil
	}
	return ofLabel, completeness.Refusal(ctx)
}

// valuesWithoutLabel is metadataValues for a name of which the index has no values in the interval. With tsdb that name
// may still be a label at other hours of these days.
func (q *Querier) valuesWithoutLabel(ctx context.Context, ids []string, name string, r LabelRequest) ([]string, error) {
	if q.cfg.OnBoltDB.Contains(r.Interval.Start) && q.cfg.OnBoltDB.Contains(r.Interval.End-1) {
		return q.metadataValues(ctx, ids, name, r) // The index has answered for whole days.
	}
	anyValue := func(ctx context.Context, src logql.Queryable, sel logql.Selection) ([]string, error) {
		sel.Interval = sel.Days()
		values, err := src.LabelValues(ctx, name, sel)
		return values[:min(1, len(values))], err
	}
	ofDays, err := q.labelList(ctx, r, "any value of the days "+name, anyValue)
	if err != nil {
		return nil, err
	}
	if len(ofDays) > 0 {
		return q.metadataOfLabel(ctx, ids, name, r)
	}
	return q.metadataValues(ctx, ids, name, r)
}

// metadataOfLabel is metadataValues for a name that is a label at other hours of these days. Such a name is seldom
// metadata, too, and the search for its newest lines would read all blocks. So skip indexes count these lines first.
func (q *Querier) metadataOfLabel(ctx context.Context, ids []string, name string, r LabelRequest) ([]string, error) {
	var err error
	if r.Interval, err = q.timeWithSkipIndexes(ctx, ids, r); err != nil || r.Interval.Empty() {
		return nil, err
	}
	// Skip indexes have rounded timestamps, so the count covers whole seconds.
	rounded := model.Interval{
		Start: afterWholeSecond(r.Interval.Start - int64(time.Second)),
		End:   max(r.Interval.End, afterWholeSecond(r.Interval.End-1)), // The latest times overflow.
	}
	var total engine.Vector
	count := func(ctx context.Context, _ *runningQuery) (err error) {
		total, err = q.countLinesBy(ctx, linesWithMetadata(r.Matchers, name), rounded)
		return err
	}
	err = q.attend(WithInternalQueries(ctx, ""), ids, runningOf("labels", r.Matchers, r.Interval), count)
	if err == nil && len(total) == 0 {
		return nil, nil
	}
	return q.metadataValues(ctx, ids, name, r) // The search may stay within a limit that the count has exceeded.
}

// afterWholeSecond returns the nanosecond after the first whole second from a time on.
func afterWholeSecond(ts int64) int64 {
	const second = int64(time.Second)
	return model.FloorDiv(ts+second-1, second)*second + 1
}

// valuesAsIndexed is LabelValues, in which unflushed streams count as they will count in the index.
func (q *Querier) valuesAsIndexed(ctx context.Context, name string, r LabelRequest) ([]string, error) {
	list := func(ctx context.Context, src logql.Queryable, sel logql.Selection) ([]string, error) {
		sel.WholeDays = q.cfg.OnBoltDB.Contains(sel.Interval.End - 1)
		return src.LabelValues(ctx, name, sel)
	}
	return q.labelList(ctx, r, "indexed values "+name, list)
}

// timeWithMetadata returns an interval without its ends in which no line can have the metadata of a name. That takes
// both an old schema and the tenant's setting: old schemas store metadata if it is allowed, and those who go back to
// Loki disallow it on v13, where their lines keep it.
func (q *Querier) timeWithMetadata(ids []string, name string, within model.Interval) model.Interval {
	allows := func(id string) bool { return q.deps.Limits.For(id).AllowStructuredMetadata }
	if name == logline.DetectedLevel || slices.ContainsFunc(ids, allows) {
		return within // Queries detect levels on every schema.
	}
	for _, period := range q.cfg.BeforeV13 {
		if period.Contains(within.Start) {
			within.Start = min(period.End, within.End)
		} else if period.Contains(within.End - 1) {
			within.End = period.Start
		}
	}
	return within
}

// timeWithSkipIndexes returns the part of a request's interval after the last stored chunk that has no skip index, such
// as a chunk of Loki. A search would fetch all these chunks, and a name that is a label on the same day is seldom in
// their metadata. But only a fetch could tell, so a shortened interval comes with a warning.
func (q *Querier) timeWithSkipIndexes(ctx context.Context, ids []string, r LabelRequest) (model.Interval, error) {
	rest := r.Interval
	if q.deps.Stored == nil {
		return rest, nil
	}
	oldest := oldestVisible(q.strictest(ids), q.now())
	visible := lookback{source: labelpolicy.Restrict(q.deps.Stored), oldest: oldest}
	shorten := func(ctx context.Context, sel logql.Selection) error {
		streams, err := visible.Select(ctx, sel)
		for _, stream := range streams {
			for _, c := range slices.Backward(stream.Chunks) {
				first, last := c.Bounds()
				if rest.Overlaps(first, last) && lacksSkipIndex(ctx, c) {
					rest.Start = min(afterWholeSecond(last), rest.End)
				}
			}
		}
		return err
	}
	err := q.ask(ctx, "labels", &r, func(ctx context.Context, _ logql.Queryable) error {
		return fanout.EachTenant(ctx, ids, logql.Selection{Matchers: r.Matchers, Interval: r.Interval}, shorten)
	})
	if rest != r.Interval {
		// The list has all that Loki would give, so its clients must not fail on a bucket that Loki has written.
		Warn(ctx, warn.Remark, "structured metadata before %s was not searched for values: "+
			"on those days the name is a stream label, and the chunks have no skip indexes",
			time.Unix(0, rest.Start).UTC().Format(time.RFC3339))
	}
	return rest, err
}

// lacksSkipIndex reports whether a chunk is known to have no skip index. An error is left to the search that follows.
func lacksSkipIndex(ctx context.Context, c logql.LazyChunk) bool {
	var noParts skipindex.Parts
	index, err := c.BlockIndex(ctx, nil, noParts)
	return err == nil && index == nil
}

// isLabelWithin reports whether a selected stream has a label, and a chunk in the interval. One stream settles that, so
// it looks in the cheapest places first: the memory of this process, and then the last day.
func (q *Querier) isLabelWithin(ctx context.Context, ids []string, name string, r LabelRequest) (bool, error) {
	matchers := append(slices.Clip(r.Matchers), labels.MustNewMatcher(labels.MatchNotEqual, name, ""))
	if q.holdsStreams(ctx, ids, logql.Selection{Matchers: matchers, Interval: r.Interval}) {
		return true, nil
	}

	nameIfAny := func(ctx context.Context, src logql.Queryable, sel logql.Selection) ([]string, error) {
		if found, err := hasStreams(ctx, src, sel); !found {
			return nil, err
		}
		return []string{name}, nil
	}
	lastDay := max(r.Interval.Start, model.FloorDiv(r.Interval.End-1, day)*day)
	parts := []model.Interval{{Start: lastDay, End: r.Interval.End}, {Start: r.Interval.Start, End: lastDay}}
	for _, part := range parts {
		found, err := q.labelList(ctx, LabelRequest{Matchers: matchers, Interval: part}, "any stream", nameIfAny)
		if err != nil || len(found) > 0 {
			return len(found) > 0, err
		}
	}
	return false, nil
}

// holdsStreams reports whether the memory of this process has a stream of a selection.
func (q *Querier) holdsStreams(ctx context.Context, ids []string, sel logql.Selection) bool {
	memory := q.deps.Peers.Recent
	if isAlone := q.deps.Peers.List == nil; isAlone && len(q.deps.Sources) > 1 {
		memory = q.deps.Sources[0]
	}
	if memory == nil {
		return false
	}
	visible := lookback{source: labelpolicy.Restrict(memory), oldest: oldestVisible(q.strictest(ids), q.now())}
	ctx = logql.WithFetchStats(ctx, &logql.FetchStats{})
	found := false
	// After an error the caller asks all sources, which report it.
	_ = fanout.EachTenant(ctx, ids, sel, func(ctx context.Context, sel logql.Selection) (err error) {
		if !found {
			found, err = hasStreams(ctx, visible, sel)
		}
		return err
	})
	return found
}

// hasStreams reports whether a selection has a stream. It asks for one shard first, which spares it a long list: if
// that shard is empty, the whole selection has few streams.
func hasStreams(ctx context.Context, src logql.Queryable, sel logql.Selection) (bool, error) {
	const shards = 128
	ctx, end := membudget.Scope(ctx)
	defer end()
	sample := sel
	sample.ShardCount = shards
	found, err := src.Series(ctx, sample)
	if err == nil && len(found) == 0 {
		found, err = src.Series(ctx, sel)
	}
	return err == nil && len(found) > 0, err
}
