package engine_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
)

// roundedSource returns entries with some timestamps, in blocks whose skip indexes round them to seconds or to
// milliseconds.
func roundedSource(times []int64, toSeconds bool) (*enginetest.Queryable, []refeval.Entry) {
	described := &skipindex.Options{BitsPerKey: 8, MaxBytes: 1 << 20}
	if toSeconds {
		described.FineBytes = 1
	}
	src := enginetest.New(enginetest.Options{BlockEntries: 8, Described: described})
	var entries []refeval.Entry
	for i, ts := range times {
		e := refeval.Entry{Stream: labels.FromStrings("app", "a")}
		e.Timestamp, e.Line = ts, fmt.Sprint("line ", i)
		entries = append(entries, e)
		src.Add(e.Stream, e.Entry)
	}
	return src, entries
}

// TestRoundedTimesAgainstPlain has entries on the bounds of windows, and a nanosecond or a unit of rounding away.
func TestRoundedTimesAgainstPlain(t *testing.T) {
	nearby := []int64{0, 1, 2, 1e6 - 1, 1e6, 1e6 + 1, 5e8, 1e9 - 1e6, 1e9 - 2, 1e9 - 1}
	for seed := range difftest.Seeds(t, "PLAIN_SEED", 60) {
		r := rand.New(rand.NewPCG(seed, 0))
		var times []int64
		for second := r.Int64N(3); second < 120; second += 1 + r.Int64N(6) {
			times = append(times, sceneBegin+second*1e9+nearby[r.IntN(len(nearby))])
		}
		src, entries := roundedSource(times, r.IntN(2) == 0)

		for range 20 {
			window := []string{"1ns", "1ms", "1s", "10s", "10000000001ns", "1m"}[r.IntN(6)]
			text := fmt.Sprintf(`sum(count_over_time({app="a"} [%s] offset %dns))`, window, nearby[r.IntN(len(nearby))])
			p := rangeParams(t, text, sceneBegin, 2*time.Minute)
			p.Step = []time.Duration{time.Second, 10 * time.Second, time.Minute}[r.IntN(3)]
			diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
				return newColumnAsker().ask(t.Context(), src, p)
			})
			require.Empty(t, diff, "PLAIN_SEED=%d, asked %s", seed, text)
		}
	}
}

func TestRoundedTimesAnswerBoundsWithoutANearbyEntry(t *testing.T) {
	for lastMillis, reads := range map[int64]bool{58_500: false, 59_500: true} {
		times := []int64{sceneBegin + 15e8, sceneBegin + lastMillis*1e6, sceneBegin + 615e8}
		src, entries := roundedSource(times, true)
		p := rangeParams(t, `sum(count_over_time({app="a"} [1m] offset 1ns))`, sceneBegin, 2*time.Minute)
		p.Step = time.Minute
		asker := newColumnAsker()
		require.Empty(t, difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
			return asker.ask(t.Context(), src, p)
		}))
		require.Equal(t, reads, asker.last.BlocksDecompressed > 0)
	}
}
