package querier

import (
	"math"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// querierWith returns a querier without sources whose tenant "b" has limits of its own.
func querierWith(t *testing.T, a, b limits.Limits) *Querier {
	t.Helper()
	o, err := limits.New(a)
	require.NoError(t, err)
	require.NoError(t, o.Set("b", b))
	cfg := DefaultConfig
	cfg.MultiTenantQueries = true
	q, err := New(cfg, Deps{Limits: o, Registerer: prometheus.NewRegistry()})
	require.NoError(t, err)
	return q
}

// TestLimitsOfSeveralTenants checks that the strictest value of each limit applies, whichever tenant has it; zero is no
// limit.
func TestLimitsOfSeveralTenants(t *testing.T) {
	a, b := limits.DefaultLimits(), limits.DefaultLimits()
	a.VolumeEnabled, b.VolumeEnabled = true, false
	a.TSDBMaxQueryParallelism, b.TSDBMaxQueryParallelism = 128, 7
	a.MaxQueriersPerTenant, b.MaxQueriersPerTenant = 0, 3
	a.MaxQueryCapacity, b.MaxQueryCapacity = 0.5, 0
	for _, ids := range [][]string{{"a", "b"}, {"b", "a"}} {
		m := querierWith(t, a, b).strictest(ids)
		require.False(t, m.VolumeEnabled)
		require.Equal(t, 7, m.TSDBMaxQueryParallelism)
		require.Equal(t, 3, m.MaxQueriersPerTenant)
		require.InDelta(t, 0.5, m.MaxQueryCapacity, 0)
	}
	_, err := querierWith(t, a, b).Volume(tenant.Inject(t.Context(), "a|b"), VolumeRequest{Interval: model.Interval{End: 1}})
	require.ErrorIs(t, err, ErrVolumeDisabled)
}

// TestLongestIntervals requests intervals whose length overflows an int64, and far too many points.
func TestLongestIntervals(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.MaxQueryLength, lim.VolumeEnabled = 0, true
	q := querierWith(t, lim, lim)
	ctx := tenant.Inject(t.Context(), "a")
	whole := model.Interval{Start: math.MinInt64 + 1, End: math.MaxInt64 - 1}
	e, err := syntax.Parse(`count_over_time({app="a"}[5m])`)
	require.NoError(t, err)
	_, err = q.Query(ctx, engine.MetricRequest{
		Query: engine.Query{Expr: e, Start: whole.Start, End: whole.End},
		Step:  time.Minute,
	})
	require.ErrorIs(t, err, ErrLimit)
	_, err = q.LabelNames(ctx, LabelRequest{Interval: whole})
	require.ErrorIs(t, err, ErrLimit)
	_, err = q.IndexStats(ctx, nil, whole)
	require.ErrorIs(t, err, ErrLimit)
	for _, span := range []model.Interval{whole, {Start: 0, End: int64(MaxPoints+1) * 60e9}} {
		_, err = q.Volume(ctx, VolumeRequest{Interval: span, Step: 60e9})
		require.ErrorIs(t, err, ErrLimit)
	}
	_, err = q.Volume(ctx, VolumeRequest{Interval: model.Interval{End: MaxPoints * 60e9}, Step: 60e9})
	require.NoError(t, err)
}
