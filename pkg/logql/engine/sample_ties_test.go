package engine_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/columns"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/model"
)

// TestTiesAgainstPlain has entries with equal timestamps, within streams and between them. Each query reads lines
// first, and columns later.
func TestTiesAgainstPlain(t *testing.T) {
	begin, span := int64(1_700_000_000e9), 10*time.Minute
	rounds, byColumns := 0, int64(0)
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 40) {
		rounds++
		r := refeval.NewRandom(seed)
		entries := r.Entries(50+r.IntN(300), begin, span)
		for i := range entries {
			// Columns serve these functions only if the skip index has exact timestamps.
			entries[i].Timestamp = begin + int64(i+1)*1e9
			// Most random lines have no number.
			forms := []string{"level=info n=%d", `{"level":"warn","n":%d}`, `{"n":%d,"cut":`, `n=%d n=7`}
			if k := r.IntN(5); k < len(forms) {
				entries[i].Line = fmt.Sprintf(forms[k], r.IntN(100))
			}
		}
		entries = r.TieAll(r.MoveLabels(entries))
		layouts := []enginetest.Options{
			{BlockEntries: 7, ChunkEntries: 20},
			{BlockEntries: 7, ChunkEntries: 20, Live: true, Described: sharply},
			{BlockEntries: 500, ChunkEntries: 500, Described: sharply},
		}
		src := enginetest.New(layouts[r.IntN(len(layouts))])
		for _, e := range entries {
			src.Add(e.Stream, e.Entry)
		}

		cached := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 8 << 20, QueueBytes: 64 << 20}, nil)}
		for range 8 {
			p := rangeParams(t, r.OverTies(), begin, span)
			p.InArrivalOrder = true
			for range 3 {
				diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
					res, err := cached.Run(t.Context(), src, p.Request(), engine.Limits{})
					cached.Columns.Wait()
					byColumns += res.Stats.BlocksColumnar
					return res.Value, err
				})
				require.Empty(t, diff, "PLAIN_SEED=%d: %s", seed, p.Text)
			}
		}
	}
	require.True(t, byColumns > 0 || rounds < 20, "no block was answered by columns")
}

// TestTiesKeepTheirOrderAmongColumns has one second in which columns leave the middle one of three lines undecided.
func TestTiesKeepTheirOrderAmongColumns(t *testing.T) {
	const begin = int64(1_700_000_000e9)
	src := enginetest.New(enginetest.Options{BlockEntries: 500, Described: sharply})
	stream := labels.FromStrings("app", "a")
	for i := range 200 {
		src.Add(stream, model.Entry{Timestamp: begin + int64(i)*1e9, Line: `{"n":0}`})
	}
	for _, line := range []string{`{"n":1}`, `{"n":2,"cut":`, `{"n":3}`} {
		src.Add(stream, model.Entry{Timestamp: begin + 200e9, Line: line})
	}
	query := "last_over_time({app=`a`} | json | drop __error__, __error_details__ | unwrap n [10m]) by (app)"
	p := rangeParams(t, query, begin+300e9, 0)
	cached := engine.Engine{Columns: columns.New(columns.Config{MemoryBytes: 8 << 20, QueueBytes: 64 << 20}, nil)}
	byColumns := int64(0)
	for range 3 {
		res, err := cached.Run(t.Context(), src, p.Request(), engine.Limits{})
		require.NoError(t, err)
		require.Equal(t, 3.0, res.Value.(engine.Matrix)[0].Points[0].V)
		cached.Columns.Wait()
		byColumns += res.Stats.BlocksColumnar
	}
	require.Positive(t, byColumns)
}
