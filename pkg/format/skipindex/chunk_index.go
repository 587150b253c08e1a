package skipindex

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"

	"logstore/internal/decbuf"
	"logstore/pkg/model"
)

// ErrCorrupt is returned for bytes that violate FORMAT.md.
var ErrCorrupt = errors.New("corrupt skip index")

// ErrForeign is returned for a valid skip index of another chunk.
var ErrForeign = errors.New("skip index belongs to another chunk")

// Version is the version that Append writes, and the only one that Open accepts.
const Version = 6

const (
	magic = "LSSC"
	// frontSize is the size of the fields before the directory: magic, version, length of the directory.
	frontSize = 4 + 1 + 4
	// rowSize is the minimum size of a block's row.
	rowSize = 11 + 2*4
	// maxEntries is the maximum number of entries of a valid block, as in package chunk.
	maxEntries = 256 << 20
	// flagUnique is set in the row of a block without duplicate entries.
	flagUnique = 1 << 0
	// The flags of a row have two bits for the Coverage of each parser, above flagUnique.
	maxFlags = 1<<(1+2*Parsers) - 1
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// BlockMeta has the position of a block in the chunk object, and its fields in the chunk's table of blocks.
type BlockMeta struct {
	// Offset and Length are the position of the compressed block in the object.
	Offset, Length int
	// Sum is the block's CRC-32C.
	Sum uint32
	// Size is the uncompressed size in the chunk's table of blocks.
	Size int
}

// ChunkIndex is the skip index of a chunk. It is immutable and safe for concurrent use.
type ChunkIndex struct {
	// Ref identifies the chunk.
	Ref model.ChunkRef
	// Size is the size of the chunk object.
	Size int
	// Version and Encoding are those of the chunk's payload.
	Version, Encoding byte
	// SymbolsOffset and SymbolsLength are the position of the chunk's symbols with their checksum. A length of 0 means
	// that there are none.
	SymbolsOffset, SymbolsLength int
	// Metas and Blocks have an element for each block of the chunk, in its order.
	Metas  []BlockMeta
	Blocks []Block

	// filter is the filter of the whole chunk (chunk_filter.go). In each zone it precedes those of the blocks.
	filter filter
	// ids is the encoded ID set (id_set.go), nil if there is none. Queries read it only from the table of a bundle.
	ids []byte
	// decoded is set if a Decoder has returned the skip index. All its filters then share filter.strips.
	decoded bool
	// fields is nil if no block has any.
	fields *storedFields
	// vocabulary is the encoded vocabulary between BuildVocabulary and BuildFields.
	vocabulary []byte
}

// Append appends the encoded object: front, directory and their checksum, the columns of all blocks, the filters of all
// blocks zone by zone, the groups of fields. o must have all of its parts.
func (o *ChunkIndex) Append(dst []byte) []byte {
	start := len(dst)
	dst = slices.Grow(dst, o.size())
	dst = append(append(dst, magic...), Version, 0, 0, 0, 0)
	dst = appendSection(dst, []byte(o.Ref.Tenant))
	dst = binary.BigEndian.AppendUint64(dst, o.Ref.Fingerprint)
	dst = binary.AppendVarint(dst, o.Ref.From)
	dst = binary.AppendVarint(dst, o.Ref.Through)
	dst = binary.BigEndian.AppendUint32(dst, o.Ref.Checksum)
	dst = binary.AppendUvarint(dst, uint64(o.Size))
	dst = append(dst, o.Version, o.Encoding)
	dst = binary.AppendUvarint(dst, uint64(o.SymbolsOffset))
	dst = binary.AppendUvarint(dst, uint64(o.SymbolsLength))
	dst = o.filter.appendFields(dst)
	dst = o.fields.appendDirectory(dst)
	dst = binary.AppendUvarint(dst, uint64(len(o.Blocks)))
	columns := make([][]byte, len(o.Blocks))
	for i := range o.Blocks {
		columns[i] = o.Blocks[i].storedColumns()
		dst = appendRow(dst, &o.Metas[i], &o.Blocks[i], columns[i])
	}
	binary.BigEndian.PutUint32(dst[start+5:], uint32(len(dst)-start-frontSize))
	dst = binary.BigEndian.AppendUint32(dst, sumOf(dst[start:]))
	for _, stored := range columns {
		dst = append(dst, stored...)
	}
	for z := range Zones {
		from := len(dst)
		dst = o.appendZone(dst, z)
		if len(dst) > from {
			dst = binary.BigEndian.AppendUint32(dst, sumOf(dst[from:]))
		}
	}
	return append(o.fields.appendGroups(dst), o.ids...)
}

// appendZone appends one zone of the filters of the chunk and of its blocks.
func (o *ChunkIndex) appendZone(dst []byte, z int) []byte {
	if o.decoded {
		return append(dst, o.filter.strips[z]...)
	}
	dst = append(dst, o.filter.zone(z)...)
	for i := range o.Blocks {
		dst = append(dst, o.Blocks[i].filter.zone(z)...)
	}
	return dst
}

// size estimates the length that Append adds, slightly too high.
func (o *ChunkIndex) size() int {
	const front, row = 144 + 4*Zones, 72
	n := front + len(o.Ref.Tenant) + len(o.ids) + row*len(o.Blocks) + Zones*int(o.filter.size)
	for i := range o.Blocks {
		n += o.Blocks[i].Bytes()
	}
	if o.fields != nil {
		n += 4*FieldGroups + int(o.fields.sizes.total())
	}
	return n
}

// flags returns the flags of a block's row.
func (b *Block) flags() byte {
	flags := byte(b.coverage[JSON]<<1 | b.coverage[Logfmt]<<3)
	if b.Unique {
		flags |= flagUnique
	}
	return flags
}

func (b *Block) setFlags(flags byte) {
	b.Unique = flags&flagUnique != 0
	b.coverage = [Parsers]Coverage{JSON: Coverage(flags >> 1 & 3), Logfmt: Coverage(flags >> 3 & 3)}
}

func appendRow(dst []byte, p *BlockMeta, b *Block, columns []byte) []byte {
	dst = binary.AppendVarint(append(dst, b.flags()), b.MinTime)
	dst = binary.AppendUvarint(dst, uint64(b.MaxTime-b.MinTime))
	for _, n := range []int{b.Entries, int(b.LineBytes), int(b.MetaBytes), p.Offset, p.Length, p.Size} {
		dst = binary.AppendUvarint(dst, uint64(n))
	}
	dst = binary.BigEndian.AppendUint32(dst, p.Sum)
	dst = binary.AppendUvarint(dst, uint64(len(columns)))
	dst = binary.BigEndian.AppendUint32(dst, sumOf(columns))
	return b.filter.appendFields(dst)
}

// appendFields appends the fields of a filter in the directory.
func (f *filter) appendFields(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(f.size))
	if f.size > 0 {
		dst = binary.BigEndian.AppendUint64(dst, uint64(f.profile))
	}
	return dst
}

