package chunk

import "hash/crc32"

// BlockID identifies a block of a stream without decompressing it. Replicas that got the same pushes have blocks with
// the same IDs.
type BlockID struct {
	MinTime, MaxTime int64
	Entries          int
	// Sealed is set if the block is compressed. Length and Sum are the length and the checksum of its bytes.
	Sealed bool
	Length int
	Sum    uint32
	// Symbols is the number of strings to which metadata may refer, and Texts their length.
	Symbols, Texts int
	// SymbolSum is the checksum of these strings, if the block is not sealed. It is 0 if it is unknown.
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
	}
	if b.raw {
		id.SymbolSum = b.symbolSum(id.Symbols)
	}
	return id
}
