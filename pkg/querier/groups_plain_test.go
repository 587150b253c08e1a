package querier_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/querier"
)

// TestManyGroupsAgainstPlain compares queries of many groups in a cluster with the reference evaluator. In every third
// round one member ignores the request for flat groups, as an earlier release does. GROUP_SEED repeats a round.
func TestManyGroupsAgainstPlain(t *testing.T) {
	const flagsAt, flagGroups = 1, 8
	var flat, ignored atomic.Int64
	queries := 0
	for seed := range difftest.Seeds(t, "GROUP_SEED", 15) {
		s := difftest.NewGroupScene(seed)
		w := newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, d *querier.Deps) {
			inTopology(d, seed/3)
			l.TSDBMaxBytesPerShard, l.MaxQuerySeries = 1, 0
			l.SplitInstantMetricQueriesByInterval = []time.Duration{0, 7, 20}[s.IntN(3)] * time.Second
			if seed%4 > 0 {
				d.Caches.Instant = nil // Cached slices are series.
			}
			call := d.Peers.Call
			d.Peers.Call = func(ctx context.Context, member string, req []byte) ([]byte, error) {
				if seed%3 == 0 && member == "member-0" && req[flagsAt]&flagGroups != 0 {
					req = slices.Clone(req)
					req[flagsAt] &^= flagGroups
					ignored.Add(1)
				}
				answer, err := call(ctx, member, req)
				if querier.HasGroups(answer) {
					flat.Add(1)
				}
				return answer, err
			}
		})
		begin := w.now.Add(-time.Hour).Truncate(time.Minute).UnixNano()
		entries := s.Entries(200, begin)
		for _, e := range entries {
			w.logs["t"].Add(e.Stream, e.Entry)
		}

		for range 8 {
			p, err := s.Params(begin)
			require.NoError(t, err, p.Text)
			queries++
			diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
				req := p.Metric()
				req.Groups = s.IntN(2) == 0
				res, err := w.q.Query(ofTenant(t), req)
				if g, ok := res.Value.(*engine.Groups); ok && req.Groups {
					return g.Vector(nil, p.End), err
				}
				return res.Value, err
			})
			require.Empty(t, diff, "the groups differ: GROUP_SEED=%d: %s, instant %v", seed, p.Text, p.Instant)
		}
	}
	t.Logf("%d queries, %d flat answers, %d ignored requests for them", queries, flat.Load(), ignored.Load())
	if queries >= 100 {
		require.Greater(t, flat.Load(), int64(queries/4))
		require.Positive(t, ignored.Load())
	}
}
