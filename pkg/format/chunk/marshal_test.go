package chunk

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/compress"
)

// TestBlocksThatOverlap has many small blocks, most of which share timestamps: entries with the same timestamp keep
// their order in the object.
func TestBlocksThatOverlap(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for round := range 200 {
		b := NewBuilder(Version3)
		for n := range 2 + r.IntN(60) {
			begin := r.IntN(40)
			for k := range 1 + r.IntN(3) {
				require.NoError(t, b.Append(int64(begin+r.IntN(1+r.IntN(8))), fmt.Appendf(nil, "line %d of block %d", k, n), nil))
			}
			b.Cut()
		}
		c := b.Chunk()
		require.Equal(t, collect(t, c), collect(t, reopen(t, c, Options{Encoding: compress.Snappy, BlockSize: 1})), "round %d", round)
	}
}
