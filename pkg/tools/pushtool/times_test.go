package pushtool

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestPushTimesAreUnique passes the same seconds several times, as the files of several servers do.
func TestPushTimesAreUnique(t *testing.T) {
	for _, limit := range []int{maxRemembered, 7} {
		times := pushTimes{}
		last := map[int64]int64{}
		for range 5 {
			for i := range int64(200) {
				if times.remembered >= limit {
					times.forget()
				}
				second := (1 + i/2) * 1e9
				at := times.unique("a", second)
				require.Greater(t, at, last[second])
				require.Less(t, at, second+1e6)
				last[second] = at
			}
		}
		require.Equal(t, int64(1e9), times.unique("b", 1e9))
	}
}
