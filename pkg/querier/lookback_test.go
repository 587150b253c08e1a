package querier_test

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// likeIndex lists series by the times of their chunks, and label names and values by whole days, as an index does.
type likeIndex struct{ logql.Queryable }

func (s likeIndex) Series(ctx context.Context, sel logql.Selection) (series []labels.Labels, err error) {
	streams, err := s.Select(ctx, sel)
	for _, stream := range streams {
		if len(stream.Chunks) > 0 {
			series = append(series, stream.Labels)
		}
	}
	return series, err
}

func (s likeIndex) LabelNames(ctx context.Context, sel logql.Selection) (names []string, err error) {
	sel.Interval = model.Covering(sel.Interval.Start, sel.Interval.End-1, 24*time.Hour)
	series, err := s.Series(ctx, sel)
	for _, stream := range series {
		stream.Range(func(l labels.Label) { names = append(names, l.Name) })
	}
	return slices.Compact(slices.Sorted(slices.Values(names))), err
}

func (s likeIndex) LabelValues(ctx context.Context, name string, sel logql.Selection) (values []string, err error) {
	sel.Interval = model.Covering(sel.Interval.Start, sel.Interval.End-1, 24*time.Hour)
	series, err := s.Series(ctx, sel)
	for _, stream := range series {
		if stream.Has(name) {
			values = append(values, stream.Get(name))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(values))), err
}

// TestLookbackHidesOlderLines compares a querier with max_query_lookback to one whose source lacks the older lines. The
// clock moves on, so that cached results become too old.
func TestLookbackHidesOlderLines(t *testing.T) {
	const lookback = 50 * time.Hour
	for _, members := range []int{0, 2} {
		f := newFront(t, nil)
		var others *crew
		f.use(t, func(l *limits.Limits, c *querier.Config, d *querier.Deps) {
			l.MaxQueryLookback, l.TSDBMaxBytesPerShard, c.MultiTenantQueries = lookback, 1000, true
			l.MaxMetadataCacheFreshness, l.MaxStatsCacheFreshness = 0, 0
			if members > 0 {
				others = newCrewThat(t, members, f.src, func(theirs *querier.Deps) {
					var err error
					theirs.Limits, err = limits.New(*l)
					require.NoError(t, err)
					theirs.Now = d.Now
				})
				d.Peers = others.peers(f.src)
			}
		}, likeIndex{f.src})
		begin := f.now
		write := func(to *enginetest.Queryable, oldest time.Time) {
			for age := 70 * time.Hour; age > 0; age -= 10 * time.Minute {
				at, stream := begin.Add(-age), labels.FromStrings("app", "a")
				if age == 51*time.Hour || age == 49*time.Hour {
					stream = labels.FromStrings("app", "a", "aged_"+age.String()[:2], "x", "pod", age.String())
				}
				if !at.Before(oldest) {
					to.Add(stream, model.Entry{Timestamp: at.UnixNano(), Line: "n=1"})
				}
			}
		}
		write(f.src, time.Time{})
		for _, later := range []time.Duration{0, 1, 5 * time.Hour} {
			f.now = begin.Add(later)
			plain := newFront(t, nil)
			plain.now = f.now
			write(plain.src, f.now.Add(-lookback))
			want, got := plain.answers(t, begin), f.answers(t, begin)
			for name := range want {
				diff := cmp.Diff(want[name], got[name], cmpopts.EquateEmpty(), cmp.Comparer(labels.Equal))
				require.Empty(t, diff, "%s, %d members, %s later", name, members, later)
			}
		}
		require.True(t, members == 0 || others.total() > 0)
	}
}

// answers returns the answers to requests of every kind over the three days before a time.
func (f *front) answers(t *testing.T, end time.Time) map[string]any {
	t.Helper()
	all := map[string]any{}
	span := model.Interval{Start: end.Add(-72 * time.Hour).UnixNano(), End: end.UnixNano()}
	for _, text := range []string{
		`{app="a"}`,
		`sum(count_over_time({app="a"}[3h]))`,
		`sum(count_over_time({app="a"}[3d]))`,
		`sum(bytes_over_time({app="a"} |= "n" [10h] offset 45h))`,
		`sum by (pod) (sum_over_time({app="a"} | logfmt | unwrap n [1h] offset 55h))`,
	} {
		p := params(t, text, span.Start, span.End)
		p.Step = time.Hour
		all[text] = f.query(t, p).Value
		if p.Instant, p.Start = true, p.End; text[0] != '{' {
			all["instant "+text] = f.query(t, p).Value
		}
	}
	ctx, app := ofTenant(t), selector(t, `{app="a"}`)
	add := func(name string) func(any, error) {
		return func(answer any, err error) {
			require.NoError(t, err, name)
			all[name] = answer
		}
	}
	add("names")(f.q.LabelNames(ctx, querier.LabelRequest{Interval: span}))
	add("values")(f.q.LabelValues(ctx, "pod", querier.LabelRequest{Interval: span}))
	add("series")(f.q.Series(ctx, nil, span))
	add("volume")(f.q.Volume(ctx, querier.VolumeRequest{Matchers: app, Interval: span, Step: int64(time.Hour)}))
	stats, err := f.q.IndexStats(ctx, app, span)
	add("entries")(stats.Entries, err)
	return all
}

// A member without the limit, such as one of an earlier release, must not run parts of the query.
func TestLookbackIsNotLeftToMembersWithoutIt(t *testing.T) {
	f := newFront(t, nil)
	others := newCrew(t, 2, f.src)
	f.use(t, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		l.MaxQueryLookback, l.TSDBMaxBytesPerShard, d.Peers = time.Hour, 1000, others.peers(f.src)
	}, f.src)
	for i := range 100 {
		f.add(strconv.Itoa(i), f.now.Add(-2*time.Hour).UnixNano(), "old")
	}
	p := f.paramsOf(t, `sum(count_over_time({app=~".+"} |= "old" [3h]))`, 0, 0)
	p.Instant = true
	require.Empty(t, f.query(t, p).Value)
	require.Positive(t, others.total())
}

func TestLookbackOfSeveralTenantsIsTheShortest(t *testing.T) {
	f := newFront(t, func(l *limits.Limits, c *querier.Config, _ *querier.Deps) {
		l.MaxQueryLength, c.MultiTenantQueries = 4*time.Hour, true
	})
	short := *f.limits.For("u")
	short.MaxQueryLookback = time.Hour
	require.NoError(t, f.limits.Set("u", short))
	f.add("a", f.now.Add(-2*time.Hour).UnixNano(), "old")
	for id, want := range map[string]int{"t": 1, "u": 0, "t|u": 0} {
		res, err := f.q.Query(tenant.Inject(t.Context(), id), f.paramsOf(t, `{app="a"}`, 3*time.Hour, 0).Request())
		require.NoError(t, err)
		require.Equal(t, want, lines(t, res), id)

		// Hidden time does not count against max_query_length.
		_, err = f.q.Query(tenant.Inject(t.Context(), id), f.paramsOf(t, `{app="a"}`, 30*time.Hour, 0).Request())
		require.Equal(t, id == "t", err != nil, id)
	}
}
