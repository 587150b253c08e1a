package ingester

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/push/wire"
)

// randomAttributed returns a batch of entries with attributes that follow a time, in any order. Now and then one of
// them is repeated, or is older.
func randomAttributed(r refeval.Random, after int64, entries int, heavy bool) []wire.PushEntry {
	pod := "pod"
	if heavy {
		pod = strings.Repeat("p", heavyMetadata)
	}
	var batch []wire.PushEntry
	for k := range entries {
		ts := after + int64(k) + 1
		if r.IntN(8*entries) == 0 {
			ts = max(1000, ts-int64(r.IntN(4)))
		}
		// An entry depends on its time alone, so an older one is a duplicate.
		batch = append(batch, at(ts, strings.Repeat("l", int(ts%3)*60), "pod", pod, "span", fmt.Sprint(ts%7)))
	}
	r.Shuffle(len(batch), func(a, b int) { batch[a], batch[b] = batch[b], batch[a] })
	return batch
}

// TestRecountAgainstPlainReading asks for the totals of chunks with attributes while they grow, in batches, fragments,
// head blocks and sealed blocks.
func TestRecountAgainstPlainReading(t *testing.T) {
	const streams, rounds, perRound = manyStreams, 4, 8
	known := map[string]int{}
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 4) {
		r := refeval.NewRandom(seed)
		cfg := testConfig(t.TempDir())
		cfg.BlockSize, cfg.SyncPeriod = 16<<10, 0
		n := build(t, cfg, newMemStore(), nil)
		n.run()
		require.Eventually(t, func() bool { return n.Ready() == nil }, waitLong, waitShort)

		for round := range rounds {
			for stream := range streams {
				// Each fourth stream moves to a builder. No stream has both fragments and a builder: the texts that
				// these share count twice, in totals and in plans.
				heavy, entries := stream%4 == 0, perRound
				if heavy {
					entries = 16 * perRound
				}
				if round == 0 || r.IntN(2) == 0 {
					batch := randomAttributed(r, int64(1000+round*entries), entries, heavy)
					n.push("t", app(fmt.Sprint(stream), batch...))
				}
			}
			if (seed+uint64(round))%2 == 0 {
				n.spillAll()
			}

			for _, c := range n.chunks() {
				kind := "at once"
				totals := c.Sizes(logql.Totals)
				if !totals.Exact() {
					c.CachedBlockIndex(nil, skipindex.Columns).Texts()
					kind = "after a plan"
					totals = c.Sizes(logql.Totals)
				}
				if !totals.Exact() {
					known["never"]++
					continue
				}
				known[kind]++
				require.Equal(t, totalsOfEntries(t, c), totals, "PLAIN_SEED=%d, round %d, %s", seed, round, kind)
			}
		}
		n.end()
	}
	if !testing.Short() {
		require.Len(t, known, 3)
		require.Greater(t, known["at once"], known["never"], "%v", known)
	}
}
