package skipstore

import (
	"errors"
	"fmt"

	"logstore/internal/diskbudget"
	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// Config configures the contents of skip indexes and their cache.
type Config struct {
	// Enabled enables writing and reading skip indexes.
	Enabled bool
	// FilterBits is the size of Bloom filters in bits per key; 0 disables them.
	FilterBits float64
	// MaxShare bounds the size of a skip index relative to its chunk. For chunks below MinChunk the bound is
	// smallShare: otherwise they would have no filter, and a search would read each of these chunks. The same applies
	// to short blocks, if the other blocks leave room for it.
	MaxShare float64
	// MinChunk is the size below which chunks are small.
	MinChunk int
	// Directory has the cache of skip indexes, in memory-mapped files without names. DiskBytes bounds their size.
	Directory string
	DiskBytes int64
	// Budget is the budget of the disk; nil: only DiskBytes bounds the files.
	Budget *diskbudget.Budget
	// CacheBytes bounds the cache in memory, which is used without a directory, if files cannot be mapped, or while the
	// disk has no room.
	CacheBytes int64
}

// DefaultConfig writes skip indexes of about a tenth of a chunk.
var DefaultConfig = Config{Enabled: true, FilterBits: 6, MaxShare: 0.12, MinChunk: 16 << 10, CacheBytes: 64 << 20}

// Validate returns an error if a setting is invalid.
func (c Config) Validate() error {
	switch {
	case c.FilterBits < 0 || c.FilterBits > 32:
		return fmt.Errorf("filter_bits must be from 0 to 32, not %g", c.FilterBits)
	case c.MaxShare < 0 || c.MaxShare > 1:
		return fmt.Errorf("max_share must be from 0 to 1, not %g", c.MaxShare)
	case c.MinChunk < 0 || c.CacheBytes < 0 || c.DiskBytes < 0:
		return errors.New("skip index: sizes must not be negative")
	}
	return nil
}

// room returns the place and the bounds of the cache.
func (c Config) room() mapped.Config {
	return mapped.Config{
		Dir:         c.Directory,
		DiskBytes:   c.DiskBytes,
		MemoryBytes: c.CacheBytes,
		Budget:      c.Budget,
		Kind:        diskbudget.SkipIndexes,
	}
}

const (
	// smallShare bounds the skip index of a small chunk relative to the chunk, without its key and row.
	smallShare = 0.25
	// rowBytes is the approximate size of a block's row in a skip index.
	rowBytes = 56
	// keyBytes is the approximate size of a chunk's key and the checksums of zones in its skip index, and of its row in
	// the directory of a bundle. Each block reserves it, as it may be the only one.
	keyBytes = 136
)

// DescribeBlock builds the skip index of a decoded block of the given compressed size.
func (c Config) DescribeBlock(b *chunk.Batch, size int) skipindex.Block {
	room := max(0, int(c.MaxShare*float64(size))-rowBytes-keyBytes)
	return logql.Describe(b, skipindex.Options{BitsPerKey: c.FilterBits, MaxBytes: room})
}

// Describe builds the skip index of a chunk object. known, which may be nil, returns the skip index of a block that was
// built before. Other blocks are decompressed, and so are all blocks of a small chunk, which get more room than before.
func (c Config) Describe(object []byte, ref model.ChunkRef, known func(*chunk.Block) (skipindex.Block, bool)) (*skipindex.ChunkIndex, error) {
	opened, err := chunk.Open(object)
	if err != nil {
		return nil, err
	}
	return c.describeOpened(opened, len(object), ref, known)
}

// describeOpened is Describe for a chunk that was opened from an object of the given size.
func (c Config) describeOpened(opened *chunk.Chunk, size int, ref model.ChunkRef, known func(*chunk.Block) (skipindex.Block, bool)) (*skipindex.ChunkIndex, error) {
	if size < c.MinChunk {
		return describe(opened, size, ref, c.describeSmall, nil)
	}
	o, err := describe(opened, size, ref, c.DescribeBlock, known)
	if err != nil {
		return nil, err
	}
	return o, c.describeShort(opened, o)
}

// describeShort rebuilds the skip indexes of short blocks with the room that the other blocks leave. With MaxShare
// alone they would have no filter, and every search would read them.
func (c Config) describeShort(opened *chunk.Chunk, o *skipindex.ChunkIndex) error {
	room := int(c.MaxShare*float64(o.Size)) + max(0, o.Size-4*c.MinChunk)/shortShare - keyBytes - rowBytes*len(o.Blocks)
	for i := range o.Blocks {
		room -= o.Blocks[i].Bytes()
	}
	b := chunk.GetBatch()
	defer chunk.PutBatch(b)
	for i, p := range o.Metas {
		have := o.Blocks[i].Bytes()
		more := min(room, int(smallShare*float64(p.Length))-have)
		if p.Length >= c.MinChunk || more <= have/shortGain {
			continue
		}
		if err := loadBlock(b, &opened.Blocks[i]); err != nil {
			return err
		}
		o.Blocks[i] = logql.Describe(b, skipindex.Options{BitsPerKey: c.FilterBits, MaxBytes: have + more})
		room -= o.Blocks[i].Bytes() - have
	}
	return nil
}

// shortShare is the fraction of a larger chunk that is added to the room for short blocks, as a divisor.
const shortShare = 64

// shortGain is the minimum gain in size for which a block's skip index is rebuilt, as a divisor.
const shortGain = 8

// loadBlock decompresses and decodes a block.
func loadBlock(b *chunk.Batch, block *chunk.Block) error {
	if err := b.Decompress(block); err != nil {
		return err
	}
	return b.Decode()
}

// describe builds a skip index from the results of known, or else of block, for each block.
func describe(opened *chunk.Chunk, size int, ref model.ChunkRef, block func(*chunk.Batch, int) skipindex.Block, known func(*chunk.Block) (skipindex.Block, bool)) (*skipindex.ChunkIndex, error) {
	blockIndex := opened.BlockIndex()
	o := &skipindex.ChunkIndex{
		Ref: ref, Size: size, Version: blockIndex.Version, Encoding: byte(blockIndex.Encoding),
		SymbolsOffset: blockIndex.Symbols.Offset, SymbolsLength: blockIndex.Symbols.Length,
		Metas: make([]skipindex.BlockMeta, len(blockIndex.Blocks)), Blocks: make([]skipindex.Block, len(blockIndex.Blocks)),
	}
	b := chunk.GetBatch()
	defer chunk.PutBatch(b)
	for i, p := range blockIndex.Blocks {
		o.Metas[i] = skipindex.BlockMeta{Offset: p.Offset, Length: p.Length, Sum: p.Sum, Size: p.Size}
		if known != nil {
			var ok bool
			if o.Blocks[i], ok = known(&opened.Blocks[i]); ok {
				continue
			}
		}
		if err := loadBlock(b, &opened.Blocks[i]); err != nil {
			return nil, err
		}
		o.Blocks[i] = block(b, p.Length)
	}
	return o, nil
}

// describeSmall builds the skip index of a block of a small chunk.
func (c Config) describeSmall(b *chunk.Batch, size int) skipindex.Block {
	return logql.Describe(b, skipindex.Options{BitsPerKey: c.FilterBits, MaxBytes: int(max(c.MaxShare, smallShare) * float64(size))})
}
