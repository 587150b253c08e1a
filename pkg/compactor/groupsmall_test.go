package compactor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
)

// TestGroupSmall checks that small chunks are merged with adjacent ones, and never across a full one.
func TestGroupSmall(t *testing.T) {
	const target = 100
	var all []sizedChunk
	for i, size := range []int64{10, 10, 90, 10, 95, 10, 20, 30, 45} {
		all = append(all, sizedChunk{name: schema.ChunkName{ChunkRef: model.ChunkRef{From: int64(10 * i), Through: int64(10*i + 9)}}, size: size})
	}
	var got [][]int64
	for _, group := range groupSmall(all, target) {
		var from []int64
		for _, c := range group {
			from = append(from, c.name.From)
		}
		got = append(got, from)
	}
	require.Equal(t, [][]int64{{0, 10}, {50, 60, 70}}, got)
}
