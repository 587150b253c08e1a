package engine_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/compress"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
)

// sharply builds skip indexes with Bloom filters that have hardly any false positives.
var sharply = &skipindex.Options{BitsPerKey: 64, MaxBytes: 1 << 20, VocabularyBytes: 1 << 20}

// plainLayouts are different ways to store the same entries.
var plainLayouts = []enginetest.Options{
	{},
	{BlockEntries: 7, ChunkEntries: 20, Encoding: compress.Snappy, Described: sharply},
	{BlockEntries: 5, ChunkEntries: 30, Live: true, Bare: 2, Described: sharply},
	{BlockEntries: 10, ChunkEntries: 25, Replicas: 2, Live: true},
	{BlockEntries: 10, ChunkEntries: 25, Replicas: 2, Described: sharply},
}

// TestAgainstPlain compares the engine with the reference evaluator: random queries over random lines. PLAIN_SEED
// repeats a round; LOGSTORE_SOAK sets the duration, such as 5m.
func TestAgainstPlain(t *testing.T) {
	rounds, failed, queries, columnar := 0, 0, 0, int64(0)
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 80) {
		if rounds++; failed == 20 {
			break
		}
		r := refeval.NewRandom(seed).WithSearches()
		begin, span := int64(1_700_000_000e9), 10*time.Minute
		entries := r.TieStreams(r.MoveLabels(r.Entries(20+r.IntN(100), begin, span)))
		cached := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 8 << 20, QueueBytes: 64 << 20}, nil)}
		src := enginetest.New(plainLayouts[r.IntN(len(plainLayouts))])
		order := r.Perm(len(entries)) // lines arrive out of order
		if r.IntN(2) == 0 {
			slices.Sort(order)
		}
		for _, i := range order {
			for range 1 + r.IntN(8)/7 { // some are pushed twice, and count once
				src.Add(entries[i].Stream, entries[i].Entry)
			}
		}
		for range 25 {
			p, err := difftest.RandomParams(r, begin, span)
			require.NoError(t, err, p.Text)
			queries++
			diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
				res, err := new(engine.Engine).Run(t.Context(), src, p.Request(), engine.Limits{})
				return res.Value, err
			})
			// The second query builds columns, the others read them.
			for k := 0; k < 3 && diff == "" && rounds%2 == 1; k++ {
				diff = difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
					res, err := cached.Run(t.Context(), src, p.Request(), engine.Limits{})
					cached.Columns.Wait()
					columnar += res.Stats.BlocksColumnar
					return res.Value, err
				})
			}
			if diff != "" {
				t.Errorf("PLAIN_SEED=%d: %s\n limit %d direction %v step %s instant %v\n %s", seed, p.Text, p.Limit, p.Direction, p.Step, p.Instant, diff)
				failed++
				break
			}
		}
	}
	require.True(t, columnar > 0 || rounds < 20, "no block was answered by columns")
	t.Logf("%d queries, %d blocks answered by columns", queries, columnar)
}
