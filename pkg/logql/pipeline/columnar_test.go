package pipeline

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// sampleOf returns the sample of an entry as text.
func sampleOf(p *Pipeline, s *Stream, line []byte, meta []model.Pair) string {
	v, key, ok, err := s.SampleKey(0, line, meta)
	switch {
	case !ok:
		return "dropped"
	case err != nil:
		return err.Error()
	case math.IsNaN(v):
		v = 0
	}
	return fmt.Sprint(v, p.GroupLabels(&labels.ScratchBuilder{}, key))
}

// TestColumnarSamples compares the samples of single lines with those of their columns, errors included.
func TestColumnarSamples(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	seed := testseed.Of(t)
	r := fieldgen.Random{Rand: rand.New(rand.NewPCG(seed, 1))}
	compared, read := 0, 0
	queries := slices.Repeat([]string{ // where a label that an expression list does not find matters, which few lines show
		`sum by (status, path) (count_over_time({app="a"} | logfmt status="took", path | label_format path="x" | status != "" | json [1m]))`,
	}, 50)
	for range 3000 {
		queries = append(queries, r.Query())
	}
	for _, text := range queries {
		expr, err := syntax.Parse(text)
		if err != nil {
			continue
		}
		agg, grouping := aggregationOf(expr)
		if agg == nil {
			continue
		}
		p, err := BuildSample(agg, grouping)
		require.NoError(t, err)
		c := p.Columnar()
		if c == nil || !p.Grouped() || p.Trivial() || p.ValueIsLength() {
			continue
		}
		b := &chunk.Batch{}
		for range 20 {
			line := r.Line()
			b.Ts, b.Start = append(b.Ts, 0), append(b.Start, uint32(len(b.Buf)))
			b.Buf = append(b.Buf, line...)
			b.End = append(b.End, uint32(len(b.Buf)))
			b.Buf = append(b.Buf, 0, 0, 0)
		}
		cache, id := columns.New(columns.Config{MemoryBytes: 1 << 20}, nil), &columns.BlockID{Entries: uint32(b.Len())}
		var wanted []columns.ID
		for i := range c.Columns {
			wanted = append(wanted, c.Columns[i].ID)
		}
		c.Extract(nil, b, wanted, func(column columns.ID, out *columns.Builder) { cache.Put(id, column, out, 1<<20) })
		stream := labels.FromStrings("app", "a", r.Of("pod", "level"), "p1")
		lines, over := p.ForStream(stream), c.ForStream(stream)
		kept := map[int32]bool{}
		for _, i := range p.Select(nil, b, 0, b.Len(), nil) {
			kept[int32(i)] = true
		}
		for i := range b.Len() {
			var meta []model.Pair
			if r.IntN(3) == 0 {
				meta = []model.Pair{{Name: r.Of("status", "user", "took"), Value: "7"}}
			}
			values := make([]ColumnValue, len(c.Columns))
			for k := range values {
				var col columns.Column
				encoded, known := cache.Get(nil, id, wanted[k])
				require.True(t, known && col.Open(encoded, b.Len()))
				if at := col.Index[i]; at > 0 && c.Needs(k, stream) {
					values[k] = ColumnValue{Text: col.Values[at-1], Present: true}
				}
			}
			want, got := "dropped", "dropped"
			if kept[int32(i)] {
				want = sampleOf(p, lines, b.Line(i), meta)
			}
			switch c.Judge(values) {
			case ReadLine:
				read++
				continue
			case RunColumns:
				over.SetColumns(values)
				got = sampleOf(p, over, nil, meta)
			}
			compared++
			require.Equal(t, want, got, "seed %d: %s\nline %q\nof %s with %v", seed, text, b.Line(i), stream, meta)
		}
	}
	require.Greater(t, compared, 5*read)
	t.Logf("%d lines, and %d that are to be read", compared, read)
}

// aggregationOf returns the range aggregation of a query, with the grouping that may be applied while it reads.
func aggregationOf(expr syntax.Expr) (*syntax.RangeAggregation, *syntax.Grouping) {
	switch e := expr.(type) {
	case *syntax.VectorAggregation:
		agg, _ := e.Expr.(*syntax.RangeAggregation)
		if e.Grouping == nil {
			return agg, &syntax.Grouping{}
		}
		return agg, e.Grouping
	case *syntax.RangeAggregation:
		return e, e.Grouping
	}
	return nil, nil
}
