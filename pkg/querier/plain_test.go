package querier_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// TestAgainstPlain compares a querier with splits, shards, caches and other members to the reference evaluator. Entries
// arrive between the queries.
func TestAgainstPlain(t *testing.T) {
	queries := 0
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 12) {
		queries += againstPlain(t, seed)
	}
	t.Logf("%d queries", queries)
}

func againstPlain(t *testing.T, seed uint64) (queries int) {
	t.Helper()
	r := refeval.NewRandom(seed).WithSearches()
	w := newWorld(t, r.IntN(3), func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
		inTopology(d, seed)
		// The logs are small, but are split and sharded all the same.
		if r.IntN(3) > 0 {
			l.TSDBMaxBytesPerShard = 1
		}
		l.SplitQueriesByInterval = []time.Duration{10 * time.Minute, time.Hour}[r.IntN(2)]
		l.SplitInstantMetricQueriesByInterval = []time.Duration{0, time.Minute, 100 * time.Second}[r.IntN(3)]
	})
	const span = 3 * time.Hour
	begin := w.now.Add(-span).UnixNano()
	entries := r.TieStreams(r.MoveLabels(r.Entries(200+r.IntN(300), begin, span)))
	write := func(list []refeval.Entry) {
		for i := range list {
			w.logs["t"].Add(list[i].Stream, list[i].Entry)
			w.taker(rand.New(rand.NewPCG(seed, 2))).RecordWrite("t", list[i].Timestamp, list[i].Timestamp)
		}
	}
	there := len(entries) / 2
	write(entries[:there])
	var asked []difftest.Params
	for n := range 42 {
		if r.IntN(5) == 0 && there < len(entries) {
			more := min(len(entries), there+r.IntN(100))
			write(entries[there:more])
			there = more
		}
		p, err := difftest.RandomParams(r, begin, span)
		// Few random queries have a quantile, which members evaluate in a way of its own.
		wantsQuantile := n >= 36
		for wantsQuantile && err == nil && !strings.Contains(p.Text, syntax.OpQuantileOverTime) {
			p, err = difftest.RandomParams(r, begin, span)
		}
		if _, isMetric := p.Expr.(syntax.SampleExpr); isMetric && n >= 30 && !wantsQuantile {
			p.Text = r.OverTies()
			p.Expr, err = syntax.Parse(p.Text)
		}
		require.NoError(t, err, p.Text)
		if !wantsQuantile && len(asked) > 0 && r.IntN(3) == 0 {
			p = asked[r.IntN(len(asked))] // its result may be cached, or a part of it
			if r.IntN(2) == 0 {
				p.Start += r.Int64N(int64(span)/1e9) * 1e9
				p.Step *= time.Duration(1 + r.IntN(2))
			}
			if p.Instant || p.Start > p.End {
				p.Start = p.End
			}
		}
		asked = append(asked, p)
		if _, metric := p.Expr.(syntax.SampleExpr); metric {
			if p.Step *= 5; w.aligned(&p) {
				continue
			}
		}
		queries++
		diff := difftest.Diff(entries[:there], p, func(p difftest.Params) (engine.Value, error) {
			res, err := w.q.Query(tenant.Inject(t.Context(), "t"), p.Request())
			return res.Value, err
		})
		require.Empty(t, diff, "PLAIN_SEED=%d: %s limit %d direction %v step %s instant %v", seed, p.Text, p.Limit, p.Direction, p.Step, p.Instant)
	}
	return queries
}
