package querier

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/membudget"
	"logstore/pkg/logql"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier/fanout"
)

// LabelRequest is a request for names, values or series. Matchers may be empty.
type LabelRequest struct {
	Matchers []*labels.Matcher
	Interval model.Interval

	// slack is by how much the end may have been rounded up.
	slack time.Duration
}

// ask checks a request, and runs fn with retries after temporary errors. It does not run fn for an
// empty interval.
func (q *Querier) ask(ctx context.Context, kind string, r *LabelRequest, fn func(context.Context, logql.Queryable) error) error {
	ids, err := q.tenantIDs(ctx)
	if err != nil {
		return err
	}
	if err := checkLength(r.Interval, r.slack, q.limitsOf(ctx, ids, 0), q.now()); err != nil || r.Interval.Empty() {
		return err
	}
	if len(ids) == 1 {
		ctx = tenant.Inject(ctx, ids[0])
	}
	return q.attend(ctx, ids, runningOf(kind, r.Matchers, r.Interval), func(ctx context.Context, _ *runningQuery) error {
		ctx = q.withMemory(ctx, ids, [][]*labels.Matcher{r.Matchers}, r.Interval)
		return q.retry(ctx, func() error { return fn(ctx, q.sourceOf(ids)) })
	})
}

// LabelNames returns the label names within the interval, sorted. The label of streams that count others' lines is left
// out, as Loki does.
func (q *Querier) LabelNames(ctx context.Context, r LabelRequest) ([]string, error) {
	return q.labelList(ctx, r, "names", func(ctx context.Context, src logql.Queryable, sel logql.Selection) ([]string, error) {
		names, err := src.LabelNames(ctx, sel)
		if slices.Contains(names, model.AggregatedMetricLabel) {
			names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == model.AggregatedMetricLabel })
		}
		return names, err
	})
}

// LabelValues returns the values of one label within the interval, sorted. The label of tenants has those that are
// asked for, or with matchers those of them that have such streams.
func (q *Querier) LabelValues(ctx context.Context, name string, r LabelRequest) ([]string, error) {
	if name == model.TenantLabel && q.cfg.MultiTenantQueries {
		if ids, err := q.tenantIDs(ctx); err != nil || len(ids) == 1 || len(r.Matchers) == 0 {
			return tenant.Real(ids), err
		}
	}
	return q.labelList(ctx, r, "values "+name, func(ctx context.Context, src logql.Queryable, sel logql.Selection) ([]string, error) {
		return src.LabelValues(ctx, name, sel)
	})
}

func (q *Querier) labelList(ctx context.Context, r LabelRequest, what string, list func(context.Context, logql.Queryable, logql.Selection) ([]string, error)) (all []string, err error) {
	// An index answers faster without matchers.
	r.Matchers = slices.DeleteFunc(slices.Clone(r.Matchers), syntax.IsAllStreams)
	err = q.ask(ctx, "labels", &r, func(ctx context.Context, src logql.Queryable) error {
		from, err := q.cachedRequest(ctx, q.deps.Caches.Labels, what, matchersText(r.Matchers))
		if err != nil {
			return err
		}
		all, err = cachedRequestParts(ctx, from, r.Interval, func(ctx context.Context, span model.Interval) ([]string, error) {
			found, err := list(ctx, src, logql.Selection{Matchers: r.Matchers, Interval: span})
			if err != nil {
				return nil, err
			}
			size := int64(0)
			for _, s := range found {
				size += int64(len(s)) + 32
			}
			return found, membudget.Of(ctx).Take(size)
		}, func(lists [][]string) []string {
			if len(lists) == 1 {
				return lists[0]
			}
			all := slices.Concat(lists...)
			slices.Sort(all)
			return slices.Compact(all)
		})
		return err
	})
	return all, err
}

// Series returns the label sets that match any of the selectors, sorted, each once. No selector means all. Of the
// streams that count others' lines it has only what a selector asks for by their label, as Loki does.
func (q *Querier) Series(ctx context.Context, selectors [][]*labels.Matcher, interval model.Interval) (all []labels.Labels, err error) {
	if len(selectors) == 0 {
		selectors = [][]*labels.Matcher{nil}
	}
	what := []string{"series"}
	for _, matchers := range selectors {
		what = append(what, matchersText(matchers))
	}
	r := LabelRequest{Matchers: selectors[0], Interval: interval, slack: time.Millisecond}
	err = q.ask(ctx, "series", &r, func(ctx context.Context, src logql.Queryable) error {
		from, err := q.cachedRequest(ctx, q.deps.Caches.Series, what...)
		if err != nil {
			return err
		}
		all, err = cachedRequestParts(ctx, from, r.Interval, func(ctx context.Context, span model.Interval) ([]labels.Labels, error) {
			return seriesWithin(ctx, src, selectors, span)
		}, func(lists [][]labels.Labels) []labels.Labels { return fanout.Distinct(slices.Concat(lists...)) })
		return err
	})
	return all, err
}

// seriesBytes is about how much memory label sets take, with their places in a list.
func seriesBytes(series []labels.Labels) int64 {
	n := int64(0)
	for _, s := range series {
		n += int64(s.ByteSize()) + 32
	}
	return n
}

// withoutCounts leaves out the streams that count others' lines, unless a matcher names their label.
func withoutCounts(series []labels.Labels, matchers []*labels.Matcher) []labels.Labels {
	counts := func(s labels.Labels) bool { return s.Has(model.AggregatedMetricLabel) }
	if slices.ContainsFunc(matchers, func(m *labels.Matcher) bool { return m.Name == model.AggregatedMetricLabel }) || !slices.ContainsFunc(series, counts) {
		return series
	}
	return slices.DeleteFunc(slices.Clone(series), counts)
}

func seriesWithin(ctx context.Context, src logql.Queryable, selectors [][]*labels.Matcher, span model.Interval) ([]labels.Labels, error) {
	var all []labels.Labels
	for _, matchers := range selectors {
		series, err := src.Series(ctx, logql.Selection{Matchers: matchers, Interval: span})
		if err == nil {
			err = membudget.Of(ctx).Take(seriesBytes(series))
		}
		if err != nil {
			return nil, err
		}
		all = append(all, withoutCounts(series, matchers)...)
	}
	return fanout.Distinct(all), nil
}
