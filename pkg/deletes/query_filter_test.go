package deletes

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

func filterOf(t *testing.T, query string, start, end int64) *Filter {
	t.Helper()
	f, err := NewFilter(Part{Tenant: "acme", ID: "1", Start: start, End: end, Query: query})
	require.NoError(t, err)
	return f
}

func hiding(filters ...*Filter) Filters {
	f := Filters{waiting: newFilterIndex()}
	for _, one := range filters {
		f.waiting.add(one, 0)
	}
	return f
}

// visible returns the entries that a source returns, as "app ts line".
func visible(t *testing.T, src logql.Queryable) map[string]bool {
	t.Helper()
	streams, err := src.Select(tenant.Inject(t.Context(), "acme"), logql.Selection{Interval: model.Interval{Start: 0, End: 1 << 60}})
	require.NoError(t, err)
	got := map[string]bool{}
	for _, s := range streams {
		for _, p := range s.Chunks {
			c, err := p.Open(t.Context())
			require.NoError(t, err)
			it := chunk.Iterate(c)
			for it.Next() {
				got[fmt.Sprintf("%s %d %s", s.Labels.Get("app"), it.Timestamp(), it.Line())] = true
			}
			require.NoError(t, it.Err())
		}
	}
	return got
}

// TestHide compares the filter with a model that checks each entry separately.
func TestHide(t *testing.T) {
	const ms = 1_000_000
	for _, live := range []bool{false, true} {
		rng := rand.New(rand.NewPCG(1, 2))
		src := enginetest.New(enginetest.Options{BlockEntries: 7, ChunkEntries: 40, Live: live})
		type line struct {
			app  string
			ts   int64
			text string
		}
		var lines []line
		for i := range 600 {
			l := line{fmt.Sprintf("a%d", rng.IntN(3)), int64(i) * ms / 2, fmt.Sprintf("level=%s n=%d", []string{"info", "warn"}[rng.IntN(2)], i)}
			lines = append(lines, l)
			src.Add(labels.FromStrings("app", l.app), model.Entry{Timestamp: l.ts, Line: l.text})
		}
		filters := []*Filter{
			filterOf(t, `{app="a0"}`, 20, 60),
			filterOf(t, `{app=~"a[01]"} |= "warn"`, 50, 200),
			filterOf(t, `{app="a2"} | logfmt | n > 300 | level="info"`, 0, 260),
			filterOf(t, `{app="none"}`, 0, 300),
		}
		gone := func(l line) bool {
			at := float64(l.ts) / ms
			switch l.app {
			case "a0":
				return at >= 20 && at <= 60 || at >= 50 && at <= 200 && l.text[6] == 'w'
			case "a1":
				return at >= 50 && at <= 200 && l.text[6] == 'w'
			}
			return at <= 260 && l.ts > 300*ms/2 && l.text[6] == 'i'
		}
		want := map[string]bool{}
		for _, l := range lines {
			if !gone(l) {
				want[fmt.Sprintf("%s %d %s", l.app, l.ts, l.text)] = true
			}
		}
		hidden := QueryFilter(src, func(id string) Filters {
			require.Equal(t, "acme", id)
			return hiding(filters...)
		})
		require.Equal(t, want, visible(t, hidden))
		require.Len(t, visible(t, QueryFilter(src, func(string) Filters { return Filters{} })), len(lines))
	}
}

// TestHideKeepsTheOrder hides nothing of some blocks and the first lines of one, and checks that all stay in their order.
func TestHideKeepsTheOrder(t *testing.T) {
	src := enginetest.New(enginetest.Options{BlockEntries: 5, ChunkEntries: 100})
	for i := range int64(40) {
		e := model.Entry{Timestamp: i / 3 * 1_000_000, Line: fmt.Sprint("n=", i)}
		if i%2 > 0 {
			e.Metadata = []model.Pair{{Name: "odd", Value: "yes"}}
		}
		src.Add(labels.FromStrings("app", "x"), e)
	}
	blocks := func(src logql.Queryable) (out [][2]int64) {
		streams, err := src.Select(tenant.Inject(t.Context(), "acme"), logql.Selection{Interval: model.Interval{Start: 0, End: 1 << 60}})
		require.NoError(t, err)
		c, err := streams[0].Chunks[0].Open(t.Context())
		require.NoError(t, err)
		for _, b := range c.Blocks {
			out = append(out, [2]int64{b.MinTime, int64(b.Entries)})
		}
		return out
	}
	want := blocks(src)
	require.Len(t, want, 8)
	want[3][1] -= 2
	got := blocks(QueryFilter(src, func(string) Filters {
		return hiding(filterOf(t, `{app="x"} |= "never"`, 0, 3), filterOf(t, `{app="x"} |~ "n=1[56]"`, 0, 6))
	}))
	require.Equal(t, want, got)
}

// TestHideKeys checks that a chunk with hidden lines keeps its key, so that its copies in memory and in the bucket
// are read once.
func TestHideKeys(t *testing.T) {
	p := chunkStub{}
	stream := logql.Stream{Labels: labels.FromStrings("app", "x"), Chunks: []logql.LazyChunk{p}}
	left := func(f *Filter) []logql.LazyChunk {
		filters := hiding(f)
		return filters.hide(stream, model.Interval{End: 1 << 60})
	}
	masked := left(filterOf(t, `{app="x"} |= "a"`, 0, 10))[0]
	require.Equal(t, "key", masked.Key())
	require.NotNil(t, masked.Mask())
	require.Equal(t, p, left(filterOf(t, `{app="y"} |= "a"`, 0, 10))[0])
	require.Equal(t, p, left(filterOf(t, `{app="x"} |= "a"`, 11, 12))[0])
	require.Empty(t, left(filterOf(t, `{app="x"}`, 0, 10)), "nothing is left")
}

type chunkStub struct{ logql.LazyChunk }

func (chunkStub) Key() string                 { return "key" }
func (chunkStub) Bounds() (first, last int64) { return 1_000_000, 10_000_000 }
