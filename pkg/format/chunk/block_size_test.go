package chunk

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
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
