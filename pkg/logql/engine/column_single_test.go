package engine_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// regularView draws well-formed lines with few values, as real services write them. Their blocks may share timestamps
// and entries. The lines of fieldgen.Scene are too odd for one column to answer a block.
func regularView(r fieldgen.Random, entries int) sceneView {
	described := *sharply
	described.FieldBytes = 1 << 20
	src := enginetest.New(enginetest.Options{BlockEntries: 10 + r.IntN(2)*120, Described: &described})
	view := sceneView{tenant: "a", source: src}

	perSecond, values := 1+r.IntN(2)*6, 1+r.IntN(6)
	seen := map[string]bool{}
	for i := range entries {
		e := refeval.Entry{Stream: labels.FromStrings("app", "a")}
		value := fmt.Sprint(r.IntN(values))
		if r.IntN(100) == 0 {
			value = r.Of("70", "-2.5", `""`, "null", `"slow"`)
		}
		if r.IntN(400) == 0 {
			e.Metadata = []model.Pair{{Name: r.Of("took", "user"), Value: "9"}}
		}
		e.Timestamp = sceneBegin + int64(i/perSecond)*1e9
		e.Line = fmt.Sprintf(`{"line":%d,"took":%s}`, i-r.IntN(51)/50, value)
		src.Add(e.Stream, e.Entry)
		if key := fmt.Sprint(e.Entry); !seen[key] { // The reference evaluator takes each entry once.
			seen[key] = true
			view.entries = append(view.entries, e)
		}
	}
	return view
}

// TestOneFieldAgainstPlain compares queries of one field with the reference evaluator. COLUMN_SEED repeats a round.
func TestOneFieldAgainstPlain(t *testing.T) {
	const entries = 300
	for seed := range difftest.Seeds(t, "COLUMN_SEED", 30) {
		r := fieldgen.Random{Rand: rand.New(rand.NewPCG(seed, 0))}
		view := regularView(r, entries)
		for range 12 {
			filter := r.Of("", `| took!=""`, `| took="70"`, `| took=""`, `| took=~"1|-.*"`, `| took > 2`, `| took < 0`)
			text := fmt.Sprintf(r.Of(
				`sum(count_over_time({app="a"} | json %s%s [5m])) by (%s)`,
				`max_over_time({app="a"} | json %s | unwrap took%s [5m]) by (%s)`,
				`min_over_time({app="a"} | json %s | unwrap took%s [5m]) by (%s)`,
			), filter, r.Of("", ` | __error__=""`), r.Of("", "app", "took"))
			expr, err := syntax.Parse(text)
			require.NoError(t, err)

			p := difftest.Params{Text: text, Expr: expr, End: sceneBegin + (entries-1)*1e9, Step: 150 * time.Second}
			p.Start = p.End - r.Int64N(2)*int64(p.Step)
			require.Empty(t, diffRepeated(t.Context(), newColumnAsker(), view, p), "COLUMN_SEED=%d: %s", seed, text)
		}
	}
}
