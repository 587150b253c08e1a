package querier_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

func (f *front) withPeers(t *testing.T) func(*limits.Limits, *querier.Config, *querier.Deps) {
	return func(_ *limits.Limits, _ *querier.Config, d *querier.Deps) { d.Peers = newCrew(t, 2, f.src).peers(nil) }
}

// TestLastHourIsOneRun checks that a cluster does not cut a log query of one hour at the full hour.
func TestLastHourIsOneRun(t *testing.T) {
	f := newFront(t, nil)
	f.now = f.now.Truncate(time.Hour).Add(40 * time.Minute)
	for ago := time.Minute; ago < 2*time.Hour; ago += 5 * time.Minute {
		f.add("a", f.now.Add(-ago).UnixNano(), "line")
	}
	expr, err := syntax.Parse(`{app="a"} |= "line"`)
	require.NoError(t, err)

	for length, runs := range map[time.Duration]int64{time.Hour: 1, time.Hour + time.Second: 1, 90 * time.Minute: 2} {
		for _, direction := range []model.Direction{model.Forward, model.Backward} {
			p := difftest.Params{Text: expr.String(), Expr: expr, Limit: 100, Direction: direction}
			p.Start, p.End = f.now.Add(-length).UnixNano(), f.now.UnixNano()
			f.use(t, nil, f.src)
			require.EqualValues(t, 2, f.query(t, p).Stats.Subqueries, "without peers")
			f.use(t, f.withPeers(t), f.src)
			res := f.query(t, p)
			require.Empty(t, sameValue(f.plain(t, p), res.Value))
			require.Equal(t, runs, res.Stats.Subqueries, "%s, direction %v", length, direction)
		}
	}
}

func TestLastHourPassesTheLimitsThatItsSplitsPass(t *testing.T) {
	refusals := []error{engine.ErrMaxChunks, engine.ErrCardinality, engine.ErrMaxMemory, engine.ErrMaxBytesRead}
	for _, refusal := range refusals {
		f := newFront(t, nil)
		f.now = f.now.Truncate(time.Hour).Add(30 * time.Minute)
		for ago := time.Minute; ago < time.Hour; ago += 5 * time.Minute {
			f.add("a", f.now.Add(-ago).UnixNano(), "line")
		}
		longest := 40 * time.Minute
		peers := f.withPeers(t)
		f.use(t, peers, &beforeSelect{Queryable: f.src, do: func(_ context.Context, sel logql.Selection) error {
			if sel.Interval.End-sel.Interval.Start > int64(longest) {
				return engine.NamedError(engine.ErrorName(refusal), "refused")
			}
			return nil
		}})
		expr, err := syntax.Parse(`{app="a"}`)
		require.NoError(t, err)
		p := difftest.Params{Text: expr.String(), Expr: expr, Limit: 100}
		p.Start, p.End = f.now.Add(-time.Hour).UnixNano(), f.now.UnixNano()
		require.Empty(t, sameValue(f.plain(t, p), f.query(t, p).Value))

		longest = time.Minute
		_, err = f.q.Query(ofTenant(t), p.Request())
		require.ErrorIs(t, err, refusal)
	}
}
