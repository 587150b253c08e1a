package blockplan_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

const second = int64(1e9)

var (
	stream     = labels.FromStrings("app", "a")
	withFields = &skipindex.Options{BitsPerKey: 64, MaxBytes: 1 << 20, FieldBytes: 1 << 20}
)

// threeBlocks returns a chunk with an entry in each of the seconds from 0 to 29, ten in a block. Block 1 has a needle.
func threeBlocks(t *testing.T, opts enginetest.Options) logql.LazyChunk {
	t.Helper()
	opts.BlockEntries = 10
	src := enginetest.New(opts)
	for i := range int64(30) {
		word := "hay"
		if i == 15 {
			word = "needle"
		}
		src.Add(stream, model.Entry{Timestamp: i * second, Line: fmt.Sprintf(`{"state":"s%d","msg":%q}`, i%2, word)})
	}
	streams, err := src.Select(t.Context(), logql.Selection{Interval: model.Interval{End: math.MaxInt64}})
	require.NoError(t, err)
	return streams[0].Chunks[0]
}

// timeMask is a chunk with a mask that covers the entries before a time.
type timeMask struct {
	logql.LazyChunk
	oldest int64
}

func (m timeMask) Mask() logql.Mask                { return m }
func (m timeMask) Parts() skipindex.Parts          { return 0 }
func (m timeMask) Touches(b *skipindex.Block) bool { return b.MinTime < m.oldest }
func (m timeMask) Covers(_, last int64) bool       { return last < m.oldest }

// needsOf returns the needs of a log query, of a count, or of "sizes" or "fields". Buckets have a width.
func needsOf(t *testing.T, query string, width int64) blockplan.Needs {
	t.Helper()
	needs := blockplan.Needs{Last: 30*second - 1, Bucket: func(ts int64) int { return int(ts / width) }}
	switch query {
	case "sizes":
		needs.Detail = blockplan.Sizes
		return needs
	case "fields":
		needs.Detail, needs.Bucket = blockplan.Fields, nil
		return needs
	}

	expr, err := syntax.Parse(query)
	require.NoError(t, err)
	sum, ok := expr.(*syntax.VectorAggregation)
	if !ok {
		needs.Detail, needs.Bucket = blockplan.Entries, nil
		needs.Pipeline, err = pipeline.Build(expr.(*syntax.LogQuery).Stages)
		require.NoError(t, err)
		return needs
	}

	syntax.Walk(sum, func(e syntax.Expr) {
		if agg, ok := e.(*syntax.RangeAggregation); ok {
			needs.Pipeline, err = pipeline.BuildSample(agg, sum.Grouping)
			require.NoError(t, err)
		}
	})
	needs.Detail, needs.Additive, needs.Bounds = blockplan.Samples, true, []int64{0, width}
	needs.OneSeries = func(labels.Labels, bool) bool { return needs.Pipeline.Trivial() }
	cache := columns.New(columns.Config{MemoryBytes: 1 << 20, QueueBytes: 1 << 20}, nil)
	needs.Columns = blockplan.NewColumnSource(t.Context(), needs.Pipeline, cache, nil, blockplan.Builds{})
	return needs
}

func TestPlans(t *testing.T) {
	const (
		count   = `sum by (app) (count_over_time({app="a"}[1m]))`
		byField = `sum by (state) (count_over_time({app="a"} | json [1m]))`
		byText  = `sum by (app) (count_over_time({app="a"} |= "needle" [1m]))`
		search  = `{app="a"} |= "needle"`
		rewrite = `sum by (state) (count_over_time({app="a"} | line_format "{{.app}}" | json [1m]))`
	)
	for name, c := range map[string]struct {
		query string
		// width is that of a bucket, first the start of the range, and oldest the end of a mask, in seconds.
		width, first, oldest int64
		bare                 bool
		want                 string
	}{
		"count":            {query: count, want: "0 stats, 1 stats, 2 stats"},
		"count in buckets": {query: count, width: 15, want: "0 stats, 1 columns, 2 stats"},
		"count, masked":    {query: count, oldest: 15, want: "1 lines (masked), 2 stats, 1 hidden"},
		"count, bare":      {query: count, width: 15, bare: true, want: "0 stats, 1 lines (no_skip_index), 2 stats"},
		"field":            {query: byField, want: "0 columns, 1 columns, 2 columns"},
		"field, masked":    {query: byField, oldest: 15, want: "1 lines (masked), 2 columns, 1 hidden"},
		"text":             {query: byText, want: "1 lines (column_missing), 2 ruled out"},
		"rewritten line":   {query: rewrite, first: 20, want: "2 lines (query_shape)"},
		"log":              {query: search, want: "1 lines (returned), 2 ruled out"},
		"log, masked":      {query: search, oldest: 15, want: "1 lines (masked), 1 ruled out, 1 hidden"},
		"volume":           {query: "sizes", width: 15, want: "0 stats, 1 columns, 2 stats"},
		"volume, masked":   {query: "sizes", width: 15, oldest: 12, want: "1 lines (masked), 2 stats, 1 hidden"},
		"catalogue":        {query: "fields", first: 15, want: "1 lines (partly_in_range), 2 columns"},
		"catalogue, masked": {
			query: "fields", oldest: 10, want: "1 lines (masked), 2 lines (masked), 1 hidden",
		},
	} {
		t.Run(name, func(t *testing.T) {
			opts := enginetest.Options{Described: withFields}
			if c.bare {
				opts.Described = nil
			}
			stored := threeBlocks(t, opts)
			if c.oldest > 0 {
				stored = timeMask{stored, c.oldest * second}
			}
			if c.width == 0 {
				c.width = 60
			}
			needs := needsOf(t, c.query, c.width*second)
			needs.First = c.first * second
			planner, chunk := blockplan.New(needs), blockplan.NewChunk(stored)

			plan, err := planner.Plan(t.Context(), stream, &chunk, nil)
			require.NoError(t, err)
			if c.bare {
				require.Equal(t, "open", plan.String())
				require.NoError(t, planner.Fetch(t.Context(), stream, &chunk, &plan))
			}
			require.Equal(t, c.want, plan.String())
		})
	}
}

// TestUntangle plans two replicas of a chunk, one of which has only the last block.
func TestUntangle(t *testing.T) {
	planner := blockplan.New(needsOf(t, `sum by (app) (count_over_time({app="a"}[1m]))`, 60*second))
	chunk := blockplan.NewChunk(threeBlocks(t, enginetest.Options{Described: withFields}))
	plan, err := planner.Plan(t.Context(), stream, &chunk, nil)
	require.NoError(t, err)
	plan.Steps = append(plan.Steps, plan.Steps[2])

	plan.Steps = planner.Untangle(nil, stream, plan.Steps, math.MinInt64, math.MaxInt64, false)
	require.Equal(t, "0 stats, 1 stats, 2 merge (overlap), 2 merge (overlap)", plan.String())
}

func TestReasonsHaveTexts(t *testing.T) {
	names := map[string]bool{}
	for r := blockplan.NoReason + 1; r < blockplan.Reasons; r++ {
		require.NotEmpty(t, r.String(), int(r))
		require.NotEmpty(t, r.Text(), r)
		require.False(t, names[r.String()], r)
		names[r.String()] = true
	}
}
