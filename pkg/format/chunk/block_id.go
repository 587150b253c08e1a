package chunk

import (
	"hash/crc32"

	"logstore/internal/decbuf"
)

// BlockID identifies a block among those of one stream, without decompressing it. It covers neither tenant nor labels.
type BlockID struct {
	MinTime, MaxTime int64
	Entries          int
	// Sealed is set if the block is compressed. Length and Sum are the length and the checksum of its bytes.
	Sealed bool
	Length int
	Sum    uint32
	// Symbols is the number of strings to which metadata may refer, and Texts their length.
	Symbols, Texts int
	// SymbolSum is the checksum of these strings. It is 0 if there are none.
	SymbolSum uint32
}

// ID returns the block's ID. It computes the checksum of a block that is not sealed.
func (b *Block) ID() BlockID {
	id := BlockID{MinTime: b.MinTime, MaxTime: b.MaxTime, Entries: b.Entries, Sealed: !b.raw, Length: len(b.data), Sum: b.sum}
	if b.raw {
		id.Sum = crc32.Checksum(b.data, castagnoli)
	}
	if b.Symbols != nil {
		id.Symbols, id.Texts = b.Symbols.Len(), b.Symbols.texts
		id.SymbolSum = b.symbolSum(id.Symbols)
	}
	return id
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
