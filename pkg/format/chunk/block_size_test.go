package chunk

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/compress"
)

func TestBlocksGrowIfLinesRepeat(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	repeating := func() []byte {
		return fmt.Appendf(nil, "level=info caller=seats.go:137 msg=\"the seats of a train were counted, and the "+
			"tickets that are left were offered to the traveller\" train=G%d", rng.IntN(10))
	}
	random := func() []byte { return fmt.Appendf(nil, "id=%x%x%x", rng.Uint64(), rng.Uint64(), rng.Uint64()) }
	for _, c := range []struct {
		line             func() []byte
		configured, want int
	}{
		{repeating, DefaultBlockSize, MaxGrownBlock},
		{random, DefaultBlockSize, DefaultBlockSize},
		{repeating, DefaultBlockSize / 2, DefaultBlockSize / 2},
		{repeating, MaxGrownBlock + 1000, MaxGrownBlock + 1000},
	} {
		b := NewBuilder(Version3)
		for b.Size() < c.want+4096 {
			require.NoError(t, b.Append(int64(b.Entries()), c.line(), nil))
		}
		merged, err := Merge(MergeOptions{BlockSize: c.configured}, b.Chunk())
		require.NoError(t, err)
		blocks := merged.Chunk().Blocks
		require.Len(t, blocks, 2)
		require.InDelta(t, c.want, blocks[0].Size, 200)
	}
}

// A new buffer for each grown block costs ingest its zeroing, its page faults and more garbage collections.
func TestBufferOfGrownBlockIsReused(t *testing.T) {
	b := NewBuilder(Version3)
	seen := map[*byte]bool{}
	for i := range 100 { // A pool may drop any buffer.
		b.Reserve(MaxGrownBlock + 64<<10)
		require.NoError(t, b.Append(int64(i), []byte("line"), nil))
		buffer := &b.HeadBytes()[0]
		if seen[buffer] {
			return
		}
		seen[buffer] = true

		index, raw, _ := b.Cut()
		sealed, err := Seal(raw, compress.Snappy)
		require.NoError(t, err)
		b.Replace(index, sealed)
	}
	t.Fatal("each block got a new buffer")
}
