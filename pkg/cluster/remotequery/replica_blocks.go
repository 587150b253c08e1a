package remotequery

import (
	"context"
	"encoding/binary"
	"fmt"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// identifiedBlock describes a block in the memory of a member.
type identifiedBlock struct {
	id   chunk.BlockID
	size int
}

// blockSealed is the only flag of an identified block. Other bits are ignored.
const blockSealed byte = 1

// appendBlockIDs writes the IDs and sizes of a chunk's blocks.
func appendBlockIDs(b []byte, index logql.ReplicaIndex) []byte {
	n := len(index.Blocks())
	b = binary.AppendUvarint(b, uint64(n))
	for i := range n {
		id := index.ID(i)
		var flags byte
		if id.Sealed {
			flags = blockSealed
		}
		b = binary.AppendVarint(b, id.MinTime)
		b = binary.AppendUvarint(b, uint64(id.MaxTime-id.MinTime))
		b = binary.LittleEndian.AppendUint32(append(b, flags), id.Sum)
		b = binary.LittleEndian.AppendUint32(b, id.SymbolSum)
		for _, v := range []int{id.Entries, id.Length, id.Symbols, id.Texts, index.Size(i)} {
			b = binary.AppendUvarint(b, uint64(v))
		}
	}
	return b
}

// blockIDs is the inverse of appendBlockIDs.
func (d *decoder) blockIDs() []identifiedBlock {
	const least = 1 + 1 + 1 + 4 + 4 + 5 // bytes of a block
	blocks := make([]identifiedBlock, d.Count(least))
	for i := range blocks {
		b := &blocks[i]
		b.id.MinTime = d.Varint()
		b.id.MaxTime = b.id.MinTime + int64(d.Uvarint())
		b.id.Sealed, b.id.Sum, b.id.SymbolSum = d.Byte()&blockSealed != 0, d.Le32(), d.Le32()
		for _, v := range []*int{&b.id.Entries, &b.id.Length, &b.id.Symbols, &b.id.Texts, &b.size} {
			*v = d.int()
		}
		if b.id.MaxTime < b.id.MinTime {
			d.Fail("a block has an invalid time range")
		}
	}
	return blocks
}

// serveBlocks answers with some blocks of a selection's chunk.
func (s *selections) serveBlocks(ctx context.Context, req []byte) ([]byte, error) {
	d := newDecoder(req)
	id, n := d.Uvarint(), d.int()
	numbers := make([]int, d.Count(1))
	for i := range numbers {
		numbers[i] = d.int()
	}
	if err := d.end(); err != nil {
		return nil, err
	}
	p, err := s.chunk(id, n)
	if err != nil {
		return nil, err
	}
	for i, number := range numbers {
		if p.index == nil || number >= len(p.index.Blocks()) || i > 0 && number <= numbers[i-1] {
			return nil, fmt.Errorf("%w: there is no block %d in the requested chunk", errMessage, number)
		}
	}
	c, err := p.index.Read(ctx, numbers, logql.ReadOptions{})
	if err != nil {
		return nil, err
	}
	return chunk.AppendTransfer(nil, c)
}

// Replica implements logql.LazyChunk.
func (p *remoteChunk) Replica() logql.ReplicaChunk { return p }

// ReplicaIndex implements logql.ReplicaChunk. It fetches the whole chunk if the member did not send its block IDs.
func (p *remoteChunk) ReplicaIndex(ctx context.Context) (logql.ReplicaIndex, error) {
	x := &remoteIndex{chunk: p, known: p.blocks}
	if p.blocks == nil {
		c, err := p.Open(ctx)
		if err != nil {
			return nil, err
		}
		x.content, x.known = c, make([]identifiedBlock, len(c.Blocks))
		for i := range c.Blocks {
			x.known[i] = identifiedBlock{c.Blocks[i].ID(), c.Blocks[i].Size}
		}
	}
	x.blocks = make([]skipindex.Block, len(x.known))
	for i := range x.known {
		id := &x.known[i].id
		x.blocks[i] = skipindex.Block{MinTime: id.MinTime, MaxTime: id.MaxTime, Entries: id.Entries}
	}
	return x, nil
}

// remoteIndex is the block index of a chunk in the memory of a member.
type remoteIndex struct {
	logql.NotResident
	chunk  *remoteChunk
	known  []identifiedBlock
	blocks []skipindex.Block
	// content is the chunk, if it was fetched as a whole.
	content *chunk.Chunk
}

// Blocks implements logql.BlockIndex.
func (x *remoteIndex) Blocks() []skipindex.Block { return x.blocks }

// Size implements logql.BlockIndex.
func (x *remoteIndex) Size(block int) int { return x.known[block].size }

// ID implements logql.ReplicaIndex.
func (x *remoteIndex) ID(block int) chunk.BlockID { return x.known[block].id }

// Sum implements logql.BlockIndex.
func (x *remoteIndex) Sum(block int) (sum uint32, length int, ok bool) {
	id := &x.known[block].id
	return id.Sum, id.Length, id.Sealed
}

// Texts implements logql.BlockIndex.
func (x *remoteIndex) Texts() (n int) {
	for i := range x.known {
		n = max(n, x.known[i].id.Texts)
	}
	return n
}

// Read implements logql.BlockIndex.
func (x *remoteIndex) Read(ctx context.Context, blocks []int, _ logql.ReadOptions) (*chunk.Chunk, error) {
	if x.content != nil {
		c := &chunk.Chunk{Blocks: make([]chunk.Block, len(blocks)), Sequence: x.content.Sequence}
		for k, i := range blocks {
			c.Blocks[k] = x.content.Blocks[i]
		}
		return c, nil
	}
	b := binary.AppendUvarint([]byte{formatVersion}, x.chunk.selection.id)
	b = binary.AppendUvarint(b, uint64(x.chunk.number))
	b = binary.AppendUvarint(b, uint64(len(blocks)))
	for _, i := range blocks {
		b = binary.AppendUvarint(b, uint64(i))
	}
	c, err := x.chunk.fetch(ctx, openBlocks, b)
	if err == nil && len(c.Blocks) != len(blocks) {
		err = fmt.Errorf("cannot read recent logs of member %s: %w: received %d blocks instead of %d",
			x.chunk.source.member, errMessage, len(c.Blocks), len(blocks))
	}
	return c, err
}
