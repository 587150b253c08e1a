package deletes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/model/tenant"
)

// TestDeletedColumnsAgainstPlain asks each query until columns answer it, then with a delete request, and again after
// the request was cancelled. Columns must neither show deleted lines nor go on hiding them.
func TestDeletedColumnsAgainstPlain(t *testing.T) {
	const begin, count = int64(1_700_000_000e9), 48
	columnar := int64(0)
	for seed := range difftest.Seeds(t, "COLUMN_SEED", 12) {
		s := fieldgen.NewScene(seed)
		entries := difftest.SceneEntries(s, count, begin)
		src := enginetest.New(enginetest.Options{
			BlockEntries: 6,
			ChunkEntries: 12,
			Described:    &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20, FieldBytes: 1 << 20},
		})
		for i := range entries {
			src.Add(entries[i].Stream, entries[i].Entry)
		}
		query := `{app="a"}` + s.Of("", ` |= "7"`, ` | json | x!=""`, ` | logfmt | y_extracted=""`, ` | x!=""`)
		start := begin/1e6 + s.Int64N(count*500)
		f, err := NewFilter(Part{Tenant: "acme", ID: "1", Query: query, Start: start, End: start + s.Int64N(count*500)})
		require.NoError(t, err)
		left, sure := remaining(t, entries, []*Filter{f})
		require.True(t, sure)
		hidden := QueryFilter(src, func(string) Filters { return hiding(f) })
		cached := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 8 << 20, QueueBytes: 64 << 20}, nil)}
		for range 6 {
			p, err := difftest.SceneParams(s, begin, count*time.Second)
			require.NoError(t, err, p.Text)
			for run, deleted := range []bool{false, false, true, true, true, false} {
				source, want := logql.Queryable(src), entries
				if deleted {
					source, want = hidden, left
				}
				diff := difftest.Diff(want, p, func(p difftest.Params) (engine.Value, error) {
					ctx := logql.WithFetchStats(tenant.Inject(t.Context(), "acme"), &logql.FetchStats{})
					res, err := cached.Run(ctx, source, p.Request(), engine.Limits{})
					cached.Columns.Wait()
					columnar += res.Stats.BlocksColumnar
					return res.Value, err
				})
				require.Empty(t, diff, "COLUMN_SEED=%d, run %d, deleted %s, asked %s", seed, run, query, p.Text)
			}
		}
	}
	if testing.Short() {
		return // A few rounds need not reach what is counted.
	}
	require.Positive(t, columnar)
}
