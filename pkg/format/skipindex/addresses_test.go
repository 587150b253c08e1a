package skipindex

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
)

// TestAddressesOfABlock compares the scan of a block with the plain one, which is used for the text of a search.
func TestAddressesOfABlock(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Of(t), 0))
	found := 0
	for range 2000 {
		text := make([]byte, rng.IntN(400))
		for i := range text {
			const alphabet = "0011599....../:-\xb9\xae"
			text[i] = alphabet[rng.IntN(len(alphabet))]
		}
		var want []uint64
		eachAddress(text, func(keys []uint64) { want = append(want, keys...) })
		slices.Sort(want)
		k := new(tokenizer)
		k.reset(0)
		k.text(text, []uint32{0}, []uint32{uint32(len(text))})
		require.Equal(t, slices.Compact(want), slices.Sorted(slices.Values(k.keys[kindAddress])), "%q", text)
		found += len(want)
	}
	require.Greater(t, found, 1000)
}
