package deletes

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// TestTimeBoundsAgainstPlain compares the timestamps that bounds yield with the reference evaluator, with and without
// a pending delete request. Runs of entries have equal metadata, some of it named __timestamp__.
func TestTimeBoundsAgainstPlain(t *testing.T) {
	const span = 10 * time.Minute
	ctx, reached := tenant.Inject(t.Context(), "acme"), map[string]bool{}
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 60) {
		r := refeval.NewRandom(seed)
		entries := r.Entries(150, numbersBegin, span)
		src := enginetest.New(enginetest.Options{
			BlockEntries: 2 + r.IntN(8),
			ChunkEntries: 3 + r.IntN(20),
			Replicas:     1 + r.IntN(4)/3,
			Live:         r.IntN(4) == 0,
			Fresh:        r.IntN(3) == 0,
			Counted:      true,
			Described:    &skipindex.Options{BitsPerKey: 16, MaxBytes: 1 << 20, FieldBytes: 1 << 20},
		})
		kinds := [][]model.Pair{
			nil, nil, {{Name: "trace", Value: "t"}}, {{Name: "level", Value: "warn"}},
			{{Name: syntax.TimestampLabel, Value: "5"}}, {{Name: syntax.TimestampLabel, Value: "2e9"}},
		}
		kinds = kinds[:2+r.IntN(len(kinds)-1)]
		var metadata []model.Pair
		for i := range entries {
			if r.IntN(20) == 0 {
				metadata = kinds[r.IntN(len(kinds))]
			}
			entries[i].Metadata = metadata
			src.Add(entries[i].Stream, entries[i].Entry)
		}
		start := numbersBegin/1e6 + r.Int64N(span.Milliseconds())
		query := []string{`{app="a"}`, `{app=~".+"} |= "e"`}[seed%2]
		f, err := NewFilter(Part{Tenant: "acme", ID: "1", Query: query, Start: start, End: start + r.Int64N(300_000)})
		require.NoError(t, err)
		left, _ := remaining(t, entries, []*Filter{f})

		for range 40 {
			p := difftest.Params{Text: r.TimestampQuery(), Start: numbersBegin, Instant: r.IntN(2) == 0}
			p.End, p.Step = p.Start+r.Int64N(span.Milliseconds()*3/2)*1e6, time.Minute<<r.IntN(4)
			p.Expr, err = syntax.Parse(p.Text)
			require.NoError(t, err, p.Text)
			source, want, deleted := logql.Queryable(src), entries, r.IntN(2) == 0
			if deleted {
				source, want = QueryFilter(src, func(string) Filters { return hiding(f) }), left
			}
			diff := difftest.Diff(want, p, func(p difftest.Params) (engine.Value, error) {
				res, err := new(engine.Engine).Run(ctx, source, p.Request(), engine.Limits{})
				for _, part := range res.Stats.Parts {
					reached[fmt.Sprint("chunk ", deleted, part.Counted > 0)] = true
					reached[fmt.Sprint("block ", deleted, part.Described > 0)] = true
				}
				return res.Value, err
			})
			require.Empty(t, diff, "the timestamps differ: PLAIN_SEED=%d, deleted (%t): %s", seed, deleted, p.Text)
		}
	}
	if !testing.Short() {
		require.Len(t, reached, 8, "bounds must answer chunks and blocks, with and without a mask")
	}
}
