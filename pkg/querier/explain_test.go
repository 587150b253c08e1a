package querier_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// TestExplain runs a query three times and explains each run: the first one reads lines, the third one columns.
func TestExplain(t *testing.T) {
	const begin = int64(1_700_000_000e9)
	src := enginetest.New(enginetest.Options{BlockEntries: 100, Described: &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20}})
	for i := range 1000 {
		line := fmt.Sprintf(`{"status":%d,"msg":"%s"}`, 200+i%2*300, strings.Repeat("x", 9000))
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: begin + int64(i)*int64(time.Second), Line: line})
	}
	expr, err := syntax.Parse(`sum by (status) (count_over_time({app="a"} | json [1h])) / on() group_left() sum(count_over_time({app="a"}[1h]))`)
	require.NoError(t, err)
	e := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 1 << 20, QueueBytes: 64 << 20}, nil)}
	run := func() querier.Explanation {
		res, err := e.Run(t.Context(), src, engine.Params{Expr: expr, End: begin + 2000e9, Instant: true}, engine.Limits{})
		require.NoError(t, err)
		e.Columns.Wait()
		return querier.Explain(expr, &res.Stats)
	}
	first := run()
	require.Len(t, first.Parts, 2)
	parsed, counted := first.Parts[0], first.Parts[1]
	require.Equal(t, `{app="a"} | json`, parsed.Query)
	require.Equal(t, querier.ExplainedBlock{Lines: 10}, parsed.Blocks)
	require.EqualValues(t, 1000, parsed.LinesRead)
	require.Greater(t, parsed.BytesRead, int64(9_000_000))
	require.Len(t, parsed.Advice, 2)
	require.Contains(t, parsed.Advice[0], "line filter")
	require.Contains(t, parsed.Advice[1], "columns")
	require.Equal(t, querier.ExplainedBlock{Index: 10}, counted.Blocks)
	require.Zero(t, counted.BytesRead)
	require.Empty(t, counted.Advice)
	run()
	third := run()
	require.Equal(t, querier.ExplainedBlock{Columns: 10}, third.Parts[0].Blocks)
	require.Zero(t, third.Parts[0].BytesRead)
	require.Empty(t, third.Parts[0].Advice)
}
