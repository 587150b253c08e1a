package skipindex

import (
	"encoding/binary"
	"slices"

	"logstore/pkg/model"
)

// Cached is the record of a skip index in the cache of a process: the parts that were read, in a form that is queried
// without decoding. Only the process that writes records reads them, so they have no version and no checksum.
//
// A record may be in mapped memory. Whatever is decoded from it points into it, so the caller keeps that memory pinned.
type Cached struct{ b []byte }

// Offsets of the fields of a record, in little-endian order. They are followed by the tenant, the rows of the blocks,
// their columns, the zones that were read, each for all blocks, and the fields.
const (
	atSize        = 0  // u32 of the record
	atParts       = 4  // u32, with the flags
	atMade        = 8  // i64 in ms
	atFrom        = 16 // i64
	atThrough     = 24 // i64
	atFingerprint = 32 // u64
	atChecksum    = 40 // u32
	atChunk       = 44 // u32 size of the chunk object
	atSymbols     = 48 // u32 offset, u32 length
	atBlocks      = 56 // u32
	atTenant      = 60 // u16 length
	atPayload     = 62 // u8 version, u8 encoding
	atTotals      = 64 // i64 first, last, entries, bytes of lines, bytes of metadata; u32 blocks
	atZones       = 108
	atStrip       = 112
	atFilter      = 116 // u32 size of each zone of the chunk's filter, u64 its profile
	atGroups      = 128 // u64 the groups of fields among the parts
	atFields      = 136 // u32 offset of the fields, 0 if the chunk has none
	recordHead    = 144

	// flagNone marks a chunk without a skip index, flagCounted one with totals. Both are above the bits of the zones.
	flagNone    = 1 << 30
	flagCounted = 1 << 31

	// A row has: i64 first and last time, i64 bytes of lines and of metadata, then u32: entries, flags, offset, length,
	// size and checksum in the chunk, offset and length of the columns in the record, offset and size in each zone.
	// It ends with the u64 profile of the filter.
	recordRow = 80
	// RecordAlign divides the size of each record.
	RecordAlign = 8
)

var le = binary.LittleEndian

// AppendCached appends the record of a chunk with the given parts of its skip index. o is nil if the chunk has none.
// made is the current time in ms.
func AppendCached(dst []byte, ref *model.ChunkRef, o *ChunkIndex, parts Parts, made int64) []byte {
	start := len(dst)
	dst = append(slices.Grow(dst, o.recordSize(parts)), make([]byte, recordHead)...)
	dst = padded(append(dst, ref.Tenant...), start)
	flags := uint32(parts &^ Fields)
	parts |= o.EmptyGroups()
	if o == nil {
		flags |= flagNone
	} else {
		if totals, ok := StatsOf(o.Blocks); ok {
			flags |= flagCounted
			putTotals(dst[start+atTotals:], &totals)
		}
		dst = o.appendParts(dst, start, parts)
	}
	h := dst[start:]
	le.PutUint32(h[atSize:], uint32(len(h)))
	le.PutUint32(h[atParts:], flags)
	le.PutUint64(h[atGroups:], uint64(parts&Fields))
	le.PutUint64(h[atMade:], uint64(made))
	le.PutUint64(h[atFrom:], uint64(ref.From))
	le.PutUint64(h[atThrough:], uint64(ref.Through))
	le.PutUint64(h[atFingerprint:], ref.Fingerprint)
	le.PutUint32(h[atChecksum:], ref.Checksum)
	le.PutUint16(h[atTenant:], uint16(len(ref.Tenant)))
	return dst
}

// recordSize estimates the size of the record with some parts. o may be nil.
func (o *ChunkIndex) recordSize(parts Parts) int {
	const front = 2 * recordHead // with the tenant and the padding
	if o == nil {
		return front
	}
	n, strip := front+recordRow*len(o.Blocks), int(o.filter.size)
	for i := range o.Blocks {
		n, strip = n+len(o.Blocks[i].columns), strip+int(o.Blocks[i].filter.size)
	}
	if o.fields != nil {
		for _, part := range o.fields.parts {
			n += 9 + len(part)
		}
	}
	return n + strip*parts.Zones()
}

// padded pads the record that begins at start to a multiple of RecordAlign.
func padded(dst []byte, start int) []byte {
	for (len(dst)-start)%RecordAlign != 0 {
		dst = append(dst, 0)
	}
	return dst
}

func putTotals(b []byte, t *Stats) {
	for i, n := range []int64{t.First, t.Last, int64(t.Entries), t.LineBytes, t.MetaBytes} {
		le.PutUint64(b[8*i:], uint64(n))
	}
	le.PutUint32(b[40:], uint32(t.Blocks))
}

