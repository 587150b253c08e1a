package chunk

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// TestSubtract compares Subtract with the difference of sets. Entries often differ in only one of timestamp, line and
// metadata, and blocks overlap.
func TestSubtract(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	draw := func(from int64) (*Chunk, map[string]bool) {
		b, set := NewBuilder(Version3), map[string]bool{}
		for range 1 + rng.IntN(60) {
			ts, line := from+rng.Int64N(8), []string{"", "a", "ab"}[rng.IntN(3)]
			metadata := [][]model.Pair{nil, {{Name: "k", Value: "a"}}, {{Name: "ka"}}}[rng.IntN(3)]
			require.NoError(t, b.Append(ts, []byte(line), metadata))
			set[fmt.Sprintf("%d %q %v", ts, line, metadata)] = true
			if rng.IntN(10) == 0 {
				b.Cut()
			}
		}
		b.Cut()
		for i, raw := range b.Chunk().Blocks {
			sealed, err := seal(raw, Options{})
			require.NoError(t, err)
			b.Replace(i, sealed)
		}
		return b.Chunk(), set
	}
	for range 500 {
		c, want := draw(-4)
		all := len(want)
		var others []*Chunk
		for range rng.IntN(4) {
			other, set := draw(rng.Int64N(24) - 16)
			others = append(others, other)
			maps.DeleteFunc(want, func(e string, _ bool) bool { return set[e] })
		}
		rest, dropped, err := Subtract(MergeOptions{}, c, others...)
		require.NoError(t, err)
		var got []string
		for it := Iterate(rest.Chunk()); it.Next(); {
			got = append(got, fmt.Sprintf("%d %q %v", it.Timestamp(), it.Line(), it.Metadata()))
		}
		require.ElementsMatch(t, slices.Collect(maps.Keys(want)), got)
		require.Equal(t, all-len(want), dropped)
	}
}
