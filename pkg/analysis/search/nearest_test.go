package search

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const day = int64(24 * time.Hour)

func (s *store) addAt(at int64, service, line string) {
	s.source.Add(serviceStream(service), model.Entry{Timestamp: at, Line: line})
}

func (s *store) nearest(q Querier, text string) Nearest {
	s.t.Helper()
	expr, err := syntax.Parse(s.translate(text).LogQL)
	require.NoError(s.t, err)
	out, err := FindNearest(s.ctx, q, expr, s.interval)
	require.NoError(s.t, err)
	return out
}

// TestNearestAtAnyDistance puts lines from a nanosecond to decades away, also at the edges of the first window.
func TestNearestAtAnyDistance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		random := rand.New(rand.NewPCG(seed(), 0))
		distances := []int64{0, firstWindow - 1, firstWindow, 50 * 365 * day}
		for bits := 30; bits <= 60; bits += 3 {
			distances = append(distances, random.Int64N(1<<bits))
		}

		for _, distance := range testshort.Cases(distances) {
			s := newStore(t, inBucket)
			before := s.interval.Start - 1 - distance
			after := s.interval.End + distance
			s.addAt(before-day, "mail", "full")
			for _, at := range []int64{before - 1, before, s.interval.Start, s.interval.End - 1, after, after + 1} {
				s.addAt(at, "shop", "refused")
			}
			s.addAt(before+distance/2, "web", "served")
			s.addAt(after+day, "mail", "full")

			want := Nearest{Before: Side{Line: before}, After: Side{Line: after}}
			for _, text := range []string{
				"refused", "service:shop", `{service_name="shop"}`,
				`rate({service_name="mail"}[1m]) or rate({service_name="shop"}[1m])`,
			} {
				require.Equal(t, want, s.nearest(s.querier, text), "%s at %d", text, distance)
			}
			require.Zero(t, s.nearest(s.querier, "absent"))
		}
	})
}

func TestNearestHidesWhatQueriesHide(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lim := limits.DefaultLimits()
		lim.MaxQueryLookback = time.Duration(100 * day)
		lim.MaxQueryLength = time.Minute
		lim.BlockedQueries = []limits.BlockedQuery{{Pattern: "password", Regex: true}}
		s := newLimitedStore(t, inBucket, lim)
		now := time.Now().UnixNano()
		s.interval = model.Interval{Start: now, End: now}
		s.addAt(now-101*day, "mail", "full")
		s.addAt(now-99*day, "shop", "password")

		require.Equal(t, Side{Line: now - 99*day}, s.nearest(s.querier, "").Before)
		require.Equal(t, "query blocked by policy", s.nearest(s.querier, "password").Before.Stopped)
		hidden := Nearest{Before: Side{Stopped: errLookback.Error(), Searched: now - 100*day}}
		require.Equal(t, hidden, s.nearest(s.querier, "full"))

		policy, err := labelpolicy.New([]string{`{service_name="mail"}`})
		require.NoError(t, err)
		s.ctx = labelpolicy.Inject(s.ctx, policy)
		require.Equal(t, hidden, s.nearest(s.querier, ""))
	})
}

// costlyFilters adds a cost to each query that has stages.
type costlyFilters struct {
	Querier
	bytes int64
	delay time.Duration
}

func (c costlyFilters) Query(ctx context.Context, p engine.Request) (engine.Result, error) {
	res, err := c.Querier.Query(ctx, p)
	if len(p.Common().Expr.(*syntax.LogQuery).Stages) > 0 {
		res.Stats.BytesProcessed += c.bytes
		time.Sleep(c.delay)
	}
	return res, err
}

func TestNearestSaysWhereItsBudgetEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, inBucket)
		newest := s.interval.Start - 60*day
		s.addAt(newest-day, "shop", "refused")
		s.addAt(newest, "shop", "served")

		want := Nearest{Before: Side{Stopped: errTooCostly.Error(), Searched: newest + 1 - firstWindow}}
		require.Equal(t, want, s.nearest(costlyFilters{Querier: s.querier, bytes: nearestBytes}, "refused"))
		require.Equal(t, want, s.nearest(costlyFilters{Querier: s.querier, delay: 2 * nearestTime}, "refused"))
	})
}