// appendParts appends rows, columns and zones, and sets their fields in the head.
func (o *ChunkIndex) appendParts(dst []byte, start int, parts Parts) []byte {
	h := dst[start:]
	le.PutUint32(h[atChunk:], uint32(o.Size))
	le.PutUint32(h[atSymbols:], uint32(o.SymbolsOffset))
	le.PutUint32(h[atSymbols+4:], uint32(o.SymbolsLength))
	le.PutUint32(h[atBlocks:], uint32(len(o.Blocks)))
	le.PutUint32(h[atFilter:], o.filter.size)
	le.PutUint64(h[atFilter+4:], uint64(o.filter.profile))
	h[atPayload], h[atPayload+1] = o.Version, o.Encoding
	rows := len(dst)
	dst = append(dst, make([]byte, recordRow*len(o.Blocks))...)
	strip := o.filter.size
	for i := range o.Blocks {
		b := &o.Blocks[i]
		row := dst[rows+i*recordRow:]
		if columns := b.columns; parts.Has(Columns) && len(columns) > 0 {
			le.PutUint32(row[56:], uint32(len(dst)-start))
			le.PutUint32(row[60:], uint32(len(columns)))
			dst = append(dst, columns...)
			row = dst[rows+i*recordRow:]
		}
		putRow(row, &o.Metas[i], b, strip)
		strip += b.filter.size
	}
	le.PutUint32(dst[start+atZones:], uint32(len(dst)-start))
	le.PutUint32(dst[start+atStrip:], strip)
	for z := range parts.EachZone {
		before := len(dst)
		dst = o.appendZone(dst, z)
		if len(dst)-before != int(strip) {
			panic("BUG: a zone of a skip index is not there")
		}
	}
	if o.fields != nil {
		le.PutUint32(dst[start+atFields:], uint32(len(dst)-start))
		dst = o.fields.appendCached(dst)
	}
	return padded(dst, start)
}

func putRow(row []byte, p *BlockMeta, b *Block, strip uint32) {
	for i, n := range []int64{b.MinTime, b.MaxTime, b.LineBytes, b.MetaBytes} {
		le.PutUint64(row[8*i:], uint64(n))
	}
	for i, n := range []uint32{uint32(b.Entries), uint32(b.flags()), uint32(p.Offset), uint32(p.Length), uint32(p.Size), p.Sum} {
		le.PutUint32(row[32+4*i:], n)
	}
	le.PutUint32(row[64:], strip)
	le.PutUint32(row[68:], b.filter.size)
	le.PutUint64(row[72:], uint64(b.filter.profile))
}

// OpenCached returns the record at the beginning of b, as written by AppendCached.
func OpenCached(b []byte) Cached {
	size := le.Uint32(b)
	return Cached{b[:size:size]}
}

// Bytes returns the record.
func (r Cached) Bytes() []byte { return r.b }

// Is reports whether r is the record of a chunk.
func (r Cached) Is(ref *model.ChunkRef) bool {
	return len(r.b) >= recordHead && le.Uint64(r.b[atFingerprint:]) == ref.Fingerprint && int64(le.Uint64(r.b[atFrom:])) == ref.From &&
		int64(le.Uint64(r.b[atThrough:])) == ref.Through && le.Uint32(r.b[atChecksum:]) == ref.Checksum && string(r.tenant()) == ref.Tenant
}

func (r Cached) tenant() []byte { return r.b[recordHead:][:le.Uint16(r.b[atTenant:])] }

// Parts returns the parts of the skip index that the record has. It returns all parts for a chunk without a skip index.
func (r Cached) Parts() Parts {
	return Parts(le.Uint32(r.b[atParts:]))&(Whole&^Fields) | Parts(le.Uint64(r.b[atGroups:]))
}

// None reports whether the chunk has no skip index, and when that was recorded, in ms.
func (r Cached) None() (made int64, none bool) {
	return int64(le.Uint64(r.b[atMade:])), le.Uint32(r.b[atParts:])&flagNone != 0
}

// Totals returns the result of StatsOf for the blocks.
func (r Cached) Totals() (t Stats, ok bool) {
	if le.Uint32(r.b[atParts:])&flagCounted == 0 {
		return t, false
	}
	b := r.b[atTotals:]
	number := func(i int) int64 { return int64(le.Uint64(b[8*i:])) }
	return Stats{
		First: number(0), Last: number(1), Entries: int(number(2)), LineBytes: number(3), MetaBytes: number(4), Blocks: int(le.Uint32(b[40:])),
	}, true
}

// rows returns the offset and the number of the blocks' rows.
func (r Cached) rows() (at, count int) {
	tenant := int(le.Uint16(r.b[atTenant:]))
	return recordHead + (tenant+RecordAlign-1)/RecordAlign*RecordAlign, int(le.Uint32(r.b[atBlocks:]))
}

func (r Cached) zones() partitions {
	return partitions{le.Uint32(r.b[atZones:]), le.Uint32(r.b[atStrip:])}
}

// strips sets the zones of the filters that the record has.
func (r Cached) strips(s *strips) {
	z := r.zones()
	parts, at, strip := Parts(le.Uint32(r.b[atParts:])), int(z.at), int(z.strip)
	if strip == 0 {
		return
	}
	for zone := range parts.EachZone {
		s[zone] = r.b[at : at+strip : at+strip]
		at += strip
	}
}

