package store

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
)

// TestBlockIndexTexts checks that the size of the names and values of metadata is computed from the chunk's index entry,
// or else estimated from its compressed symbols.
func TestBlockIndexTexts(t *testing.T) {
	object := &skipindex.ChunkIndex{SymbolsLength: 700, Metas: []skipindex.BlockMeta{{Size: 3000}, {Size: 2000}}}
	sized := schema.ChunkName{Sized: true, KB: 6, Entries: 10}
	for name, tc := range map[string]struct {
		name   schema.ChunkName
		object *skipindex.ChunkIndex
		want   int
	}{
		"index":            {sized, object, 6*1024 - 5000},
		"rounded down":     {schema.ChunkName{Sized: true, KB: 4}, object, 0},
		"unsized":          {schema.ChunkName{}, object, 700},
		"without metadata": {sized, &skipindex.ChunkIndex{Metas: object.Metas}, 0},
	} {
		o := &blockReads{lc: &chunkRef{name: &tc.name}, object: tc.object}
		require.Equal(t, tc.want, o.Texts(), name)
	}
}
