package skipindex

import "logstore/pkg/format/skipindex/column"

// appendOrderedColumns is appendSections for columns, with the values of each dictionary in the order in which the
// chunk first has them. A block lists its values in its own order, so that compression finds each value on its own. In
// a common order it finds whole runs of them, which saves a quarter of a column of browsers or pages.
func (f *chunkField) appendOrderedColumns(dst []byte, blocks []Block) []byte {
	ranks := map[string]int{}
	var c column.Column
	var ordered []byte
	for i, b := range f.blocks {
		if b == nil {
			continue
		}
		encoded := b.sections[columnFrame]
		if encoded != nil && !column.IsDecimals(encoded) && c.Decode(encoded, blocks[i].Entries) {
			ordered = c.AppendByRank(ordered[:0], ranks)
			encoded = ordered
		}
		dst = appendSection(dst, encoded)
	}
	return dst
}
