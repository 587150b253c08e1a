package deletes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
)

// TestDeletesAgainstPlain creates random delete requests for random lines: for every query, the lines that the reference
// evaluator finds by the query of the request are hidden, and all others remain.
func TestDeletesAgainstPlain(t *testing.T) {
	if testing.Short() {
		t.Skip("takes much CPU time, and has no concurrency that the short tests lack")
	}
	seed := testseed.Of(t)
	for n := range uint64(150) {
		r := refeval.NewRandom(seed + n)
		begin, span := int64(1_700_000_000e9), 10*time.Minute
		entries := r.Entries(20+r.IntN(60), begin, span)
		src := enginetest.New(enginetest.Options{BlockEntries: 1 + r.IntN(20), ChunkEntries: 30, Live: r.IntN(2) == 0})
		for i := range entries {
			src.Add(entries[i].Stream, entries[i].Entry)
		}
		var filters []*Filter
		queries := ""
		for range 1 + r.IntN(2) {
			query := r.LogQuery()
			f, err := NewFilter(Part{Tenant: "acme", ID: "1", Query: query, Start: begin/1e6 + r.Int64N(1000), End: begin/1e6 + r.Int64N(600_000)})
			require.NoError(t, err, query)
			filters = append(filters, f)
			queries += query + "\n"
		}
		left, sure := remaining(t, entries, filters)
		if !sure {
			continue
		}
		hidden := QueryFilter(src, func(string) Filters { return hiding(filters...) })
		for range 4 {
			p, err := difftest.RandomParams(r, begin, span)
			require.NoError(t, err)
			diff := difftest.Diff(left, p, func(p engine.Params) (engine.Value, error) {
				return ask(t, hidden, p)
			})
			require.Empty(t, diff, "seed %d, deleted:\n%s, asked %s", seed+n, queries, p.Text)
		}
		all, err := syntax.Parse("{app=~`.+`}")
		require.NoError(t, err)
		diff := difftest.Diff(left, engine.Params{Expr: all, Start: begin, End: begin + int64(span)}, func(p engine.Params) (engine.Value, error) {
			return ask(t, hidden, p)
		})
		require.Empty(t, diff, "seed %d, deleted:\n%s", seed+n, queries)
	}
}

func ask(t *testing.T, src logql.Queryable, p engine.Params) (engine.Value, error) {
	res, err := new(engine.Engine).Run(tenant.Inject(t.Context(), "acme"), src, p, engine.Limits{})
	return res.Value, err
}

// remaining returns the entries that no request deletes. sure is false if Loki's documentation leaves the result open.
func remaining(t *testing.T, entries []refeval.Entry, filters []*Filter) (left []refeval.Entry, sure bool) {
	t.Helper()
	for i := range entries {
		e := &entries[i]
		gone := false
		for _, f := range filters {
			q, err := syntax.ParseLog(f.Part.Query)
			require.NoError(t, err)
			if e.Timestamp < f.First || e.Timestamp > f.Last || len(refeval.Select(entries[i:i+1], q.Matchers)) == 0 {
				continue
			}
			l, kept := refeval.Run(q.Stages, e)
			if l.Unsure {
				return nil, false
			}
			gone = gone || kept
		}
		if !gone {
			left = append(left, *e)
		}
	}
	return left, true
}
