package deletes

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// describedSharply builds skip indexes with columns, and with Bloom filters that have hardly any false positives.
var describedSharply = &skipindex.Options{BitsPerKey: 64, MaxBytes: 1 << 20, FieldBytes: 1 << 20}

// TestMaskCostsOnlyItsBlocks counts the blocks that queries read of a hundred, while some lines are hidden.
func TestMaskCostsOnlyItsBlocks(t *testing.T) {
	id := func(i int) string { return fmt.Sprintf("%016x", uint64(i+1)*0x9e3779b97f4a7c15) }
	src := enginetest.New(enginetest.Options{BlockEntries: 10, ChunkEntries: 100, Described: describedSharply})
	for i := range 1000 {
		line := fmt.Sprintf(`{"order":%q,"state":"s%d"}`, id(i), i%3)
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: int64(i+1) * 1e9, Line: line})
	}
	deleting := func(stages string) logql.Queryable {
		return QueryFilter(src, func(string) Filters { return hiding(filterOf(t, `{app="a"}`+stages, 0, 2e6)) })
	}

	for name, c := range map[string]struct {
		source logql.Queryable
		lines  float64
		read   int64
	}{
		"no line":  {deleting(` |= "absentword"`), 1000, 0},
		"one line": {deleting(` |= "` + id(555) + `"`), 999, 1},
		"by field": {deleting(` | json | order="` + id(555) + `"`), 999, 1},
		"lookback": {since{src, 256e9}, 745, 1},
		"both":     {since{deleting(` |= "` + id(275) + `"`), 256e9}, 744, 2},
	} {
		t.Run(name, func(t *testing.T) {
			e := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 1 << 20, QueueBytes: 1 << 20}, nil)}
			for _, query := range []string{
				`sum(count_over_time({app="a"}[1h]))`,
				`sum(sum by (state) (count_over_time({app="a"} | json [1h])))`,
			} {
				expr, err := syntax.Parse(query)
				require.NoError(t, err)
				src.Read.Store(0)
				p := difftest.Params{Expr: expr, End: 2000e9, Instant: true}
				res, err := e.Run(tenant.Inject(t.Context(), "acme"), c.source, p.Request(), engine.Limits{})
				require.NoError(t, err)
				require.Equal(t, c.lines, res.Value.(engine.Vector)[0].Points[0].V, query)
				require.Equal(t, c.read, src.Read.Load(), query)
				require.Equal(t, c.read, res.Stats.Parts[0].Reasons[blockplan.Masked], query)
				require.Zero(t, src.Opened.Load(), query)
			}
		})
	}
}

// TestMaskedCatalogueAgainstPlain hides random lines. The catalogue must be that of a store that never had them, and
// must not count the values of hidden lines.
func TestMaskedCatalogueAgainstPlain(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Of(t), 1))
	expr, err := syntax.Parse(`{app="a"}`)
	require.NoError(t, err)
	fieldsOf := func(src logql.Queryable) map[string]engine.CatalogueField {
		found, err := evaluate(t, src, engine.CatalogueRequest{Query: engine.Query{Expr: expr, End: 100e9}})
		require.NoError(t, err)
		fields := map[string]engine.CatalogueField{}
		for _, f := range found.(engine.Catalogue).Fields {
			fields[fmt.Sprint(f.Name, " ", f.Source, " ", f.Kind)] = f
		}
		return fields
	}

	for round := range 40 {
		opts := enginetest.Options{BlockEntries: 2 + r.IntN(10), ChunkEntries: 30, Described: describedSharply}
		src, left := enginetest.New(opts), enginetest.New(enginetest.Options{})
		oldest, secretFrom := r.Int64N(30)*1e9, r.IntN(60)
		for i := range 60 {
			e := model.Entry{Timestamp: int64(i) * 1e9, Line: fmt.Sprintf(`{"user":1,"f%d":1}`, r.IntN(40))}
			if r.IntN(5) == 0 {
				e.Metadata = []model.Pair{{Name: fmt.Sprint("m", r.IntN(20)), Value: "1"}}
			}
			secret := i >= secretFrom && i < secretFrom+4
			if secret {
				e.Line = fmt.Sprintf(`{"user":"name%d","password":"secret"}`, i)
			}
			src.Add(labels.FromStrings("app", "a"), e)
			if !secret && e.Timestamp >= oldest {
				left.Add(labels.FromStrings("app", "a"), e)
			}
		}

		hidden := QueryFilter(src, func(string) Filters { return hiding(filterOf(t, `{app="a"} |= "secret"`, 0, 1e6)) })
		require.Equal(t, fieldsOf(left), fieldsOf(since{hidden, oldest}), "round %d", round)
	}
}
