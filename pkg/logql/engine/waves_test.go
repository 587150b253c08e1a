package engine_test

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/mapped"
	"logstore/internal/membudget"
	"logstore/internal/testshort"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// roundTrip is the virtual time that a fetch takes.
const roundTrip = 100 * time.Millisecond

// distant is a source whose skip indexes are in memory, and whose blocks are a round trip away.
type distant struct {
	logql.Queryable
	// blockBytes is the size that blocks claim to have.
	blockBytes int

	mu                     sync.Mutex
	fetches, running, peak int
}

func (d *distant) fetch() {
	d.mu.Lock()
	d.fetches++
	d.running++
	d.peak = max(d.peak, d.running)
	d.mu.Unlock()
	time.Sleep(roundTrip)
	d.mu.Lock()
	d.running--
	d.mu.Unlock()
}

func (d *distant) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := d.Queryable.Select(ctx, sel)
	for _, st := range streams {
		for i, c := range st.Chunks {
			st.Chunks[i] = distantChunk{c, d}
		}
	}
	return streams, err
}

type distantChunk struct {
	logql.LazyChunk
	source *distant
}

func (c distantChunk) Open(ctx context.Context) (*chunk.Chunk, error) {
	c.source.fetch()
	return c.LazyChunk.Open(ctx)
}

func (c distantChunk) BlockIndex(
	ctx context.Context, pins *mapped.Pins, want skipindex.Parts,
) (logql.BlockIndex, error) {
	index, err := c.LazyChunk.BlockIndex(ctx, pins, want)
	if index == nil {
		return nil, err
	}
	return &distantIndex{index, c.source}, err
}

func (c distantChunk) CachedBlockIndex(pins *mapped.Pins, want skipindex.Parts) logql.BlockIndex {
	index, _ := c.BlockIndex(context.Background(), pins, want)
	return index
}

type distantIndex struct {
	logql.BlockIndex
	source *distant
}

func (x *distantIndex) Sum(block int) (sum uint32, length int, ok bool) {
	sum, length, ok = x.BlockIndex.Sum(block)
	return sum, max(length, x.source.blockBytes), ok
}

func (x *distantIndex) Read(ctx context.Context, blocks []int, opts logql.ReadOptions) (*chunk.Chunk, error) {
	x.source.fetch()
	return x.BlockIndex.Read(ctx, blocks, opts)
}

// TestWaves counts the sequential round trips and the fetches of queries over 600 streams of one chunk, on one worker.
func TestWaves(t *testing.T) {
	const streams, all = 600, `{app=~".+"}`
	countOf := func(stages string) string { return `sum(count_over_time(` + all + stages + `[1d]))` }
	word := countOf(`|= "timeout"`)
	for name, c := range map[string]struct {
		query     string
		catalogue bool
		// ties makes the two blocks of some chunks share a timestamp, and bare takes the skip indexes away.
		ties, bare bool
		blockBytes int
		memory     int64
		want       int
		// The most round trips, fetches, and fetches at a time.
		trips, fetches, peak int
	}{
		"count of a word":    {query: word, want: streams, trips: 8, fetches: streams, peak: 150},
		"without skip index": {query: word, bare: true, want: streams, trips: 12, fetches: streams, peak: 150},
		"rare merges":        {query: countOf(""), ties: true, want: 4 * streams, trips: 2, fetches: 30, peak: 30},
		"large blocks":       {query: word, blockBytes: 4 << 20, want: streams, trips: 120, fetches: streams, peak: 13},
		"little memory": {
			query: word, blockBytes: 4 << 20, memory: 4 << 20, want: streams, trips: 300, fetches: streams, peak: 5,
		},
		"search finds none":  {query: all + ` |= "timeout" != "out"`, trips: 12, fetches: streams, peak: 150},
		"newest lines":       {query: all, want: 100, trips: 5, fetches: 130, peak: 130},
		"newest with a word": {query: all + ` |= "timeout"`, want: 100, trips: 5, fetches: 310, peak: 150},
		"catalogue":          {query: all, catalogue: true, want: 1, trips: 8, fetches: streams, peak: 150},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "little memory" && name != "newest with a word" {
				testshort.Skip(t)
			}
			opts := enginetest.Options{BlockEntries: 2, Described: sharply}
			if c.bare {
				opts.Described = nil
			}
			src := enginetest.New(opts)
			for i := range int64(streams) {
				for k, line := range []string{"n=1 fine", "n=2 fine", "n=3 fine", "n=4 timeout"} {
					second := int64(k)*1000 + i
					if c.ties && k == 2 && i%20 == 0 {
						second -= 1000
					}
					e := model.Entry{Timestamp: (1 + second) * 1e9, Line: line}
					src.Add(labels.FromStrings("app", fmt.Sprint(i)), e)
				}
			}
			expr, err := syntax.Parse(c.query)
			require.NoError(t, err)
			_, metric := expr.(syntax.SampleExpr)
			p := difftest.Params{Expr: expr, End: 5000e9, Limit: 100, Instant: metric}
			req := p.Request()
			if c.catalogue {
				req = engine.CatalogueRequest{Query: p.Query()}
			}
			lim := engine.Limits{MaxParallelism: 1, MaxOpen: 150}
			lim.Memory = membudget.New(1<<30, cmp.Or(c.memory, 1<<30)).Open()

			synctest.Test(t, func(t *testing.T) {
				far, begin := &distant{Queryable: src, blockBytes: c.blockBytes}, time.Now()
				res, err := new(engine.Engine).Run(t.Context(), far, req, lim)
				require.NoError(t, err)

				got := int(res.Stats.EntriesReturned)
				switch v := res.Value.(type) {
				case engine.Vector:
					got = int(v[0].Points[0].V)
				case engine.Catalogue:
					got = len(v.Fields)
				}
				trips := int(time.Since(begin) / roundTrip)
				t.Logf("%d round trips, %d fetches, %d at a time", trips, far.fetches, far.peak)
				require.Equal(t, c.want, got)
				require.LessOrEqual(t, trips, c.trips)
				require.LessOrEqual(t, far.fetches, c.fetches)
				require.LessOrEqual(t, far.peak, c.peak)
				require.Zero(t, lim.Memory.Held())
			})
		})
	}
}

// TestPlansCountAgainstMemory selects more streams than the query has memory for, though the result is tiny.
func TestPlansCountAgainstMemory(t *testing.T) {
	src := manySlow(enginetest.Options{})
	for _, query := range []string{`{app=~".+"} |= "absent"`, `sum(count_over_time({app=~".+"} |= "absent" [1h]))`} {
		p := difftest.Params{End: 10000e9, Step: 10000 * time.Second, Limit: 1}
		_, err := tryRun(src, query, p, engine.Limits{Memory: membudget.New(1<<30, 50<<10).Open()})
		require.ErrorIs(t, err, engine.ErrMaxMemory, query)
		_, err = tryRun(src, query, p, engine.Limits{Memory: membudget.New(1<<30, 500<<10).Open()})
		require.NoError(t, err, query)
	}
}
