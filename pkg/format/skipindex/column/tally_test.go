package column

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzTally compares a tally with the decoded entries, also for damaged columns.
func FuzzTally(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 1))
	for _, values := range []int{1, 2, 3, 4, 5, 300} {
		for _, rarity := range []int{0, 5, 200} {
			const entries = 3*packedGroup + 5
			var b Builder
			for i := range entries {
				if rarity == 0 || rng.IntN(rarity) > 0 {
					b.Set(i, strconv.Itoa(rng.IntN(values)+rarity/200*rng.IntN(101)/100*i))
				}
			}
			f.Add(b.Append(nil, entries), uint16(entries))
		}
	}
	f.Add(append([]byte{1, 1, 'a', 1, 1}, "sixteen bytes..."...), uint16(packedGroup)) // numbers beyond the values

	f.Fuzz(func(t *testing.T, data []byte, entries uint16) {
		var plain, tallied Column
		valid := plain.Decode(data, int(entries))
		got, ok := tallied.Tally(data, int(entries), nil)
		require.Equal(t, valid, ok)
		if !valid {
			return
		}

		want := make([]uint32, len(plain.Values)+1)
		for _, number := range plain.Index {
			want[number]++
		}
		require.Equal(t, want, got)
	})
}
