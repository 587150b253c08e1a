package engine_test

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
)

// TestTiesKeepTheirOrder checks that each limit gives a prefix of the lines in the order of their first arrival, or of
// its reverse.
func TestTiesKeepTheirOrder(t *testing.T) {
	for name, c := range map[string]struct {
		opts    enginetest.Options
		repeats bool
	}{
		"blocks":                  {opts: enginetest.Options{BlockEntries: 7}},
		"chunks":                  {opts: enginetest.Options{BlockEntries: 4, ChunkEntries: 9}},
		"skip indexes":            {opts: enginetest.Options{ChunkEntries: 9, Described: &skipindex.Options{}}},
		"replicas":                {opts: enginetest.Options{BlockEntries: 7, ChunkEntries: 20, Replicas: 3}},
		"repeats in other blocks": {opts: enginetest.Options{BlockEntries: 7}, repeats: true},
		"repeats in a head block": {opts: enginetest.Options{Live: true}, repeats: true},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "replicas" {
				testshort.Skip(t)
			}
			src, random := enginetest.New(c.opts), rand.New(rand.NewPCG(1, 2))
			add := func(n int) {
				e := model.Entry{Timestamp: int64(1+n/40) * 1e9, Line: strconv.Itoa(n)}
				src.Add(labels.FromStrings("app", "a"), e)
			}
			var want []string
			for n := range 100 {
				want = append(want, strconv.Itoa(n))
				add(n)
				if c.repeats && n%3 == 0 {
					add(random.IntN(n + 1))
				}
			}

			for _, direction := range []model.Direction{model.Forward, model.Backward} {
				for limit := 1; limit <= len(want); limit++ {
					res := run(t, src, `{app="a"}`, difftest.Params{End: 9e9, Direction: direction, Limit: limit})
					var got []string
					for _, e := range res.Value.(engine.Streams)[0].Entries {
						got = append(got, e.Line)
					}
					require.Equal(t, want[:limit], got, "direction %v", direction)
				}
				slices.Reverse(want)
			}
		})
	}
}

// TestTiesOfLosingStreamsAreNotRead has one timestamp in many streams, of which the first one fills the result.
func TestTiesOfLosingStreamsAreNotRead(t *testing.T) {
	const streams, lines = 1000, 10
	src := enginetest.New(enginetest.Options{})
	for n := range streams * lines {
		stream := labels.FromStrings("app", "a", "n", strconv.Itoa(n/lines))
		src.Add(stream, model.Entry{Timestamp: 1e9, Line: strconv.Itoa(n)})
	}
	res := run(t, src, `{app="a"}`, difftest.Params{End: 9e9, Limit: lines})
	require.Equal(t, "0", res.Value.(engine.Streams)[0].Labels.Get("n"))
	require.Less(t, res.Stats.LinesProcessed, int64(streams*lines))
}
