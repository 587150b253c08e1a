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
	"logstore/pkg/logql/logqltest/difftest"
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
		res, err := e.Run(t.Context(), src, engine.MetricRequest{
			Query:   engine.Query{Expr: expr, End: begin + 2000e9},
			Instant: true,
		}, engine.Limits{})
		require.NoError(t, err)
		e.Columns.Wait()
		return querier.Explain(difftest.Params{Expr: expr}.Request(), &res.Stats, nil)
	}
	first := run()
	require.Len(t, first.Parts, 2)
	parsed, counted := first.Parts[0], first.Parts[1]
	require.Equal(t, `{app="a"} | json`, parsed.Query)
	require.Equal(t, querier.ExplainedBlock{Lines: 10}, parsed.Blocks)
	require.EqualValues(t, 1000, parsed.LinesRead)
	require.Greater(t, parsed.BytesRead, int64(9_000_000))
	require.Len(t, parsed.Reasons, 1)
	require.Equal(t, "column_missing", parsed.Reasons[0].Reason)
	require.EqualValues(t, 10, parsed.Reasons[0].Blocks)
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
	require.Empty(t, third.Parts[0].Reasons)
}

// TestExplainLineFilter checks that a filter on a field is suggested only where stored columns would answer.
func TestExplainLineFilter(t *testing.T) {
	const begin = int64(1_700_000_000e9)
	described := &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20, FieldBytes: 2000}
	src := enginetest.New(enginetest.Options{BlockEntries: 200, Described: described})
	for i := range 1000 {
		line := fmt.Sprintf(`{"app":"shop","id":"order-%016x","message":"request %s","took":%d}`, i, []string{"complete", "started"}[i%2], i%7)
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: begin + int64(i)*int64(time.Second), Line: line})
	}

	const average = `avg_over_time({app="a"} %s | unwrap took [1h]) by (%s)`
	for query, want := range map[string]string{
		fmt.Sprintf(average, `|= "request complete" | json`, ""):                      `| message="request complete".`,
		fmt.Sprintf(average, `| json |= "complete"`, "message"):                       `| message=~".*complete.*".`,
		fmt.Sprintf(average, `|= "shop" | json`, ""):                                  `| app_extracted="shop".`,
		fmt.Sprintf(average, `!= "started" | json`, ""):                               `| field="value", if`,
		fmt.Sprintf(average, `|= "complete" | json took`, ""):                         `| field="value", if`,
		`sum(count_over_time({app="a"} |= "request complete" | json [1h]))`:           `| message="request complete".`,
		`sum(count_over_time({app="a"} |= "order" | json [1h]))`:                      "",
		`count_over_time({app="a"} |= "request complete" | json [1h])`:                "",
		fmt.Sprintf(average, `|= "request complete" | json`, "id"):                    "",
		fmt.Sprintf(average, `|= "absent text" | json`, ""):                           "",
		fmt.Sprintf(average, `| json | message="request complete"`, ""):               "",
		fmt.Sprintf(average, `|= "request complete" | regexp "(?P<took>[0-9])}"`, ""): "",
	} {
		expr, err := syntax.Parse(query)
		require.NoError(t, err)
		e := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 1 << 20}, nil)}
		run := func(req engine.Request) (engine.Result, error) {
			res, err := e.Run(t.Context(), src, req, engine.Limits{})
			require.NoError(t, err)
			_, isCheck := req.(engine.ColumnCheckRequest)
			require.False(t, isCheck && res.Stats.BlocksDecompressed > 0, "the check reads no line")
			return res, nil
		}

		p := difftest.Params{Expr: expr, End: begin + 2000e9, Instant: true}
		res, _ := run(p.Request())
		advice := strings.Join(querier.Explain(p.Request(), &res.Stats, run).Parts[0].Advice, " ")
		require.Equal(t, want == "", advice == "", "%s: %s", query, advice)
		require.Contains(t, advice, want, query)
	}
}
