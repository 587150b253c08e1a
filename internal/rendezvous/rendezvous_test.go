package rendezvous

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNewNodeTakesOnlyItsShare(t *testing.T) {
	first := func(key string, nodes ...string) string {
		Sort(key, nodes, func(n string) string { return n })
		return nodes[0]
	}
	owned := map[string]int{}
	for i := range 4000 {
		key := fmt.Sprint(i)
		after := first(key, "d", "c", "b", "a")
		owned[after]++
		if after != "d" {
			require.Equal(t, first(key, "a", "b", "c"), after)
		}
	}
	require.Len(t, owned, 4)
	for node, n := range owned {
		require.InDelta(t, 1000, n, 100, node)
	}
}
