package engine_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
)

// filled returns a source of 100 blocks of 100 lines, one per second, with a rare word in the line of one second.
func filled(opts enginetest.Options, needleAt int) *enginetest.Queryable {
	opts.BlockEntries, opts.ChunkEntries = 100, 2000
	src := enginetest.New(opts)
	r := rand.New(rand.NewPCG(1, 2))
	for i := range 10000 {
		line := fmt.Sprintf("level=info msg=done id=%016x%016x", r.Uint64(), r.Uint64())
		if i == needleAt {
			line += " Quetzalcoatlus"
		}
		src.Add(labels.FromStrings("app", "a"), model.Entry{
			Timestamp: int64(i) * 1e9, Line: line, Metadata: []model.Pair{{Name: "level", Value: []string{"info", "warn"}[i/10%2]}, {Name: "trace", Value: fmt.Sprint(i)}},
		})
	}
	return src
}

// TestDescribedBlocksAreNotRead counts the blocks that are read of chunks with skip indexes, and compares the results
// with those of chunks without.
func TestDescribedBlocksAreNotRead(t *testing.T) {
	testshort.Skip(t)
	plain, described := filled(enginetest.Options{}, 4321), filled(enginetest.Options{Described: described}, 4321)
	for _, c := range []struct {
		query string
		most  int64 // maximum number of blocks read
	}{
		{`{app="a"} |= "Quetzalcoatlus"`, 4},
		{`{app="a"} |= "uetzalcoatl"`, 4},
		{`{app="a"} |~ "(?i)QUETZAL.*" | level="warn"`, 4},
		{`{app="a"} |~ "quetz|Quetzalcoat(lus|l)"`, 4},
		{`{app="a"} |= "absentword" or "Quetzalcoatlus"`, 4},
		{`{app="a"} |> "<_>id=<_> Quetzalcoatlus"`, 4},
		{`{app="a"} | trace="777"`, 16},
		{`{app="a"} | trace=~"777|4000"`, 24},
		{`{app="a"} |= "absentword"`, 8},
		{`sum(count_over_time({app="a"} |= "absentword" [10000s]))`, 8},
		{`sum(count_over_time({app="a"}[10000s]))`, 0},
		{`sum(count_over_time({app="a"}[7s]))`, 0},
		{`sum by (level) (count_over_time({app="a"}[60s]))`, 0},
		{`sum by (level, detected_level) (count_over_time({app="a"} | drop __error__ [60s]))`, 0},
		{`sum by (level) (bytes_rate({app="a"} | level="warn" [60s]))`, 0},
		{`sum by (app) (bytes_over_time({app="a"}[60s]))`, 0},
		{`max by (app) (rate({app="a"}[1m]))`, 100}, // the series differ by trace, which is no column
		{`topk(1, sum by (app, level) (rate({app="a"}[1m])))`, 0},
		{`sum(rate({app="a"} | json [1m]))`, 100},
	} {
		described.Read.Store(0)
		described.Opened.Store(0)
		p := difftest.Params{Start: 0, End: 10000e9, Step: 45 * time.Second, Limit: 100}
		want, got := run(t, plain, c.query, p), run(t, described, c.query, p)
		require.Equal(t, text(want.Value), text(got.Value), c.query)
		require.LessOrEqual(t, described.Read.Load(), c.most, c.query)
		if c.most < 100 {
			require.Zero(t, described.Opened.Load(), c.query)
		}
	}
}

// TestReplicasAreReadAtOnce checks that a chunk that overlaps others is read with one request, not with one for each of
// its 20 blocks.
func TestReplicasAreReadAtOnce(t *testing.T) {
	src := filled(enginetest.Options{Described: described, Replicas: 2}, -1)
	res := run(t, src, `sum by (level) (count_over_time({app="a"}[10000s]))`, difftest.Params{End: 10000e9, Instant: true})
	require.Greater(t, src.Read.Load(), int64(100), text(res.Value))
	require.LessOrEqual(t, src.Reads.Load(), src.Outlined.Load())
}

