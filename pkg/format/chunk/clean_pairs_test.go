package chunk

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// TestCleanPairs compares CleanPairs with the metadata that a block returns.
func TestCleanPairs(t *testing.T) {
	names := []string{"a", "a.b", "a_b", "a-b", "b", "1", "key_1", "", "_"}
	r := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		var pairs []model.Pair
		for k := range 1 + r.IntN(5) {
			pairs = append(pairs, model.Pair{Name: names[r.IntN(len(names))], Value: fmt.Sprint(k)})
		}
		builder := NewBuilder(Version4)
		require.NoError(t, builder.Append(1, nil, pairs))
		var b Batch
		require.NoError(t, b.Decompress(&builder.Chunk().Blocks[0]))
		require.NoError(t, b.Decode())
		require.Equal(t, b.Metadata(0, nil), CleanPairs(pairs))
	}
}
