package column

import (
	"cmp"
	"encoding/binary"
	"slices"

	"logstore/internal/decbuf"
)

// AppendByRank encodes a dictionary with its values in the order of their ranks. Values without a rank get the next
// ones. It changes Index.
func (c *Column) AppendByRank(dst []byte, ranks map[string]int) []byte {
	type rankedValue struct{ rank, number int }
	order := make([]rankedValue, len(c.Values))
	for i, value := range c.Values {
		rank, known := ranks[value]
		if !known {
			rank = len(ranks)
			ranks[value] = rank
		}
		order[i] = rankedValue{rank, i + 1}
	}
	slices.SortFunc(order, func(x, y rankedValue) int { return cmp.Compare(x.rank, y.rank) })

	dst = binary.AppendUvarint(dst, uint64(len(order)))
	renumbered := make([]uint64, len(order)+1)
	for i, v := range order {
		dst = decbuf.AppendString(dst, c.Values[v.number-1])
		renumbered[v.number] = uint64(i + 1)
	}
	for i, number := range c.Index {
		c.Index[i] = renumbered[number]
	}
	return AppendPacked(dst, c.Index)
}
