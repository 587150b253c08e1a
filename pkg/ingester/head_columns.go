package ingester

import (
	"slices"

	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql"
)

// A head gets columns of times and metadata when a query asks for them, and keeps them until it is sealed or spilled.
// A head only grows, so the next query describes only the new entries. The head then consists of pieces, each of which
// is a block for the planner. As in a log-structured merge tree, a new piece absorbs the pieces before it unless they
// are twice as large. So a head has few pieces, and an entry is described a few times however often queries come. A
// piece also absorbs those that it overlaps in time, because overlapping blocks would be read and merged.

// minPieceSize is the size below which a piece is always absorbed. Each piece repeats the names of the metadata.
const minPieceSize = 8 << 10

var (
	byKeptHeadColumns = shortcut.New("head: has its columns from an earlier query")
	headColumnsSwitch = shortcut.NewSwitch("head-columns")
)

// headColumns are the columns of one head. The stream's lock guards them.
type headColumns struct {
	// block is the number of the head block, or -1 for batches.
	block int
	// pieces is replaced as a whole, since readers may hold it.
	pieces []headPiece
	memory int
}

// keep replaces the pieces, unless another query has described as much in the meantime.
func (h *headColumns) keep(pieces []headPiece) {
	if describedBytes(h.pieces) >= describedBytes(pieces) {
		return
	}
	h.pieces, h.memory = pieces, 0
	for k := range pieces {
		h.memory += pieceMemory + pieces[k].index.Memory()
	}
}

// headPiece is a part of the bytes of a head, with its statistics and columns.
type headPiece struct {
	from  int
	to    int
	index skipindex.Block
	// blockSize is chunk.Block.Size of the entries.
	blockSize int
}

// pieceMemory is the size of a headPiece without its columns.
const pieceMemory = descriptionMemory + 64

// headToDescribe is a snapshot of a head and of its pieces so far.
type headToDescribe struct {
	// owner is nil if the head is not to be described.
	owner  *headColumns
	pieces []headPiece
	size   int
}

// headToDescribeLocked returns the zero value for an empty head.
func (p *memChunk) headToDescribeLocked() headToDescribe {
	text, block := p.headLocked()
	if len(text) == 0 || headColumnsSwitch.Off() {
		return headToDescribe{}
	}
	h := p.summaries.ensureColumns(block)
	return headToDescribe{owner: h, pieces: h.pieces, size: len(text)}
}

// describeHead returns the pieces of a whole head, and keeps them for the next query. describe builds one piece.
func (d *describer) describeHead(p *memChunk, head headToDescribe, describe func(from, to int) headPiece) []headPiece {
	kept := head.pieces
	if describedBytes(kept) == head.size {
		byKeptHeadColumns.Taken(1)
		return kept
	}

	for len(kept) > 0 {
		last := &kept[len(kept)-1]
		if last.to-last.from >= max(minPieceSize, 2*(head.size-last.to)) {
			break
		}
		kept = kept[:len(kept)-1]
	}
	piece := describe(describedBytes(kept), head.size)
	overlaps := func(earlier headPiece) bool { return earlier.index.MaxTime >= piece.index.MinTime }
	if first := slices.IndexFunc(kept, overlaps); first >= 0 {
		kept = kept[:first]
		piece = describe(describedBytes(kept), head.size)
	}
	pieces := append(slices.Clip(kept), piece)

	p.stream.mu.Lock()
	defer p.stream.mu.Unlock()
	// If the head is gone, so is the chunk's pointer to its columns.
	head.owner.keep(pieces)
	d.memory.accountLocked(p)
	return pieces
}

// describedBytes returns the number of bytes of a head that some pieces cover.
func describedBytes(pieces []headPiece) int {
	if len(pieces) == 0 {
		return 0
	}
	return pieces[len(pieces)-1].to
}

// describeBatches returns the piece for batches[from:to].
func describeBatches(batches []byte, from, to int) headPiece {
	entries := entryLists.Get().(*entryList)
	defer entries.release()
	if err := entries.decode(batches[:to], from); err != nil {
		// They were encoded by this process, or decoded by the replay.
		panic("BUG: cannot read back batches: " + err.Error())
	}
	index := skipindex.BuildColumns(entries.input(), columnRoom(to-from))
	return headPiece{from: from, to: to, index: index, blockSize: entries.blockSize}
}

// describeHeadBlock returns the piece for some bytes of the head block of a builder.
func describeHeadBlock(head *chunk.Block, from, to int) headPiece {
	b, part := chunk.GetBatch(), head.Part(from, to)
	defer chunk.PutBatch(b)
	err := b.Decompress(&part)
	if err == nil {
		err = b.Decode()
	}
	if err != nil {
		panic("BUG: cannot read back a head block: " + err.Error())
	}
	size := b.Size()
	return headPiece{from: from, to: to, index: logql.DescribeColumns(b, columnRoom(size)), blockSize: size}
}

// blockOf returns the entries of a piece of the head block of a builder.
func (h *headPiece) blockOf(head *chunk.Block) chunk.Block {
	b := head.Part(h.from, h.to)
	b.MinTime, b.MaxTime = h.index.MinTime, h.index.MaxTime
	b.Entries, b.Size = h.index.Entries, h.blockSize
	return b
}
