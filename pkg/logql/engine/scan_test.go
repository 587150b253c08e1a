package engine_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/mapped"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// dayCache is a cache for the skip indexes of two days; those of a day are loaded at once.
type dayCache struct {
	mu    sync.Mutex
	days  []int64
	reads int
}

func (s *dayCache) want(day int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.days, day) {
		return
	}
	s.reads++
	if s.days = append(s.days, day); len(s.days) > 2 {
		s.days = s.days[1:]
	}
}

// shelved is a source whose skip indexes are loaded into a dayCache.
type shelved struct {
	logql.Queryable
	cache *dayCache
}

type shelvedChunk struct {
	logql.LazyChunk
	cache *dayCache
}

func (s shelved) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := s.Queryable.Select(ctx, sel)
	for _, st := range streams {
		for i, p := range st.Chunks {
			st.Chunks[i] = shelvedChunk{p, s.cache}
		}
	}
	return streams, err
}

func (p shelvedChunk) BlockIndex(ctx context.Context, pins *mapped.Pins, want skipindex.Parts) (logql.BlockIndex, error) {
	first, _ := p.Bounds()
	p.cache.want(first / int64(24*time.Hour))
	return p.LazyChunk.BlockIndex(ctx, pins, want)
}

// TestDescriptionsOfADayAreReadOnce counts over many days of streams, with a cache that has room for the skip indexes
// of few days: those of a day are loaded once, not once per stream.
func TestDescriptionsOfADayAreReadOnce(t *testing.T) {
	const days, streams, perDay = 12, 20, 40
	src, plain := enginetest.New(enginetest.Options{ChunkEntries: perDay / 4, Described: described}), enginetest.New(enginetest.Options{})
	for i := range streams {
		l := labels.FromStrings("app", "a", "pod", fmt.Sprint(i))
		for n := range days * perDay {
			e := model.Entry{
				Timestamp: int64(n) * int64(24*time.Hour) / perDay, Line: fmt.Sprintf("n=%d word=%s", n, words[n%len(words)]),
				Metadata: []model.Pair{{Name: "trace", Value: fmt.Sprint(n % 3)}},
			}
			src.Add(l, e)
			plain.Add(l, e)
		}
	}
	for _, query := range []string{
		`sum by (trace) (count_over_time({app="a"}[289h]))`,
		`sum by (pod) (count_over_time({app="a"} |= "timeout" [289h]))`,
		`sum(bytes_over_time({app="a"} | trace="1" [289h]))`,
	} {
		expr, err := syntax.Parse(query)
		require.NoError(t, err)
		p := difftest.Params{Expr: expr, Start: int64(288 * time.Hour), End: int64(288 * time.Hour), Instant: true}
		want, err := new(engine.Engine).Run(t.Context(), plain, p.Request(), engine.Limits{})
		require.NoError(t, err)
		cache := &dayCache{}
		got, err := new(engine.Engine).Run(t.Context(), shelved{src, cache}, p.Request(), engine.Limits{})
		require.NoError(t, err)
		require.NotEqual(t, "[]", text(got.Value))
		require.Equal(t, text(want.Value), text(got.Value), query)
		require.Equal(t, days, cache.reads, query)
	}
}

// joined has the chunks of two sources of the same streams.
type joined struct {
	logql.Queryable
	other logql.Queryable
}

func (j joined) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := j.Queryable.Select(ctx, sel)
	if err != nil {
		return nil, err
	}
	others, err := j.other.Select(ctx, sel)
	for i := range streams {
		streams[i].Chunks = append(streams[i].Chunks, others[i].Chunks...)
	}
	return streams, err
}

// TestRepeatsAcrossDays counts entries that are stored twice, in chunks that cross the beginning of one day or of
// several.
func TestRepeatsAcrossDays(t *testing.T) {
	const days, perDay = 8, 24
	for _, sizes := range [][2]int{{7, 11}, {50, 3}, {5, 160}} {
		source := func(size int, d *skipindex.Options) *enginetest.Queryable {
			src := enginetest.New(enginetest.Options{ChunkEntries: size, Described: d})
			for i := range 3 {
				for n := range days * perDay {
					src.Add(labels.FromStrings("app", "a", "pod", fmt.Sprint(i)), model.Entry{
						Timestamp: int64(n) * int64(24*time.Hour) / perDay, Line: fmt.Sprintf("n=%d word=%s", n, words[n%len(words)]),
						Metadata: []model.Pair{{Name: "trace", Value: fmt.Sprint(n % 3)}},
					})
				}
			}
			return src
		}
		src := joined{source(sizes[0], described), source(sizes[1], described)}
		for _, query := range []string{
			`sum by (trace) (count_over_time({app="a"}[193h]))`,
			`sum by (pod) (count_over_time({app="a"} |= "timeout" [193h]))`,
		} {
			expr, err := syntax.Parse(query)
			require.NoError(t, err)
			p := difftest.Params{Expr: expr, Start: int64(192 * time.Hour), End: int64(192 * time.Hour), Instant: true}
			want, err := new(engine.Engine).Run(t.Context(), source(1000, nil), p.Request(), engine.Limits{})
			require.NoError(t, err)
			got, err := new(engine.Engine).Run(t.Context(), src, p.Request(), engine.Limits{})
			require.NoError(t, err)
			require.Equal(t, text(want.Value), text(got.Value), "%s of pieces of %v", query, sizes)
		}
	}
}
