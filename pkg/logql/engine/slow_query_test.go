package engine_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/cpupool"
	"logstore/internal/testshort"
	"logstore/pkg/format/compress"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// slowRegexp takes about a millisecond for each byte of a word.
var slowRegexp = strings.Repeat(`(?:\w*\s*){1000}`, 20) + `[x-z]`

// slowSource has one short line, and one block of 1 MB for each of the apps "lines" and "line".
func slowSource() *enginetest.Queryable {
	src := enginetest.New(enginetest.Options{BlockEntries: 5000, ChunkEntries: 5000, Encoding: compress.Snappy})
	src.Add(labels.FromStrings("app", "small"), model.Entry{Timestamp: 1, Line: "hello"})
	src.Add(labels.FromStrings("app", "line"), model.Entry{Timestamp: 1, Line: "v=" + strings.Repeat("a", 1<<20)})
	for i := range 1000 {
		entry := model.Entry{Timestamp: int64(1 + i), Line: fmt.Sprintf("v=%01000d", i)}
		src.Add(labels.FromStrings("app", "lines"), entry)
	}
	return src
}

func slowParams(t *testing.T, query string) difftest.Params {
	t.Helper()
	expr, err := syntax.Parse(query)
	require.NoError(t, err)
	_, isLog := expr.(*syntax.LogQuery)
	return difftest.Params{Expr: expr, End: int64(time.Minute), Instant: !isLog, Limit: 5000}
}

// requireEnds fails the test if a function does not return. The slow work of these tests would take many minutes.
func requireEnds(t *testing.T, what string, f func()) {
	t.Helper()
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	select {
	case <-done:
	case <-time.After(time.Minute):
		t.Fatal("still running: " + what)
	}
}

// TestSlowQueryYieldsAndEnds runs each kind of slow stage in a pool of one slot. A small query passes it, and it ends
// in the middle of its block or line when it is cancelled.
func TestSlowQueryYieldsAndEnds(t *testing.T) {
	src, e := slowSource(), &engine.Engine{Pool: cpupool.New(1)}
	small := slowParams(t, `{app="small"}`)
	fill := strings.NewReplacer("SLOW", slowRegexp, "QUOTED", strings.ReplaceAll(slowRegexp, `\`, `\\`))
	for name, stages := range map[string]string{
		"line filter":       "!~ `SLOW`",
		"later line filter": "| decolorize |~ `SLOW`",
		"regexp parser":     "| regexp `(?P<w>SLOW)` | w=``",
		"label filter":      "| logfmt | v=~`SLOW`",
		"label filters":     "| logfmt | v=~`SLOW` or v=``",
		"drop":              "| logfmt | drop v=~`SLOW` | v!=``",
		"count":             "| line_format `{{ count \"QUOTED\" __line__ }}` != `x`",
		"regexReplaceAll":   "| label_format w=`{{ regexReplaceAll \"QUOTED\" __line__ \"\" }}` | w!=``",
	} {
		stages = fill.Replace(stages)
		for _, form := range []string{`{app="line"} %s`, `sum(count_over_time({app="lines"} %s [1h]))`} {
			t.Run(name, func(t *testing.T) {
				if name != "line filter" && name != "count" {
					testshort.Skip(t)
				}
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				slow, ended := slowParams(t, fmt.Sprintf(form, stages)), make(chan error, 1)
				go func() {
					_, err := e.Run(ctx, src, slow.Request(), engine.Limits{})
					ended <- err
				}()
				var err error
				requireEnds(t, "the small queries", func() {
					for i := 0; i < 20 && err == nil; i++ {
						time.Sleep(10 * time.Millisecond)
						_, err = e.Run(t.Context(), src, small.Request(), engine.Limits{})
					}
				})
				require.NoError(t, err)
				cancel()
				requireEnds(t, "the cancelled query", func() { err = <-ended })
				require.ErrorIs(t, err, context.Canceled)
			})
		}
	}
}

// TestSlowColumnsAreGivenUp repeats a query until it asks for the column of its line filter. The column is neither
// built to the end, nor kept in part.
func TestSlowColumnsAreGivenUp(t *testing.T) {
	src, reg := slowSource(), prometheus.NewRegistry()
	e := &engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 4 << 20, QueueBytes: 4 << 20}, reg)}
	p := slowParams(t, "sum(count_over_time({app=`lines`} !~ `"+slowRegexp+"` [1h]))")
	for range 3 {
		ctx, cancel := context.WithTimeout(logql.WithFetchStats(t.Context(), &logql.FetchStats{}), 300*time.Millisecond)
		var err error
		requireEnds(t, "the query", func() { _, err = e.Run(ctx, src, p.Request(), engine.Limits{}) })
		cancel()
		require.ErrorIs(t, err, context.DeadlineExceeded)
	}
	requireEnds(t, "the building of columns", e.Columns.Wait)
	const none = "# HELP logstore_columns_count Current number of columns in the cache, " +
		"one for each block and field.\n# TYPE logstore_columns_count gauge\nlogstore_columns_count 0\n"
	require.NoError(t, testutil.GatherAndCompare(reg, strings.NewReader(none), "logstore_columns_count"))
}
