package querier_test

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// unreadSource counts its calls, and reports what the store reports if its bucket is unavailable, or available.
type unreadSource struct {
	logql.Queryable
	away  bool
	asked atomic.Int64
}

func (s *unreadSource) note(ctx context.Context) {
	s.asked.Add(1)
	if s.away {
		logql.FetchStatsOf(ctx).Missing.Add(1)
		logql.FetchStatsOf(ctx).Unread.Store(true)
	}
}

func (s *unreadSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	s.note(ctx)
	return s.Queryable.Select(ctx, sel)
}

func (s *unreadSource) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	s.note(ctx)
	return s.Queryable.LabelNames(ctx, sel)
}

func (s *unreadSource) Series(ctx context.Context, sel logql.Selection) ([]labels.Labels, error) {
	s.note(ctx)
	return s.Queryable.Series(ctx, sel)
}

// TestResultsWithoutTheBucketAreNotKept sends each request twice: results without the bucket are not cached, and those
// of queries have a warning.
func TestResultsWithoutTheBucketAreNotKept(t *testing.T) {
	for _, away := range []bool{false, true} {
		f := newFront(t, nil)
		src := &unreadSource{Queryable: f.src, away: away}
		f.use(t, func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) {
			l.MaxMetadataCacheFreshness, l.MaxStatsCacheFreshness, l.MaxCacheFreshnessPerQuery = 0, 0, 0
		}, src)
		day := int64(24 * 3600e9)
		end := f.now.UnixNano() / day * day
		f.add("a", end-1, "x")
		span := model.Interval{Start: end - day, End: end}
		ctx, matchers := ofTenant(t), selector(t, `{app="a"}`)
		for name, ask := range map[string]func() error{
			"metric": func() error {
				res, err := f.q.Query(ctx, params(t, `count_over_time({app="a"}[1m])`, span.Start, span.End-60e9).Request())
				if away {
					require.Equal(t, []string{"the object store is unavailable: lines that are only there may be missing"}, res.Warnings)
				}
				return err
			},
			"labels": func() error { _, err := f.q.LabelNames(ctx, querier.LabelRequest{Interval: span}); return err },
			"series": func() error { _, err := f.q.Series(ctx, [][]*labels.Matcher{matchers}, span); return err },
			"stats":  func() error { _, err := f.q.IndexStats(ctx, matchers, span); return err },
			"volume": func() error {
				_, err := f.q.Volume(ctx, querier.VolumeRequest{Matchers: matchers, Interval: span})
				return err
			},
		} {
			require.NoError(t, ask(), name)
			src.asked.Store(0)
			require.NoError(t, ask(), name)
			require.Equal(t, away, src.asked.Load() > 0, name)
		}
	}
}
