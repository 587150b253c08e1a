package series

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/pkg/format/schema"
)

func TestUnionAgainstPlain(t *testing.T) {
	rng := rand.New(rand.NewPCG(testseed.Of(t), 0))
	for range 300 {
		var sets []*Set
		var matched [][]uint32
		var lists [][]schema.Series
		for range rng.IntN(9) {
			var streams []schema.Series
			var numbers []uint32
			for i, n := range rng.Perm(30)[:rng.IntN(30)] {
				// Some IDs differ only behind their prefix.
				id := schema.SeriesID{0: byte(n / 3), 20: byte(n % 3)}
				streams = append(streams, schema.Series{ID: id, Labels: labels.FromStrings("n", fmt.Sprint(n))})
				if rng.IntN(3) > 0 {
					numbers = append(numbers, uint32(i))
				}
			}
			set := newSet(streams, nil, 0)
			sets, matched, lists = append(sets, set), append(matched, numbers), append(lists, set.At(numbers))
		}
		require.Equal(t, schema.MergeSeries(lists...), Union(sets, matched))
	}
}
