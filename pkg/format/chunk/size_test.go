package chunk

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/compress"
	"logstore/pkg/model"
)

// TestTexts checks that each name and value counts once: in a chunk that grows, in a received one, and in an object.
func TestTexts(t *testing.T) {
	grow := func(prefix string) *Chunk {
		b := NewBuilder(Version4)
		for i := range 300 {
			if i%100 == 0 {
				b.Cut()
			}
			require.NoError(t, b.Append(int64(i), []byte("line"), []model.Pair{{Name: "id", Value: fmt.Sprintf("%s%09d", prefix, i)}, {Name: "zone", Value: "north"}}))
		}
		return b.Chunk()
	}
	const want = len("id"+"zone"+"north") + 300*10
	live := grow("a")
	require.Len(t, live.Blocks, 3)
	require.Equal(t, want, live.Texts())

	sent, err := AppendTransfer(nil, live)
	require.NoError(t, err)
	received, err := OpenTransfer(sent)
	require.NoError(t, err)
	require.Equal(t, want, received.Texts())

	// Blocks of two builders have two symbol tables.
	two := Chunk{Blocks: append(live.Blocks[:3:3], grow("b").Blocks...)}
	require.Equal(t, 2*want, two.Texts())

	table := live.Blocks[2].Symbols
	section, err := appendSymbols(nil, table.strings, compress.Snappy)
	require.NoError(t, err)
	stored := Chunk{Blocks: make([]Block, 2)}
	stored.Blocks[0].Symbols = &Symbols{section: section, sum: Checksum(section), enc: compress.Snappy}
	stored.Blocks[1].Symbols = stored.Blocks[0].Symbols
	require.Equal(t, want, stored.Texts())
	kb, _ := stored.IndexSize()
	require.Equal(t, uint32(3), kb)

	require.Zero(t, (&Chunk{Blocks: make([]Block, 2)}).Texts())
}
