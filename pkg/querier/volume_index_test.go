package querier_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
)

// sizedSource has an index with the sizes of chunks.
type sizedSource struct{ *enginetest.Queryable }

type sizedChunk struct {
	logql.LazyChunk
	kb, entries uint32
}

func (p *sizedChunk) Sizes(kind logql.SizeKind) logql.Sizes {
	if kind == logql.IndexSize {
		stats := skipindex.Stats{Entries: int(p.entries)}
		return logql.Sizes{Stats: stats, Bytes: int64(p.kb) << 10, Accuracy: logql.Estimated}
	}
	return p.LazyChunk.Sizes(kind)
}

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
			q := newQuerier(t, nil, sources...)
			stats, err := q.IndexStats(tenant.Inject(t.Context(), "x"), selector(t, `{app="a"}`), model.Interval{Start: 0, End: 2000 * second})
			require.NoError(t, err)
			require.Equal(t, int64(1000), stats.Entries)
			require.Equal(t, tc.opened, s.Opened.Load())
		})
	}
}

// TestVolumesOfSizedChunks checks that an index with sizes changes no volume of chunks that have skip indexes, and no
// total of other chunks.
func TestVolumesOfSizedChunks(t *testing.T) {
	ctx, all := tenant.Inject(t.Context(), "x"), selector(t, `{app=~".+"}`)
	days := model.Interval{End: 2 * 86400 * second}
	for _, described := range []*skipindex.Options{nil, halfDescribed.Described} {
		src := enginetest.New(enginetest.Options{BlockEntries: 500, ChunkEntries: 2000, Encoding: 9, Described: described})
		fill(src, "bursts", 0, 1000)
		fill(src, "bursts", 86000, 1000)
		fill(src, "tiny", 0, 3)
		plain, sized := newQuerier(t, nil, src), newQuerier(t, nil, sizedSource{src})
		r := querier.VolumeRequest{Matchers: all, Interval: days, Step: 20 * second}
		want, err := plain.Volume(ctx, r)
		require.NoError(t, err)
		got, err := sized.Volume(ctx, r)
		require.NoError(t, err)
		require.Len(t, got, 2)
		for i := range want {
			require.InEpsilon(t, want[i].Total(), got[i].Total(), 0.03, want[i].Labels)
		}
		if described != nil {
			require.Equal(t, want, got)
		}
		stats, err := sized.IndexStats(ctx, all, days)
		require.NoError(t, err)
		require.Equal(t, [2]int64{2, 2003}, [2]int64{stats.Streams, stats.Entries})
	}
}