// TestTailOfDescribed checks that only the newest blocks are read: at most the first batch of each of the five chunks,
// however slow reads are and however many run at a time.
func TestTailOfDescribed(t *testing.T) {
	for query, most := range map[string]int64{`{app="a"}`: 8, `{app="a"} |= "done"`: 20} {
		src := filled(enginetest.Options{Described: described}, -1)
		res := run(t, src, query, difftest.Params{Start: 0, End: 10000e9, Limit: 50})
		require.EqualValues(t, 50, res.Stats.EntriesReturned)
		require.LessOrEqual(t, src.Read.Load(), most, query)
	}
}

func idOf(i int) uint64 { return uint64(i) * 0x9e3779b97f4a7c15 }

// manySlow returns a source of 1000 streams with a line every 1000 seconds, each in a different second.
func manySlow(opts enginetest.Options) *enginetest.Queryable {
	src := enginetest.New(opts)
	for i := range 10000 {
		src.Add(labels.FromStrings("app", fmt.Sprint(i%1000)), model.Entry{Timestamp: int64(i)*1e9 + 1, Line: fmt.Sprintf("level=info msg=done id=%016x", idOf(i))})
	}
	return src
}

// TestManySlowStreams queries a short interval in the middle of slow streams, and a rare text. No block is read of
// streams without a match.
func TestManySlowStreams(t *testing.T) {
	testshort.Skip(t)
	for _, c := range []struct {
		query      string
		start, end int64 // in seconds
		lines      int
	}{
		{`{app=~".+"}`, 5500, 5510, 10},
		{`{app=~".+"} |= "done"`, 5500, 5510, 10},
		{`sum by (app) (count_over_time({app=~".+"} |= "done" [10s]))`, 5500, 5509, 10},
		{fmt.Sprintf(`{app=~".+"} |= "%016x"`, idOf(4321)), 0, 10000, 1},
	} {
		p := difftest.Params{Start: c.start * 1e9, End: c.end * 1e9, Step: time.Minute, Limit: 100}
		if strings.HasPrefix(c.query, "sum") {
			p.Start, p.Instant = p.End, true
		}
		plain, many := manySlow(enginetest.Options{}), manySlow(enginetest.Options{Described: described})
		require.Equal(t, text(run(t, plain, c.query, p).Value), text(run(t, many, c.query, p).Value), c.query)
		require.GreaterOrEqual(t, many.Read.Load(), int64(c.lines), c.query)
		require.Less(t, many.Read.Load(), int64(c.lines+100), c.query) // filters exclude most, not all
		require.Zero(t, many.Opened.Load(), c.query)
	}
}

// TestColumnsOfFewChunks counts over chunks whose skip indexes are not in memory yet. Columns are most of a skip index,
// and only chunks that are in two buckets need them.
func TestColumnsOfFewChunks(t *testing.T) {
	plain, fresh := filled(enginetest.Options{}, -1), filled(enginetest.Options{Described: described, Fresh: true}, -1)
	p := difftest.Params{Start: 5000e9, End: 10000e9, Step: 5000 * time.Second}
	for _, c := range []struct {
		query string
		most  int64 // of the 5 chunks
	}{
		{`sum(count_over_time({app="a"}[5000s]))`, 2},
		{`sum(bytes_over_time({app="a"}[5000s]))`, 2},
		{`sum by (level) (count_over_time({app="a"}[5000s]))`, 5},
	} {
		before := fresh.Columns.Load()
		require.Equal(t, text(run(t, plain, c.query, p).Value), text(run(t, fresh, c.query, p).Value), c.query)
		require.LessOrEqual(t, fresh.Columns.Load()-before, c.most, c.query)
	}
	require.Positive(t, fresh.Columns.Load())
}
