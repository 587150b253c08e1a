package compress

import (
	"encoding/binary"
	"errors"
	"sync"

	"github.com/cespare/xxhash/v2"
	"github.com/klauspost/compress/huff0"
)

// Frames of more than a few kilobytes are written by an encoder of our own, since compression takes most of the CPU
// time of storing a line. It has one strategy, for log lines, and receives a whole frame at once: so it needs no window
// and copies nothing but literals. RFC 8878 describes the format.
const (
	// leastFrame is the size from which on its frames are smaller than those of the general encoder, and mostFrame the
	// largest size that its integers support.
	leastFrame = 4 << 10
	mostFrame  = 1 << 30
	// maxFrameBlock is the maximum size of a block within a frame.
	maxFrameBlock = 128 << 10
)

// The kinds of blocks, and of literals.
const (
	blockPlain      = 0
	blockCompressed = 2

	literalsPlain    = 0
	literalsRepeated = 1 // run-length encoded
	literalsCoded    = 2
	literalsSame     = 3 // coded with the table of the previous block
)

// zstdWriter is the memory of one frame.
type zstdWriter struct {
	finder matchFinder
	huff   huff0.Scratch
	tables sequenceTables
}

var zstdWriters = sync.Pool{New: func() any { return &zstdWriter{huff: huff0.Scratch{WantLogLess: 4}} }}

// appendZstd encodes src as one frame. The output is deterministic, so that replicas write identical chunks.
func appendZstd(dst, src []byte) []byte {
	w := zstdWriters.Get().(*zstdWriter)
	defer zstdWriters.Put(w)
	dst = append(dst, 0x28, 0xb5, 0x2f, 0xfd)
	// A single segment with its size in four bytes, and with a checksum of the content: any decoder detects a fault of
	// this encoder.
	dst = append(dst, 2<<6|1<<5|1<<2)
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(src)))
	w.finder.reset()
	w.huff.Reuse = huff0.ReusePolicyNone
	blocks := (len(src) + maxFrameBlock - 1) / maxFrameBlock
	for k := range blocks {
		from, to := len(src)*k/blocks, len(src)*(k+1)/blocks
		dst = w.appendBlock(dst, src, from, to, k == blocks-1)
	}
	return binary.LittleEndian.AppendUint32(dst, uint32(xxhash.Sum64(src)))
}

// appendBlock encodes src[from:to], uncompressed if that is smaller.
func (w *zstdWriter) appendBlock(dst, src []byte, from, to int, last bool) []byte {
	begin, rep := len(dst), w.finder.rep
	dst = append(dst, 0, 0, 0)
	w.finder.find(src, from, to)
	dst = w.appendLiterals(dst, w.finder.lits)
	dst = w.tables.appendSequences(dst, w.finder.seqs)
	kind := uint32(blockCompressed)
	if len(dst)-begin-3 >= to-from {
		kind = blockPlain
		dst = append(dst[:begin+3], src[from:to]...)
		// The decoder has neither the last offset nor the table.
		w.finder.rep = rep
		w.huff.Reuse = huff0.ReusePolicyNone
	}
	h := uint32(len(dst)-begin-3)<<3 | kind<<1
	if last {
		h |= 1
	}
	dst[begin], dst[begin+1], dst[begin+2] = byte(h), byte(h>>8), byte(h>>16)
	return dst
}

// fewLiterals is the number of literals below which a Huffman table does not pay off.
const fewLiterals = 64

// appendLiterals appends the literals section.
func (w *zstdWriter) appendLiterals(dst, lits []byte) []byte {
	if len(lits) < fewLiterals {
		return append(appendLiteralsSize(dst, literalsPlain, len(lits)), lits...)
	}
	out, same, err := huff0.Compress4X(lits, &w.huff)
	if errors.Is(err, huff0.ErrUseRLE) {
		return append(appendLiteralsSize(dst, literalsRepeated, len(lits)), lits[0])
	}
	if err != nil {
		return append(appendLiteralsSize(dst, literalsPlain, len(lits)), lits...)
	}
	w.huff.Reuse = huff0.ReusePolicyPrefer
	kind := uint64(literalsCoded)
	if same {
		kind = literalsSame
	}
	// Both sizes take 10, 14 or 18 bits.
	switch n, m := uint64(len(lits)), uint64(len(out)); {
	case n < 1<<10:
		h := kind | 1<<2 | n<<4 | m<<14
		dst = append(dst, byte(h), byte(h>>8), byte(h>>16))
	case n < 1<<14:
		dst = binary.LittleEndian.AppendUint32(dst, uint32(kind|2<<2|n<<4|m<<18))
	default:
		h := kind | 3<<2 | n<<4 | m<<22
		dst = append(binary.LittleEndian.AppendUint32(dst, uint32(h)), byte(h>>32))
	}
	return append(dst, out...)
}

// appendLiteralsSize appends the header of literals without Huffman coding.
func appendLiteralsSize(dst []byte, kind byte, n int) []byte {
	switch {
	case n < 1<<5:
		return append(dst, kind|byte(n<<3))
	case n < 1<<12:
		return append(dst, kind|1<<2|byte(n<<4), byte(n>>4))
	}
	return append(dst, kind|3<<2|byte(n<<4), byte(n>>4), byte(n>>12))
}
