package chunk

import (
	"hash/crc32"

	"logstore/internal/decbuf"
)

// Continues reports whether b is a head block that had an ID before further entries were appended to it. The block
// then has all entries of the block with that ID.
func (b *Block) Continues(id BlockID) bool {
	if !b.raw || id.Sealed || id.Length >= len(b.data) || id.MinTime < b.MinTime || id.MaxTime > b.MaxTime {
		return false
	}
	if id.Symbols > 0 && (b.Symbols == nil || b.Symbols.Len() < id.Symbols) {
		return false
	}
	return crc32.Checksum(b.data[:id.Length], castagnoli) == id.Sum && b.symbolSum(id.Symbols) == id.SymbolSum
}

// symbolSum returns the checksum of the first symbols of a block. The block's bytes have only the numbers of the
// symbols, which may be equal for entries that differ in a value of their metadata.
func (b *Block) symbolSum(symbols int) uint32 {
	if symbols == 0 {
		return 0
	}
	s := b.Symbols
	if symbols < len(s.strings) {
		return sumOfTexts(s.strings[:symbols])
	}
	// All blocks of a chunk share the table.
	s.summed.Do(func() { s.textSum = sumOfTexts(s.strings) })
	return s.textSum
}

func sumOfTexts(symbols []string) uint32 {
	var texts []byte
	for _, symbol := range symbols {
		texts = decbuf.AppendString(texts, symbol)
	}
	return crc32.Checksum(texts, castagnoli)
}
