package ingester

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/push/wire"
)

// totalsOfEntries returns the totals of a chunk by reading it.
func totalsOfEntries(t *testing.T, c logql.LazyChunk) (totals logql.Sizes) {
	totals.Accuracy = logql.Exact
	whole, err := c.Open(t.Context())
	require.NoError(t, err)
	totals.First, totals.Last, _ = whole.Bounds()
	texts := map[string]bool{}
	it := chunk.Iterate(whole)
	defer it.Close()
	for it.Next() {
		totals.Entries++
		totals.Bytes += int64(len(it.Line()) + 8*len(it.Metadata()))
		for _, p := range it.Metadata() {
			texts[p.Name], texts[p.Value] = true, true
		}
	}
	require.NoError(t, it.Err())
	for text := range texts {
		totals.Bytes += int64(len(text))
	}
	return totals
}

// TestTotalsAgainstPlainReading pushes batches that now and then have duplicates, late entries and other metadata.
// The chunks are spilled, sealed and replayed at random.
func TestTotalsAgainstPlainReading(t *testing.T) {
	known, unknown := 0, 0
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 12) {
		r := refeval.NewRandom(seed)
		cfg := testConfig(t.TempDir())
		cfg.BlockSize, cfg.SyncPeriod = 1<<10, 0
		open := func() *node {
			n := build(t, cfg, newMemStore(), nil)
			n.run()
			require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)
			return n
		}
		n := open()
		for stream := range 40 {
			ts := int64(1000)
			for range 1 + r.IntN(4) {
				var entries []wire.PushEntry
				for range 1 + r.IntN(6) {
					ts += []int64{-1, 0, 0, 0, 1}[min(4, r.IntN(30))]
					entries = append(entries, randomLevelled(r, ts))
				}
				n.push("t", app(string(rune('A'+stream)), entries...))
			}
			if r.IntN(20) == 0 {
				n.spillAll()
			}
		}
		if r.IntN(3) == 0 {
			n.end()
			n = open()
		}

		for _, c := range n.chunks() {
			totals := c.Sizes(logql.Totals)
			if !totals.Exact() {
				unknown++
				continue
			}
			known++
			require.Equal(t, totalsOfEntries(t, c), totals, "PLAIN_SEED=%d", seed)
		}
		n.end()
	}
	if testing.Short() {
		return // A few rounds need not reach what is counted.
	}
	require.Positive(t, known)
	require.Positive(t, unknown)
}

func randomLevelled(r refeval.Random, ts int64) wire.PushEntry {
	line := string(make([]byte, 150*r.IntN(3)))
	switch n := r.IntN(80); n {
	case 0:
		return at(ts, line, "pod", "info")
	case 1:
		return at(ts, line, logline.DetectedLevel, "loud")
	case 2:
		return at(ts, line, logline.DetectedLevel, "info", "pod", "a")
	case 3, 4, 5, 6:
		return at(ts, line)
	default:
		return at(ts, line, logline.DetectedLevel, logline.Level(1+n%int(logline.Unknown)).String())
	}
}