// filterOf returns the filter in a row, without its zones.
func filterOf(row []byte) filter {
	return filter{profile: profile(le.Uint64(row[72:])), at: le.Uint32(row[64:]), size: le.Uint32(row[68:])}
}

// filter returns the filter of the chunk, without its zones.
func (r Cached) filter() filter {
	return filter{profile: profile(le.Uint64(r.b[atFilter+4:])), ofChunk: true, size: le.Uint32(r.b[atFilter:])}
}

// block decodes a row into b, without its columns.
func (r Cached) block(b *Block, row []byte, s *strips) {
	number := func(i int) int64 { return int64(le.Uint64(row[8*i:])) }
	b.setFlags(row[36])
	b.MinTime, b.MaxTime, b.LineBytes, b.MetaBytes = number(0), number(1), number(2), number(3)
	b.Entries = int(le.Uint32(row[32:]))
	b.filter = filterOf(row)
	if b.filter.size > 0 {
		b.filter.strips = s
	}
}

// columns returns the columns of a row's block, nil if the record does not have them.
func (r Cached) columns(row []byte) []byte {
	from, size := le.Uint32(row[56:]), le.Uint32(row[60:])
	if size == 0 {
		return nil
	}
	return r.b[from : from+size : from+size]
}

// CanSkip reports whether no entry between first and last can match the predicates. count is the number of blocks that
// overlap this time range.
func (r Cached) CanSkip(predicates []Predicate, first, last int64) (count int, ok bool) {
	if le.Uint32(r.b[atParts:])&flagNone != 0 {
		return 0, false
	}
	stored := storedPartitions{r.b, le.Uint32(r.b[atParts:]), r.zones()}
	whole := r.filter()
	whole.stored = &stored
	possible := whole.mayContain(predicates, nil)
	if !possible {
		if t, ok := r.Totals(); ok && first <= t.First && t.Last <= last {
			return t.Blocks, true
		}
	}
	var metadata *Block
	if probesMetadata(predicates) {
		metadata = &Block{}
	}
	at, n := r.rows()
	for i := range n {
		row := r.b[at+i*recordRow:][:recordRow]
		begin, end := int64(le.Uint64(row)), int64(le.Uint64(row[8:]))
		if le.Uint32(row[32:]) == 0 || end < first || begin > last {
			continue
		}
		f := filterOf(row)
		f.stored = &stored
		if whole.size > 0 {
			f.chunk = &whole
		}
		if metadata != nil {
			metadata.MetaBytes = int64(le.Uint64(row[24:]))
			metadata.columns = r.columns(row)
		}
		if possible && f.mayContain(predicates, metadata) && (begin >= first || end <= last || r.touches(row, first, last)) {
			return 0, false
		}
		count++
	}
	return count, true
}

// touches calls Block.Touches for the block of a row.
func (r Cached) touches(row []byte, first, last int64) bool {
	var b Block
	r.block(&b, row, nil)
	b.columns = r.columns(row)
	return b.Touches(first, last)
}

// noStrips is shared by the skip indexes of records without zones, and never changes.
var noStrips strips

// Object returns the skip index with the parts in the record, nil if the chunk has none. It points into the record.
func (r Cached) Object() *ChunkIndex {
	if le.Uint32(r.b[atParts:])&flagNone != 0 {
		return nil
	}
	own := &struct {
		ChunkIndex
		meta  [1]BlockMeta
		block [1]Block
	}{}
	o, zones := &own.ChunkIndex, &noStrips
	o.Ref = model.ChunkRef{
		Tenant: string(r.tenant()), Fingerprint: le.Uint64(r.b[atFingerprint:]),
		From: int64(le.Uint64(r.b[atFrom:])), Through: int64(le.Uint64(r.b[atThrough:])), Checksum: le.Uint32(r.b[atChecksum:]),
	}
	o.Size, o.Version, o.Encoding = int(le.Uint32(r.b[atChunk:])), r.b[atPayload], r.b[atPayload+1]
	o.SymbolsOffset, o.SymbolsLength = int(le.Uint32(r.b[atSymbols:])), int(le.Uint32(r.b[atSymbols+4:]))
	if r.zones().strip > 0 && r.Parts().Zones() > 0 {
		zones = new(strips)
		r.strips(zones)
	}
	at, n := r.rows()
	o.Metas, o.Blocks = own.meta[:], own.block[:]
	if n != 1 {
		o.Metas, o.Blocks = make([]BlockMeta, n), make([]Block, n)
	}
	for i := range o.Blocks {
		row := r.b[at+i*recordRow:][:recordRow]
		b := &o.Blocks[i]
		r.block(b, row, zones)
		b.columns = r.columns(row)
		o.Metas[i] = BlockMeta{Offset: int(le.Uint32(row[40:])), Length: int(le.Uint32(row[44:])), Size: int(le.Uint32(row[48:])), Sum: le.Uint32(row[52:])}
	}
	o.filter = r.filter()
	o.filter.strips = zones
	o.shareFilter()
	if fields := r.fields(); fields != nil {
		o.shareFields(new(storedFields))
		o.fields.readCached(fields)
	}
	return o
}
