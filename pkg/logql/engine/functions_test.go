package engine_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/promref"
	"logstore/pkg/logql/syntax"
)

// TestFunctionsAgainstPlainPrometheus compares random nests of functions with Prometheus' engine. Each expression runs
// as it is printed, too, because other members get that text.
func TestFunctionsAgainstPlainPrometheus(t *testing.T) {
	const window, windows = 20 * time.Minute, 8
	begin := time.Date(2023, time.December, 31, 23, 0, 0, 0, time.UTC)
	equal, withValues := 0, 0
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 30) {
		scene, src := promref.NewScene(seed, begin, window, windows), enginetest.New(enginetest.Options{})
		for _, e := range scene.Entries {
			src.Add(e.Stream, e.Entry)
		}
		for range 100 {
			e := scene.Draw()
			expr, err := syntax.Parse(scene.LogQL(e))
			require.NoError(t, err, e)
			for _, printed := range []string{expr.String(), syntax.Format(expr)} {
				again, err := syntax.Parse(printed)
				require.NoError(t, err, printed)
				require.Equal(t, expr.String(), again.String())
			}

			instant := begin.Add(time.Duration(scene.Int64N(windows*window.Milliseconds())) * time.Millisecond)
			steps := promref.Times{Start: begin, End: begin.Add(windows * window), Step: 13 * time.Minute}
			values := 0
			for _, at := range []promref.Times{{Start: instant, End: instant}, steps} {
				query := engine.Query{Expr: expr, Start: at.Start.UnixNano(), End: at.End.UnixNano()}
				req := engine.MetricRequest{Query: query, Step: at.Step, Instant: at.Step == 0}
				res, err := new(engine.Engine).Run(t.Context(), src, req, engine.Limits{})
				got := promAnswer(res.Value)
				require.Empty(t, scene.Diff(t.Context(), e, at, got, err), "PLAIN_SEED=%d: %s at %v", seed, e, at)
				values += len(got)
			}
			equal, withValues = equal+1, withValues+min(values, 1)
		}
	}
	require.Greater(t, withValues, equal/2)
	t.Logf("%d expressions equal Prometheus, %d of them with values", equal, withValues)
}

func promAnswer(v engine.Value) promref.Answer {
	out := promref.Answer{}
	var all []engine.Series
	switch v := v.(type) {
	case engine.Scalar:
		out[promref.Key{Labels: promref.Scalar, Millis: v.T}] = v.V
	case engine.Vector:
		all = v
	case engine.Matrix:
		all = v
	}
	for _, series := range all {
		for _, p := range series.Points {
			out[promref.Key{Labels: series.Labels.String(), Millis: p.T}] = p.V
		}
	}
	return out
}
