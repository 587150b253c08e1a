package jsonscan

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSelectorAgainstEach compares the wanted fields of damaged lines with those that Each finds.
func TestSelectorAgainstEach(t *testing.T) {
	const line = `{"ts":1.5,"a":"x\"y","\u0070ath":1,"o":{"path":[1,"}"]},"ok":true,"path":"/","l":[{},"]"],` +
		` "n": null,"b":-2,"id":{"a":7},"c":"a text that is longer than a vector register","path":2,"d":0}`
	const marks = `{}[]":,\ a1`
	s := Selector{Names: []string{"path", "id"}}
	collect := func(found *[]string, calls *int) func(name, value []byte) bool {
		return func(name, value []byte) bool {
			*calls++
			if name == nil || slices.Contains(s.Names, string(name)) {
				*found = append(*found, string(name), string(value))
			}
			return true
		}
	}

	rng := rand.New(rand.NewPCG(1, 1))
	all, selected := 0, 0
	for range 30_000 {
		b := []byte(line)
		for range rng.IntN(3) {
			b[rng.IntN(len(b))] = marks[rng.IntN(len(marks))]
		}
		b = b[:min(len(b), rng.IntN(4*len(b)))]

		var want, got []string
		Each(b, collect(&want, &all))
		s.Each(b, collect(&got, &selected))
		require.Equal(t, want, got, "%s", b)
	}
	require.LessOrEqual(t, len(s.keys), maxKeys)
	if Vectors {
		require.Less(t, selected, all*3/4)
	}
}
