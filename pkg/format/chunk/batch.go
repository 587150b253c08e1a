package chunk

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"sync"

	"logstore/pkg/format/compress"
	"logstore/pkg/model"
)

// Batch is one decoded block as columns over one buffer. It is reused: what it returned is valid until the next
// Decompress. A Batch is not safe for concurrent use. Its zero value is ready for use; GetBatch returns a pooled one
// with its buffers.
type Batch struct {
	// Buf holds the uncompressed block; lines are slices of it. It is read-only: the buffer may be that of a head block
	// or of a cached chunk.
	Buf []byte
	// Ts holds the timestamps in nanoseconds, ascending, equal ones in the order of arrival.
	Ts []int64
	// Start and End bound line i as Buf[Start[i]:End[i]].
	Start, End []uint32
	// Meta is the offset in Buf of entry i's symbol references; nil if no entry of the block has metadata.
	Meta    []uint32
	Symbols *Symbols

	// own is the batch's decompression buffer. Buf does not use it if the block needs no decompression.
	own []byte
	// meta keeps the memory of Meta while blocks have no metadata.
	meta    []uint32
	rows    []row
	entries int
	offset  int
	pairs   bool
	// withMetadata is set if some entry has metadata.
	withMetadata bool
	// lastName, unless it is empty, is the label name of the symbol lastSymbol.
	lastName   string
	lastSymbol byte
	reader     MetadataReader
}

// row is an entry while a block is being sorted.
type row struct {
	ts               int64
	start, end, meta uint32
}

// keptBatch is the size of the largest buffer that is returned to the pool.
const keptBatch = 8 << 20

var batches = sync.Pool{New: func() any { return new(Batch) }}

// GetBatch returns an empty batch from a pool.
func GetBatch() *Batch { return batches.Get().(*Batch) }

// PutBatch returns a batch to the pool. Neither it nor anything it returned may be used afterwards.
func PutBatch(b *Batch) {
	b.Buf, b.Symbols, b.Meta = nil, nil, nil
	b.lastName, b.reader.table = "", nil
	b.Ts, b.Start, b.End = b.Ts[:0], b.Start[:0], b.End[:0]
	if cap(b.own) > keptBatch || cap(b.Ts) > keptBatch/16 {
		return
	}
	batches.Put(b)
}

// Decompress decompresses the block into b.Buf and leaves the columns empty: enough to search the block as a whole.
//
// The block's checksum is verified first. If it fails, the bytes that follow the previous block are tried, since there
// are chunks with wrong offsets in their table of blocks. The block is lost only if they fail, too.
func (b *Batch) Decompress(blk *Block) error {
	return b.decompress(blk, compress.Encoding.AppendDecompress)
}

// DecompressForScan is Decompress for the scans of queries. It verifies the block's checksum, which detects damage, but
// not that of a zstd frame's content, which would take 8 % of their CPU time.
func (b *Batch) DecompressForScan(blk *Block) error {
	return b.decompress(blk, compress.Encoding.AppendDecompressUnchecked)
}

func (b *Batch) decompress(blk *Block, appendTo func(e compress.Encoding, dst, src []byte, sizeHint, maxSize int) ([]byte, error)) error {
	b.Ts, b.Start, b.End, b.Meta = b.Ts[:0], b.Start[:0], b.End[:0], nil
	b.Buf, b.Symbols = nil, blk.Symbols
	b.entries, b.offset, b.pairs = blk.Entries, blk.offset, blk.pairs
	data := blk.data
	if !blk.raw && !blk.IsCopy() { // The checksum of a copy was computed from these very bytes.
		if crc32.Checksum(data, castagnoli) != blk.sum {
			if data = blk.retry; data == nil || crc32.Checksum(data[:len(data)-4], castagnoli) != binary.BigEndian.Uint32(data[len(data)-4:]) {
				return fmt.Errorf("cannot load block at offset %d: %w", blk.offset, ErrChecksum)
			}
			data = data[:len(data)-4]
		}
	}
	if blk.raw || blk.enc == compress.None {
		if len(data) > MaxBlockBytes {
			return fmt.Errorf("cannot load block at offset %d: %w: invalid block size of %d bytes",
				blk.offset, ErrCorrupt, len(data))
		}
		b.Buf = data[:len(data):len(data)]
		return nil
	}
	var err error
	if b.own, err = appendTo(blk.enc, b.own[:0], data, blk.sizeHint(), MaxBlockBytes); err != nil {
		return fmt.Errorf("cannot load block at offset %d: %w: %w", blk.offset, ErrCorrupt, err)
	}
	b.Buf = b.own
	return nil
}

