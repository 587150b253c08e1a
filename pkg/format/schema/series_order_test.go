package schema

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// TestSeriesOrderAgainstPlain sorts and merges series whose IDs often differ only late.
func TestSeriesOrderAgainstPlain(t *testing.T) {
	sorted := func(series map[SeriesID]Series) []Series {
		return slices.SortedFunc(maps.Values(series), func(a, b Series) int { return a.ID.Compare(&b.ID) })
	}
	rng := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		all := map[SeriesID]Series{}
		var lists [][]Series
		for day := range rng.Int64N(12) {
			var list []Series
			ofDay := map[SeriesID]Series{}
			for range rng.IntN(40) {
				id := SeriesID{0: byte(rng.IntN(4)), 7: byte(rng.IntN(4)), 42: byte(rng.IntN(4))}
				if _, ok := ofDay[id]; ok {
					continue
				}
				c := ChunkName{ChunkRef: model.ChunkRef{From: day, Checksum: rng.Uint32()}}
				ofDay[id] = Series{ID: id, Chunks: []ChunkName{c}}
				all[id] = Series{ID: id, Chunks: append(all[id].Chunks, c)}
				list = append(list, ofDay[id])
			}
			SortSeries(list)
			require.Equal(t, sorted(ofDay), list)
			lists = append(lists, list)
		}
		require.Equal(t, sorted(all), MergeSeries(lists...))
	}
}
