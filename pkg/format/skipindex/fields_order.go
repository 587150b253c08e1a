package skipindex

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// appendOrderedColumns is appendSections for columns, with the values of each dictionary in the order in which the
// chunk first has them. A block lists its values in its own order, so that compression finds each value on its own. In
// a common order it finds whole runs of them, which saves a quarter of a column of browsers or pages.
func (f *chunkField) appendOrderedColumns(dst []byte, blocks []Block) []byte {
	ranks := map[string]int{}
	var c Column
	var ordered []byte
	for i, b := range f.blocks {
		if b == nil {
			continue
		}
		column := b.sections[columnFrame]
		if column != nil && !IsDecimals(column) && c.Decode(column, blocks[i].Entries) {
			ordered = c.appendByRank(ordered[:0], ranks)
			column = ordered
		}
		dst = appendSection(dst, column)
	}
	return dst
}

// appendByRank encodes a dictionary with its values in the order of their ranks. Values without a rank get the next
// ones. It changes Index.
func (c *Column) appendByRank(dst []byte, ranks map[string]int) []byte {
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
		dst = appendSection(dst, []byte(c.Values[v.number-1]))
		renumbered[v.number] = uint64(i + 1)
	}
	for i, number := range c.Index {
		c.Index[i] = renumbered[number]
	}
	return appendPacked(dst, c.Index)
}
