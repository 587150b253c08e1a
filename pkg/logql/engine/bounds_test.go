package engine_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// unfiltered skip indexes have no Bloom filters, so only bounds rule out blocks.
var unfiltered = &skipindex.Options{MaxBytes: 1 << 20, FieldBytes: 1 << 20}

// instantOf returns the parameters of a query over the hour from sceneBegin on.
func instantOf(t testing.TB, text string) difftest.Params {
	expr, err := syntax.Parse(text)
	require.NoError(t, err)
	p := difftest.Params{Text: text, Expr: expr, Start: sceneBegin - 1, End: sceneBegin + 3599e9}
	if _, logs := expr.(*syntax.LogQuery); !logs {
		p.Start, p.Instant = p.End, true
	}
	return p
}

// TestBoundsReadNoColumn counts what answers four blocks, whose fields rise from 0 to 39.
func TestBoundsReadNoColumn(t *testing.T) {
	type blocks struct{ ruledOut, bounds, columns, read int64 }
	const app = `{app="a"} | json `
	for _, c := range []struct {
		query    string
		replicas int
		want     blocks
	}{
		{`max_over_time(` + app + `| unwrap n [1h]) by (app)`, 1, blocks{bounds: 4}},
		{`max_over_time(` + app + `| unwrap n [1h]) by (app)`, 2, blocks{bounds: 8}},
		{`min_over_time(` + app + `| took!="" | unwrap duration(took) [1h]) by ()`, 1, blocks{bounds: 4}},
		{`max_over_time(` + app + `| size < 25KB | unwrap bytes(size) [1h]) by ()`, 1, blocks{1, 2, 1, 0}},
		{`max_over_time(` + app + `| unwrap odd [1h]) by ()`, 1, blocks{bounds: 3, columns: 1}},
		{`avg_over_time(` + app + `| unwrap n [1h]) by ()`, 1, blocks{columns: 4}},
		{`sum(count_over_time(` + app + `| n >= 0 [1h]))`, 1, blocks{bounds: 4}},
		{`sum(count_over_time(` + app + `| n < 0 or took > 1s [1h]))`, 1, blocks{ruledOut: 4}},
		{`sum(count_over_time(` + app + `| n > 1KB [1h]))`, 1, blocks{ruledOut: 4}},
		{`sum(count_over_time(` + app + `| absent != 1 [1h]))`, 1, blocks{ruledOut: 4}},
		{`count_over_time(` + app + `| n == 15 [1h])`, 1, blocks{ruledOut: 3, read: 1}},
		{app + "| n > 35 | line_format `{{.took}}`", 1, blocks{ruledOut: 3, columns: 1, read: 1}},
	} {
		opts := enginetest.Options{BlockEntries: 10, ChunkEntries: 20, Replicas: c.replicas, Described: unfiltered}
		src := enginetest.New(opts)
		for i := range 40 {
			odd := map[bool]any{true: "NaN", false: i}[i == 5]
			line := fmt.Sprintf(`{"n":%d,"took":"%[1]dms","size":"%[1]d KB","odd":"%v"}`, i, odd)
			src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: sceneBegin + int64(i)*1e9, Line: line})
		}
		asker := newColumnAsker()
		_, err := asker.ask(t.Context(), src, instantOf(t, c.query))
		require.NoError(t, err)
		s := asker.last
		got := blocks{s.BlocksSkipped, s.BlocksDescribed, s.BlocksColumnar, s.BlocksDecompressed}
		require.Equal(t, c.want, got, c.query)
	}
}

// BenchmarkNumbers measures queries of a duration, of which nearly each line has another one.
func BenchmarkNumbers(b *testing.B) {
	const lines = 100_000
	src := enginetest.New(enginetest.Options{BlockEntries: 1000, ChunkEntries: 25_000, Described: unfiltered})
	r := rand.New(rand.NewPCG(1, 2))
	for i := range lines {
		line := fmt.Sprintf(`{"msg":%q,"ms":%.3f}`, words[r.IntN(2)], 100*r.ExpFloat64())
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: sceneBegin + int64(i)*1e7, Line: line})
	}
	for _, c := range [][2]string{
		{"greatest", `max_over_time({app="a"} | json | unwrap ms [1h]) by (app)`},
		{"no_match", `sum(count_over_time({app="a"} | json | ms < 0 [1h]))`},
		{"comparison", `sum(count_over_time({app="a"} | json | ms > 100 [1h]))`},
		{"average", `avg_over_time({app="a"} | json | msg="connect" | unwrap ms [1h]) by (app)`},
	} {
		asker, p := newColumnAsker(), instantOf(b, c[1])
		ask := func() {
			_, err := asker.ask(b.Context(), src, p)
			require.NoError(b, err)
		}
		ask() // The first query builds the chunks.
		b.Run(c[0], func(b *testing.B) {
			for b.Loop() {
				ask()
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*lines), "ns/line")
		})
	}
}
