package querier_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/deletes"
	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model/tenant"
)

func TestIgnoreEmptyRegexpFilters(t *testing.T) {
	src := enginetest.New(enginetest.Options{})
	fill(src, "a", 1, 10)
	ctx := tenant.Inject(t.Context(), "fake")
	plain := newQuerier(t, nil, src)
	ignoring := newQuerier(t, func(l *limits.Limits) { l.IgnoreEmptyRegexpFilters = true }, src)

	for query, want := range map[string][2]int{
		`{app="a"} | logfmt | level=~""`:          {0, 10},
		`{app="a"} | app=~""`:                     {0, 10},
		`{app="a"} | logfmt | level=~"", n>7`:     {0, 3},
		`{app="a"} | logfmt | n="1" or level=~""`: {1, 10},
		`{app="a"} | logfmt | level=""`:           {0, 0},
		`{app="a"} | logfmt | absent!~""`:         {0, 0},
		`{app="a", app=~""}`:                      {0, 0},
	} {
		req := params(t, query, 0, 60*second).Request()
		with, err := ignoring.Query(ctx, req)
		require.NoError(t, err)
		without, err := plain.Query(ctx, req) // The caller's expression is unchanged.
		require.NoError(t, err)
		require.Equal(t, want, [2]int{lines(t, without), lines(t, with)}, query)
	}

	sum := params(t, `sum(sum_over_time({app="a"} | logfmt | unwrap n | level=~"" [1m]))`, 60*second, 60*second)
	res, err := ignoring.Query(ctx, sum.Request())
	require.NoError(t, err)
	require.InDelta(t, 55, res.Value.(engine.Matrix)[0].Points[0].V, 0)

	const query = `{app="a"} | app=~""`
	live, err := ignoring.PrepareLive(ctx, params(t, query, 0, 0).Expr, false)
	require.NoError(t, err)
	require.NotContains(t, live.Expr.String(), `=~""`)

	drafted, err := ignoring.PreviewDelete(ctx, deletes.Request{Tenant: "fake", Query: query, Last: 60 * second}, query)
	require.NoError(t, err)
	require.Zero(t, drafted.Lines)
}