// sizeHint returns an upper bound of the uncompressed size of usual blocks, 0 if unknown.
func (b *Block) sizeHint() int {
	if b.Size <= 0 || b.Size > MaxBlockBytes || b.Entries > MaxBlockBytes {
		return 0
	}
	n := b.Size + 13*b.Entries + 64
	if b.pairs {
		n += 4 * b.Entries
	}
	return n
}

// Decode fills the columns from b.Buf.
func (b *Batch) Decode() error {
	if b.pairs && b.Symbols != nil {
		if err := b.Symbols.load(); err != nil {
			return err
		}
	}
	// An entry takes at least two bytes, so the size of Buf bounds their number.
	n := min(b.entries, len(b.Buf)/2+1)
	b.Ts, b.Start, b.End = slices.Grow(b.Ts[:0], n), slices.Grow(b.Start[:0], n), slices.Grow(b.End[:0], n)
	b.Meta, b.withMetadata = nil, false
	b.lastName = ""
	if b.pairs && b.Symbols != nil {
		b.Meta = slices.Grow(b.meta[:0], n)
	}
	var pos int
	var sorted bool
	if b.pairs {
		pos, sorted = b.decodePairs()
	} else {
		pos, sorted = b.decodePlain()
	}
	if b.Meta != nil {
		b.meta = b.Meta
		if !b.withMetadata {
			b.Meta = nil
		}
	}
	if pos < 0 {
		b.Ts, b.Start, b.End, b.Meta = b.Ts[:0], b.Start[:0], b.End[:0], nil
		return fmt.Errorf("cannot read block at offset %d: %w: bad entry at byte %d", b.offset, ErrCorrupt, -pos-1)
	}
	if !sorted {
		b.sort()
	}
	return nil
}

// decodePlain decodes entries without symbol references. It returns the position behind the last entry, and whether
// timestamps ascend; for a bad entry at position p it returns -p-1.
func (b *Batch) decodePlain() (pos int, sorted bool) {
	buf := b.Buf
	ts, start, end := b.Ts, b.Start, b.End
	sorted = true
	last := int64(math.MinInt64)
	for pos < len(buf) {
		t, from, to := entryAt(buf, pos)
		if to < 0 {
			return -pos - 1, sorted
		}
		if t < last {
			sorted = false
		}
		last = t
		ts, start, end = append(ts, t), append(start, uint32(from)), append(end, uint32(to))
		pos = to
	}
	b.Ts, b.Start, b.End = ts, start, end
	return pos, sorted
}

// decodePairs is decodePlain for entries with symbol references. It also fills Meta.
func (b *Batch) decodePairs() (pos int, sorted bool) {
	buf := b.Buf
	known := uint64(0)
	if b.Symbols != nil {
		known = uint64(len(b.Symbols.strings))
	}
	sorted = true
	last := int64(math.MinInt64)
	for pos < len(buf) {
		t, from, to := entryAt(buf, pos)
		if to < 0 {
			return -pos - 1, sorted
		}
		if t < last {
			sorted = false
		}
		last = t
		begin, next := to+1, to+2
		if onePairAt(buf, to, known) {
			next, b.withMetadata = to+4, true
		} else if len(buf) < next || buf[to] != 1 || buf[to+1] != 0 {
			if begin, next = pairsAt(buf, to, known); next < 0 {
				return -pos - 1, sorted
			}
			b.withMetadata = true
		}
		b.Ts, b.Start, b.End = append(b.Ts, t), append(b.Start, uint32(from)), append(b.End, uint32(to))
		if b.Meta != nil {
			b.Meta = append(b.Meta, uint32(begin))
		}
		pos = next
	}
	return pos, sorted
}

// onePairAt reports whether the entry has one pair at pos, whose references take a byte each and are below known. With
// the default limits most entries are like that: they have only their detected level.
func onePairAt(buf []byte, pos int, known uint64) bool {
	if len(buf)-pos < 4 {
		return false
	}
	p := buf[pos : pos+4]
	return p[0] == 3 && p[1] == 1 && uint64(max(p[2], p[3])) < min(known, 0x80)
}

