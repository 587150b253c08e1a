package querier_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

// sizedSource has an index with the sizes of chunks.
type sizedSource struct{ *enginetest.Queryable }

type sizedChunk struct {
	logql.LazyChunk
	enginetest.Unindexed
	kb, entries uint32
}

func (p *sizedChunk) IndexSize() (kb, entries uint32, ok bool) { return p.kb, p.entries, true }

func (s sizedSource) Select(ctx context.Context, sel logql.Selection) ([]logql.Stream, error) {
	streams, err := s.Queryable.Select(ctx, sel)
	for i := range streams {
		for k, p := range streams[i].Chunks {
			c, err := p.Open(ctx)
			if err != nil {
				return nil, err
			}
			sized := &sizedChunk{LazyChunk: p}
			sized.kb, sized.entries = c.IndexSize()
			streams[i].Chunks[k] = sized
		}
	}
	s.Opened.Store(0)
	return streams, err
}

// TestStatsOfSizedChunks checks that sizes are taken from the index, except for chunks whose entries other chunks have,
// too: in memory, and after a merge.
func TestStatsOfSizedChunks(t *testing.T) {
	filled := func(chunkEntries int) *enginetest.Queryable {
		s := enginetest.New(enginetest.Options{BlockEntries: 50, ChunkEntries: chunkEntries, Encoding: 9})
		fill(s, "a", 0, 1000)
		return s
	}
	for name, tc := range map[string]struct {
		beside logql.Queryable
		opened int64
	}{
		"alone": {nil, 0}, "memory": {filled(300), 5}, "merged": {sizedSource{filled(1000)}, 5},
	} {
		t.Run(name, func(t *testing.T) {
			s := filled(200)
			sources := []logql.Queryable{sizedSource{s}}
			if tc.beside != nil {
				sources = append(sources, tc.beside)
			}
			q := newQuerier(t, &pushes{}, nil, sources...)
			stats, err := q.IndexStats(tenant.Inject(t.Context(), "x"), selector(t, `{app="a"}`), model.Interval{Start: 0, End: 2000 * second})
			require.NoError(t, err)
			require.Equal(t, int64(1000), stats.Entries)
			require.Equal(t, tc.opened, s.Opened.Load())
		})
	}
}
