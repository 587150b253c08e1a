package chunk

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"logstore/pkg/format/compress"
)

// ByteRange is a part of a chunk object.
type ByteRange struct{ Offset, Length int }

// BlockIndex has the byte ranges of the blocks of a chunk object, for range requests of single blocks.
type BlockIndex struct {
	Version  byte
	Encoding compress.Encoding
	// Symbols is the section of symbols and its checksum; its length is 0 if there is none.
	Symbols ByteRange
	Blocks  []BlockMeta
}

// BlockMeta is the byte range of a block and its row in the table of blocks.
type BlockMeta struct {
	ByteRange
	Sum              uint32
	MinTime, MaxTime int64
	Entries, Size    int
}

// BlockIndex returns the block index of a chunk that was opened from an object, and an empty one for others.
func (c *Chunk) BlockIndex() BlockIndex {
	o := BlockIndex{Version: c.Version, Encoding: c.Encoding, Symbols: c.symbols}
	if c.payloadAt == 0 {
		return BlockIndex{}
	}
	o.Blocks = make([]BlockMeta, len(c.Blocks))
	for i := range c.Blocks {
		b := &c.Blocks[i]
		o.Blocks[i] = BlockMeta{
			ByteRange: ByteRange{c.payloadAt + b.offset, len(b.data)}, Sum: b.sum, MinTime: b.MinTime, MaxTime: b.MaxTime, Entries: b.Entries, Size: b.Size,
		}
	}
	return o
}

// Sum returns the checksum of a sealed block.
func (b *Block) Sum() uint32 { return b.sum }

// Open returns a chunk of the blocks with the given numbers. data are the bytes of their ranges, symbols those of the
// range Symbols, which may be nil if it is empty. The chunk aliases them. All checksums are verified at once, so that
// the caller can fall back to Recover with the whole object.
func (o *BlockIndex) Open(blocks []int, data [][]byte, symbols []byte) (*Chunk, error) {
	c := &Chunk{Version: o.Version, Encoding: o.Encoding, Blocks: make([]Block, len(blocks))}
	if !o.Encoding.Valid() || o.Version < Version1 || o.Version > Version4 {
		return nil, fmt.Errorf("%w: unsupported block index (version %d, encoding %d)",
			ErrCorrupt, o.Version, o.Encoding)
	}
	var table *Symbols
	if o.Symbols.Length > 0 {
		if len(symbols) != o.Symbols.Length || len(symbols) < 4 {
			return nil, fmt.Errorf("%w: invalid symbol table size of %d bytes", ErrCorrupt, len(symbols))
		}
		end := len(symbols) - 4
		table = &Symbols{section: symbols[:end:end], sum: binary.BigEndian.Uint32(symbols[end:]), enc: o.Encoding}
		if crc32.Checksum(table.section, castagnoli) != table.sum {
			return nil, fmt.Errorf("cannot read symbols at offset %d: %w", o.Symbols.Offset, ErrChecksum)
		}
	}
	for k, i := range blocks {
		p := &o.Blocks[i]
		if len(data[k]) != p.Length || crc32.Checksum(data[k], castagnoli) != p.Sum {
			return nil, fmt.Errorf("cannot read block at offset %d: %w", p.Offset, ErrChecksum)
		}
		c.Blocks[k] = Block{
			MinTime: p.MinTime, MaxTime: p.MaxTime, Entries: p.Entries, Size: p.Size, Symbols: table,
			data: data[k], offset: p.Offset, sum: p.Sum, enc: o.Encoding, pairs: o.Version >= Version4,
		}
	}
	return c, nil
}

// HasDuplicates reports whether a decoded batch has duplicate entries.
func (b *Batch) HasDuplicates() bool { return b.duplicates() != nil }
