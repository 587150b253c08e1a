package chunk

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"logstore/pkg/format/compress"
	"logstore/pkg/model"
)

// DefaultBlockSize is Loki's chunk_block_size.
const DefaultBlockSize = 256 << 10

// Options configures Marshal.
type Options struct {
	// Encoding is the codec of the blocks and the symbols.
	Encoding compress.Encoding
	// Dense compresses the blocks that Marshal seals at the best level of the codec, which takes much longer.
	Dense bool
	// Version4 forces version 4 for chunks without metadata, which otherwise are of version 3.
	Version4 bool
	// BlockSize is the uncompressed size of a block if blocks have to be rebuilt; 0 is DefaultBlockSize.
	BlockSize int
	// Salt changes the checksum of the object, and with it the key, but not what readers find in it. 0 is no salt.
	Salt uint64
	// Buffer is reused for the object if its capacity is sufficient; it may be nil.
	Buffer []byte
}

// Marshal encodes a chunk as an object of the bucket and returns its bytes and its key. The header has the chunk's
// Tenant, Fingerprint and Labels; From, Through and Version are derived from the blocks.
//
// Blocks that are already sealed with the requested encoding are copied. Raw ones are sealed first. If blocks overlap,
// differ in their layout or are much smaller than BlockSize, the chunk is rebuilt from its entries.
func Marshal(c *Chunk, opts Options) ([]byte, model.ChunkRef, error) {
	blocks, symbols, err := finished(c, opts)
	if err != nil {
		return nil, model.ChunkRef{}, err
	}
	h := c.header()
	first, last := blocks[0].MinTime, blocks[0].MaxTime
	size := 0
	for i := range blocks {
		first, last = min(first, blocks[i].MinTime), max(last, blocks[i].MaxTime)
		size += len(blocks[i].data) + 64
	}
	at := NewPosition(first, last)
	h.From, h.Through = at.From, at.Through
	if at.StoresSequence() {
		h.Sequence = c.Sequence
	}
	out, err := appendEnvelope(slices.Grow(opts.Buffer[:0], size+1024+64*c.Labels.Len()), h, opts.Salt)
	if err != nil {
		return nil, model.ChunkRef{}, err
	}
	length := len(out)
	out = append(out, 0, 0, 0, 0)
	version := byte(Version3)
	if blocks[0].pairs {
		version = Version4
	}
	if out, err = appendPayload(out, version, opts.Encoding, blocks, symbols); err != nil {
		return nil, model.ChunkRef{}, err
	}
	if uint64(len(out)-length-4) > 1<<32-1 {
		return nil, model.ChunkRef{}, fmt.Errorf("%w: a chunk of %d bytes exceeds the size limit",
			ErrTooLarge, len(out))
	}
	binary.BigEndian.PutUint32(out[length:], uint32(len(out)-length-4))
	return out, model.ChunkRef{Tenant: h.Tenant, Fingerprint: h.Fingerprint, From: h.From, Through: h.Through, Checksum: Checksum(out)}, nil
}

// finished returns the chunk's blocks, valid for one payload, and their symbols.
func finished(c *Chunk, opts Options) ([]Block, []string, error) {
	blocks := make([]Block, 0, len(c.Blocks))
	for i := range c.Blocks {
		if c.Blocks[i].Entries == 0 {
			continue
		}
		b, err := seal(c.Blocks[i], opts)
		if err != nil {
			return nil, nil, err
		}
		blocks = append(blocks, b)
	}
	if len(blocks) == 0 {
		return nil, nil, ErrEmpty
	}
	blocks, apart := byTime(blocks)
	list, same, err := commonSymbols(blocks)
	if err != nil {
		return nil, nil, err
	}
	if same && apart && !needRebuild(blocks, opts) {
		return blocks, list, nil
	}
	return rebuild(blocks, opts)
}

// byTime returns the blocks sorted by time, and whether a payload can have them in this order. It cannot if they
// overlap, or if two blocks with a common timestamp would be swapped: entries with equal timestamps keep their order.
// Then the blocks are returned unsorted.
func byTime(blocks []Block) (_ []Block, apart bool) {
	places := make([]int, len(blocks))
	for i := range places {
		places[i] = i
	}
	slices.SortStableFunc(places, func(a, b int) int { return cmp.Compare(blocks[a].MinTime, blocks[b].MinTime) })
	sorted := make([]Block, len(blocks))
	for i, place := range places {
		sorted[i] = blocks[place]
		if i == 0 {
			continue
		}
		before := places[i-1]
		if end := blocks[before].MaxTime; sorted[i].MinTime < end || sorted[i].MinTime == end && place < before {
			return blocks, false
		}
	}
	return sorted, true
}

// commonSymbols returns the longest of the blocks' tables; same reports whether the others are prefixes of it, like
// views of one growing table.
func commonSymbols(blocks []Block) (list []string, same bool, err error) {
	for i := range blocks {
		s := blocks[i].Symbols
		if s == nil {
			continue
		}
		if err := s.load(); err != nil {
			return nil, false, err
		}
		if len(s.strings) > len(list) {
			list = s.strings
		}
	}
	var last *Symbols
	for i := range blocks {
		s := blocks[i].Symbols
		if s == nil || s == last {
			continue
		}
		if !slices.Equal(s.strings, list[:len(s.strings)]) {
			return nil, false, nil
		}
		last = s
	}
	return list, true, nil
}

// needRebuild reports whether the blocks cannot or should not be in one payload without a rebuild.
func needRebuild(blocks []Block, opts Options) bool {
	size := 0
	for i := range blocks {
		if blocks[i].pairs != (blocks[0].pairs || opts.Version4) {
			return true
		}
		size += blocks[i].Size
	}
	return len(blocks) > 1 && size/len(blocks) < opts.blockSize()/4
}

func (o Options) blockSize() int {
	if o.BlockSize > 0 {
		return o.BlockSize
	}
	return DefaultBlockSize
}

// rebuild copies the entries into new blocks, sorted and deduplicated.
func rebuild(blocks []Block, opts Options) ([]Block, []string, error) {
	version := byte(Version3)
	for i := range blocks {
		if blocks[i].pairs || opts.Version4 {
			version = Version4
		}
	}
	b, err := Merge(MergeOptions{BlockSize: opts.BlockSize, Version: version}, &Chunk{Blocks: blocks})
	if err != nil {
		return nil, nil, fmt.Errorf("cannot rebuild chunk: %w", err)
	}
	b.Cut()
	for i, raw := range b.blocks {
		sealed, err := seal(raw, opts)
		if err != nil {
			return nil, nil, fmt.Errorf("cannot rebuild chunk: %w", err)
		}
		b.Replace(i, sealed)
	}
	if !(&Chunk{Blocks: b.blocks}).Ordered() {
		// A block of another program began before its MinTime. The bounds of the new blocks are correct, so the next
		// pass succeeds.
		return rebuild(b.blocks, opts)
	}
	var list []string
	if s := b.table.symbols(); s != nil {
		list = s.strings
	}
	return b.blocks, list, nil
}
