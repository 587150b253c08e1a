package deletes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/pkg/logql"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
)

// TestDeletesAgainstPlain creates random delete requests and lookbacks for random lines: for every query, the lines that the reference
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
		opts := enginetest.Options{BlockEntries: 1 + r.IntN(20), ChunkEntries: 30, Live: r.IntN(2) == 0}
		if r.IntN(4) > 0 {
			opts.Described, opts.Bare, opts.Replicas, opts.Counted = describedSharply, 3*r.IntN(2), 1+r.IntN(4)/3, true
			slices.SortStableFunc(entries, func(a, b refeval.Entry) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
		}
		src := enginetest.New(opts)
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
		if r.IntN(3) == 0 {
			oldest := entries[r.IntN(len(entries))].Timestamp + r.Int64N(2)
			hidden, queries = since{hidden, oldest}, fmt.Sprintln(queries+"all before", oldest)
			left = slices.DeleteFunc(left, func(e refeval.Entry) bool { return e.Timestamp < oldest })
		}
		for k := range 4 + len(countsWithoutLines) {
			p, err := difftest.RandomParams(r, begin, span)
			require.NoError(t, err)
			if k < len(countsWithoutLines) {
				p = difftest.Params{Text: countsWithoutLines[k], Start: begin, End: begin + int64(span), Step: span / 2}
				p.Expr, err = syntax.Parse(p.Text)
				require.NoError(t, err)
			}
			diff := difftest.Diff(left, p, func(p difftest.Params) (engine.Value, error) {
				return ask(t, hidden, p)
			})
			require.Empty(t, diff, "seed %d, deleted:\n%s, asked %s", seed+n, queries, p.Text)
		}
		all, err := syntax.Parse("{app=~`.+`}")
		require.NoError(t, err)
		diff := difftest.Diff(left, difftest.Params{Expr: all, Start: begin, End: begin + int64(span)}, func(p difftest.Params) (engine.Value, error) {
			return ask(t, hidden, p)
		})
		require.Empty(t, diff, "seed %d, deleted:\n%s", seed+n, queries)
	}
}

// countsWithoutLines are answered by the statistics of chunks and blocks, and by columns.
var countsWithoutLines = []string{
	`sum(count_over_time({app=~".+"}[10m]))`,
	`sum by (app) (bytes_over_time({app=~".+"}[1m]))`,
	`sum by (level) (count_over_time({app=~".+"} | logfmt | drop __error__ [10m]))`,
}

// since hides the entries before a timestamp, as the lookback does.
type since struct {
	logql.Queryable
	oldest int64
}

func (s since) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := s.Queryable.Select(ctx, sel)
	for i := range streams {
		streams[i].Chunks = HideBefore(streams[i].Chunks, s.oldest)
	}
	return streams, err
}

func ask(t *testing.T, src logql.Queryable, p difftest.Params) (engine.Value, error) {
	return evaluate(t, src, p.Request())
}

func evaluate(t *testing.T, src logql.Queryable, req engine.Request) (engine.Value, error) {
	e := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 1 << 20, QueueBytes: 1 << 20}, nil)}
	res, err := e.Run(tenant.Inject(t.Context(), "acme"), src, req, engine.Limits{})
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
