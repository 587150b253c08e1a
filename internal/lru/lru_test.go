package lru

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOldestGoesFirst(t *testing.T) {
	c := New[string, int](10)
	require.False(t, c.RemoveOldest())
	require.Zero(t, c.Put("a", 1, 4))
	require.Zero(t, c.Put("b", 2, 4))
	v, ok := c.Get("a")
	require.True(t, ok)
	require.Equal(t, 1, v)
	require.Equal(t, 1, c.Put("c", 3, 4))
	_, ok = c.Get("b")
	require.False(t, ok, "a was used after it")
	require.EqualValues(t, 8, c.Bytes())
	require.Equal(t, 3, c.Put("huge", 4, 11), "it has no room itself")
	require.Zero(t, c.Len())
	require.Zero(t, c.Bytes())
}

// TestAgainstList compares the cache with a list that is searched from end to end.
func TestAgainstList(t *testing.T) {
	type kept struct {
		key   int
		bytes int64
	}
	rng := rand.New(rand.NewPCG(1, 2))
	c := New[int, int64](100)
	var want []kept // the most recently used one is the last
	for range 20000 {
		key, bytes := rng.IntN(20), rng.Int64N(30)
		at := slices.IndexFunc(want, func(k kept) bool { return k.key == key })
		next := kept{key, bytes}
		if at >= 0 {
			next = want[at]
		}
		switch rng.IntN(4) {
		case 0:
			v, ok := c.Get(key)
			require.Equal(t, at >= 0, ok)
			if ok {
				require.Equal(t, next.bytes, v)
				want = append(slices.Delete(want, at, at+1), next)
			}
		case 1:
			c.Remove(key)
			if at >= 0 {
				want = slices.Delete(want, at, at+1)
			}
		default:
			c.Put(key, bytes, bytes)
			if at >= 0 {
				want = slices.Delete(want, at, at+1)
			}
			want = append(want, kept{key, bytes})
		}
		sum := int64(0)
		for i := len(want) - 1; i >= 0; i-- {
			if sum += want[i].bytes; sum > 100 {
				sum -= want[i].bytes
				want = want[i+1:]
				break
			}
		}
		require.Equal(t, sum, c.Bytes())
		require.Equal(t, len(want), c.Len())
		for key, v := range c.All() {
			require.Contains(t, want, kept{key, v})
		}
	}
}
