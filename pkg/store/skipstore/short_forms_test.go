package skipstore_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/shortcut"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
)

// TestShortFormsAgainstPlain compares queries with the reference evaluator, while the index is read from a short form.
func TestShortFormsAgainstPlain(t *testing.T) {
	const span, counter = 10 * time.Minute, "index file: read from its short form"
	defer func(before int64) { shipper.MinShortened = before }(shipper.MinShortened)
	shipper.MinShortened = 1
	before := shortcut.Counts()[counter]
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 6) {
		r := refeval.NewRandom(seed)
		entries := r.Entries(200, midnight, span)
		var chunks [][]refeval.Entry
		open := map[string]int{}
		for _, e := range entries {
			if _, ok := open[e.Stream.String()]; !ok || r.IntN(4) == 0 {
				open[e.Stream.String()], chunks = len(chunks), append(chunks, nil)
			}
			i := open[e.Stream.String()]
			chunks[i] = append(chunks[i], e)
		}
		d := newFlushed(t, false, chunks)
		require.NoError(t, d.ship.Flush(d.ctx))

		cfg, period := shipper.DefaultConfig, schema.DefaultPeriod
		cfg.ActiveIndexDirectory, cfg.CacheLocation, period.Schema = t.TempDir(), t.TempDir(), 13
		if seed%2 == 0 {
			cfg.RowCacheBytes = 0 // Each lookup seeks its chunks.
		}
		var err error
		d.ship, err = shipper.New(cfg, shipper.Deps{
			Periods: schema.Periods{period},
			Bucket:  func(int) objstore.Bucket { return d.Bucket },
		})
		require.NoError(t, err)
		d.open()
		e := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 1 << 20, QueueBytes: 64 << 20}, nil)}
		for range 40 {
			p, err := difftest.RandomParams(r, midnight, span)
			require.NoError(t, err, p.Text)
			diff := difftest.Diff(entries, p, d.asNewRequest(&e))
			require.Empty(t, diff, "the answer differs from the lines: PLAIN_SEED=%d: %s", seed, p.Text)
		}
	}
	require.Greater(t, shortcut.Counts()[counter], before)
}
