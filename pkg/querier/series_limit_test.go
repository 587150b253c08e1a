package querier_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/fieldgen"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// TestSeriesLimitOfPartsAgainstPlain requires that the limit of series holds for the result alone, although shards and
// slices of the window are refused on their own.
func TestSeriesLimitOfPartsAgainstPlain(t *testing.T) {
	const entries = 48
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 10) {
		s := fieldgen.NewPanelScene(seed)
		begin := newFront(t, nil).now.Add(-6 * time.Hour).Truncate(time.Hour).UnixNano()
		stored, worlds := difftest.SceneEntries(s, entries, begin), map[int]*world{}
		withLimit := func(limit int) *world {
			if worlds[limit] == nil {
				worlds[limit] = newWorld(t, 2, func(l *limits.Limits, _ *querier.Config, _ *querier.Deps) {
					l.TSDBMaxBytesPerShard, l.MaxQuerySeries = 1, limit
				})
				for _, e := range stored {
					worlds[limit].logs["t"].Add(e.Stream, e.Entry)
				}
			}
			return worlds[limit]
		}
		for range 40 {
			p := difftest.Params{Text: s.FewerSeries(), Start: begin, End: begin + entries*1e9, Step: 16 * time.Second}
			if s.IntN(3) == 0 {
				p.Start, p.End, p.Instant = p.End+int64(time.Hour), p.End+int64(time.Hour), true
			}
			var err error
			p.Expr, err = syntax.Parse(p.Text)
			require.NoError(t, err, p.Text)
			diff := difftest.DiffSeriesLimit(func(limit int) (engine.Value, error) {
				res, err := withLimit(limit).q.Query(tenant.Inject(t.Context(), "t"), p.Request())
				return res.Value, err
			})
			require.Empty(t, diff, "PLAIN_SEED=%d: %s", seed, p.Text)
		}
	}
}