// Layout has the ends of the parts of a skip index.
type Layout struct {
	// Directory is the end of the directory, Columns that of the columns after it, Filters that of the filters.
	Directory, Columns, Filters int
	// groups are the sizes of the groups of fields, which follow the filters.
	groups groupSizes
}

// strip returns the size of each zone of the filters, with its checksum.
func (l *Layout) strip() int { return (l.Filters - l.Columns) / Zones }

// rowSum is the length and the checksum of a block's columns.
type rowSum struct {
	columns int
	sum     uint32
}

// Bytes are the encoded parts of a skip index.
type Bytes struct {
	// Head is the beginning, up to the end of the directory.
	Head, Columns []byte
	// Zones are the zones of the filters, each with its checksum.
	Zones [Zones][]byte
	// Fields are the groups of the fields, each with its checksum.
	Fields [FieldGroups][]byte
}

// place computes the ends of columns and filters. It returns false for invalid sizes.
func (l *Layout) place(o *ChunkIndex, sums []rowSum) bool {
	at, strip := uint64(l.Directory), uint64(o.filter.size)
	for i := range sums {
		at += uint64(sums[i].columns)
		strip += uint64(o.Blocks[i].filter.size)
	}
	if strip > 0 {
		strip += 4
	}
	l.Columns, l.Filters = int(at), int(at+Zones*strip)
	if o.fields != nil {
		l.groups = o.fields.sizes
	}
	return at+Zones*strip+l.groups.total() <= math.MaxInt32
}

// errShort is returned for bytes that end within a directory.
var errShort = fmt.Errorf("%w: it is truncated", ErrCorrupt)

// reader reads a directory.
type reader struct{ decbuf.Buf }

// size reads a number of at most the given size.
func (r *reader) size(most uint64) int { return int(r.Upto(most)) }

// head decodes the beginning of the directory. tenant is the expected tenant, which need not be copied.
func (r *reader) head(o *ChunkIndex, tenant string) {
	o.Ref.Tenant = tenant
	if found := r.Section(); string(found) != tenant {
		o.Ref.Tenant = string(found)
	}
	o.Ref.Fingerprint = r.Be64()
	o.Ref.From, o.Ref.Through = r.Varint(), r.Varint()
	o.Ref.Checksum = r.Be32()
	o.Size = r.size(math.MaxUint32)
	o.Version, o.Encoding = r.Byte(), r.Byte()
	o.SymbolsOffset, o.SymbolsLength = r.size(math.MaxUint32), r.size(math.MaxUint32)
	if o.SymbolsOffset+o.SymbolsLength > o.Size {
		r.Fail("the symbol table extends past the end of the chunk")
	}
}

// filter decodes the fields of a filter. attach sets its bits.
func (r *reader) filter(f *filter) {
	if f.size = uint32(r.size(math.MaxInt32)); f.size > 0 {
		f.profile = profile(r.Be64())
	}
}

// rows decodes the rows of the blocks. It reuses sums and the slices of o.
func (r *reader) rows(o *ChunkIndex, sums []rowSum) []rowSum {
	count := r.Count(rowSize)
	o.Metas, o.Blocks, sums = zeroed(o.Metas, count), zeroed(o.Blocks, count), zeroed(sums, count)
	for i := range sums {
		p, b := &o.Metas[i], &o.Blocks[i]
		flags := r.Byte()
		b.setFlags(flags)
		b.MinTime = r.Varint()
		span := r.Uvarint()
		b.MaxTime = b.MinTime + int64(span)
		b.Entries = r.size(maxEntries)
		b.LineBytes, b.MetaBytes = int64(r.size(math.MaxInt64)), int64(r.size(math.MaxInt64))
		p.Offset, p.Length, p.Size = r.size(math.MaxUint32), r.size(math.MaxUint32), r.size(math.MaxUint32)
		p.Sum = r.Be32()
		sums[i].columns = r.size(math.MaxInt32)
		sums[i].sum = r.Be32()
		r.filter(&b.filter)
		if flags > maxFlags || b.MaxTime < b.MinTime || p.Offset+p.Length > o.Size {
			r.Fail("bad row")
		}
	}
	return sums
}

func sumOf(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }
