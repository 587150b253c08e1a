package chunk

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// onePairAt must accept nothing that pairsAt refuses or reads otherwise.
func TestOnePairIsReadAsAnyPairs(t *testing.T) {
	values := []byte{0, 1, 2, 3, 4, 5, 0x7f, 0x80, 0x81}
	accepted := 0
	for n := range 9 * 9 * 9 * 9 {
		buf := []byte{0xff, values[n%9], values[n/9%9], values[n/81%9], values[n/729], 0}
		for _, known := range []uint64{0, 4, 1000} {
			for size := 1; size <= len(buf); size++ {
				if onePairAt(buf[:size], 1, known) {
					begin, end := pairsAt(buf[:size], 1, known)
					require.Equal(t, [2]int{2, 5}, [2]int{begin, end}, "%v of %d symbols", buf[:size], known)
					accepted++
				}
			}
		}
	}
	require.Equal(t, 2*(4*4+7*7), accepted)
}
