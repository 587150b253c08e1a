package engine_test

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// TestTimeBoundsReadNoLines counts the blocks that are read, of four with an entry in each second. Each entry has its
// own trace, and the level changes in the last block.
func TestTimeBoundsReadNoLines(t *testing.T) {
	const fraction = 0.123456789
	for _, c := range []struct {
		query  string
		second float64
		read   int64
	}{
		{`max_over_time({app="a"} | unwrap __timestamp__ [1h]) by (app)`, 39, 0},
		{`min by (app) (min_over_time({app="a"} | unwrap __timestamp__ [1h]))`, 0, 0},
		{`max_over_time({app="a"} | unwrap __timestamp__ [3585s]) by ()`, 39, 0},
		{`min_over_time({app="a"} | unwrap __timestamp__ [3585s]) by ()`, 14, 1},
		{`max_over_time({app="a"} | unwrap __timestamp__ [1h] offset 3585s) by ()`, 13, 1},
		{`min_over_time({app="a"} | unwrap __timestamp__ [1h] offset 3585s) by ()`, 0, 0},
		{`max_over_time({app="a"} | level="info" | unwrap __timestamp__ [1h]) by ()`, 34, 1},
		{`max_over_time({app="a"} != "x" | unwrap __timestamp__ [1h]) by ()`, 39, 4},
		{`last_over_time({app="a"} | unwrap __timestamp__ [1h]) by ()`, 39, 4},
	} {
		src := enginetest.New(enginetest.Options{BlockEntries: 10, ChunkEntries: 20, Described: unfiltered})
		for i := range 40 {
			level := map[bool]string{true: "info", false: "warn"}[i < 35]
			metadata := []model.Pair{{Name: "level", Value: level}, {Name: "trace", Value: string(rune('A' + i))}}
			at := sceneBegin + int64(i)*1e9 + fraction*1e9
			src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: at, Line: "done", Metadata: metadata})
		}
		res, err := new(engine.Engine).Run(t.Context(), src, instantOf(t, c.query).Request(), engine.Limits{})
		require.NoError(t, err, c.query)
		require.Len(t, res.Value, 1, c.query)
		want := float64(sceneBegin/1e9) + c.second + fraction
		require.InDelta(t, want, res.Value.(engine.Vector)[0].Points[0].V, 1e-6, c.query)
		require.Equal(t, c.read, res.Stats.Parts[0].Read, c.query)
	}
}

// TestWindowsOfTimeBoundsStayWhole checks which instant queries may be cut into slices, whose ends divide blocks.
func TestWindowsOfTimeBoundsStayWhole(t *testing.T) {
	for query, sliced := range map[string]bool{
		`time() - max_over_time({app="a"} | unwrap __timestamp__ [7d]) by (job)`:   false,
		`min by (job) (min_over_time({app="a"} | unwrap __timestamp__ [7d]))`:      false,
		`max_over_time({app="a"} | unwrap __timestamp__ [7d])`:                     true,
		`max_over_time({app="a"} | unwrap __timestamp__ [7d]) by (detected_level)`: true,
		`max_over_time({app="a"} |= "x" | unwrap __timestamp__ [7d]) by (job)`:     true,
		`abs(max_over_time({app="a"} | unwrap took [7d]) by (job))`:                true,
		`clamp_min(vector(1), scalar(sum(count_over_time({app="a"} [7d]))))`:       true,
	} {
		expr, err := syntax.Parse(query)
		require.NoError(t, err)
		parts := engine.Subexprs(expr.(syntax.SampleExpr))
		require.Len(t, parts, 1, query)
		require.Equal(t, sliced, parts[0].Window != nil, query)
	}
}