// pairsAt validates the symbol references of an entry at pos, which must be below known. It returns the offset of the
// number of pairs and the end; the end is negative if the references are invalid.
func pairsAt(buf []byte, pos int, known uint64) (begin, end int) {
	size, n := binary.Uvarint(buf[pos:])
	if n <= 0 || size > uint64(len(buf)-pos-n) {
		return 0, -1
	}
	begin = pos + n
	end = begin + int(size)
	part := buf[begin:end]
	pairs, at := binary.Uvarint(part)
	if at <= 0 || pairs > size {
		return 0, -1
	}
	if surelyBelow(part[at:], 2*pairs, known) {
		return begin, end
	}
	// Every varint ends with a byte below 0x80. The references are decoded and counted in one pass.
	refs, shift, value := uint64(0), 0, uint64(0)
	for _, c := range part[at:] {
		value |= uint64(c&0x7f) << shift
		if shift += 7; c >= 0x80 {
			if shift > 28 {
				return 0, -1
			}
			continue
		}
		if value >= known {
			return 0, -1
		}
		refs, shift, value = refs+1, 0, 0
	}
	if refs != 2*pairs || shift != 0 {
		return 0, -1
	}
	return begin, end
}

// sort sorts the entries by timestamp, stably: equal timestamps stay in the order of arrival.
func (b *Batch) sort() {
	b.rows = slices.Grow(b.rows[:0], len(b.Ts))[:len(b.Ts)]
	for i := range b.rows {
		b.rows[i] = row{ts: b.Ts[i], start: b.Start[i], end: b.End[i]}
		if b.Meta != nil {
			b.rows[i].meta = b.Meta[i]
		}
	}
	slices.SortStableFunc(b.rows, func(x, y row) int {
		switch {
		case x.ts < y.ts:
			return -1
		case x.ts > y.ts:
			return 1
		}
		return 0
	})
	for i, r := range b.rows {
		b.Ts[i], b.Start[i], b.End[i] = r.ts, r.start, r.end
		if b.Meta != nil {
			b.Meta[i] = r.meta
		}
	}
}

// Len returns the number of decoded entries.
func (b *Batch) Len() int { return len(b.Ts) }

// Size returns Block.Size of the decoded entries.
func (b *Batch) Size() (size int) {
	for i := range b.Ts {
		size += int(b.End[i]-b.Start[i]) + 8*b.PairCount(i)
	}
	return size
}

// PairCount returns the number of pairs that are stored with entry i.
func (b *Batch) PairCount(i int) int {
	if b.Meta == nil {
		return 0
	}
	n, _ := refAt(b.Buf, int(b.Meta[i]))
	return int(n)
}

// Plain reports whether the block has the layout of the versions 1 to 3, without a place for metadata.
func (b *Batch) Plain() bool { return !b.pairs }

// Line returns line i, which aliases Buf.
func (b *Batch) Line(i int) []byte { return b.Buf[b.Start[i]:b.End[i]:b.End[i]] }

// Metadata appends entry i's structured metadata to dst, with names sanitized to label names, sorted by name. If two
// names become equal, the last pair wins. The strings belong to the chunk's symbol table.
func (b *Batch) Metadata(i int, dst []model.Pair) []model.Pair {
	if b.Meta == nil || b.Buf[b.Meta[i]] == 0 {
		return dst
	}
	if p := b.Buf[b.Meta[i]:]; p[0] == 1 && p[1]|p[2] < 0x80 { // Most entries have only their detected level.
		if b.lastName == "" || b.lastSymbol != p[1] {
			b.lastSymbol = p[1]
			b.lastName = b.Symbols.name(uint64(p[1]))
		}
		return append(dst, model.Pair{Name: b.lastName, Value: b.Symbols.strings[p[2]]})
	}
	return b.reader.Read(b, i, dst)
}

// stored appends entry i's metadata to dst without sanitizing names.
func (b *Batch) stored(i int, dst []model.Pair) []model.Pair {
	if b.Meta == nil {
		return dst
	}
	for name, value := range b.refs(i) {
		dst = append(dst, model.Pair{Name: b.Symbols.strings[name], Value: b.Symbols.strings[value]})
	}
	return dst
}

// refs yields the symbol references of entry i, which Decode has validated.
func (b *Batch) refs(i int) func(func(name, value uint64) bool) {
	return func(yield func(name, value uint64) bool) {
		buf := b.Buf[b.Meta[i]:]
		pairs, at := binary.Uvarint(buf)
		for range pairs {
			name, n := binary.Uvarint(buf[at:])
			value, m := binary.Uvarint(buf[at+n:])
			at += n + m
			if !yield(name, value) {
				return
			}
		}
	}
}
