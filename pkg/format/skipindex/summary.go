package skipindex

import (
	"math"
	"math/bits"
)

// Summary has the fields of a record that most queries need, in few bytes: queries over very many chunks are bound by
// memory latency.
type Summary struct {
	// first and last are the bounds in the totals. If there is no skip index, first is the time of the record.
	first, last                   int64
	entries, lineBytes, metaBytes uint32
	// parts also has the flags of the record, flagSingle, and the number of blocks in the totals.
	parts    uint32
	checksum uint32
	// zonesAt, zoneSize and profile describe the filter of a single block.
	zonesAt, zoneSize uint16
	profile           profile
}

const (
	// flagSingle marks the summary of a chunk with totals and one block.
	flagSingle = 1 << 29
	// The number of blocks is between the bits of Parts and the flags.
	shiftBlocks = Zones + 1
	maxBlocks   = flagSingle>>shiftBlocks - 1
)

// single returns the filter of a single block, without its zones.
func (d *Summary) single() filter { return filter{profile: d.profile, size: uint32(d.zoneSize)} }

// zones returns the zones of a single block's filter in its record.
func (d *Summary) zones(record []byte) storedPartitions {
	return storedPartitions{record, d.parts, partitions{uint32(d.zonesAt), uint32(d.zoneSize)}}
}

// partitions are the offset of the concatenated zones in a record, and the size of each.
type partitions struct{ at, strip uint32 }

// Summary returns the summary of the record.
func (r Cached) Summary() Summary {
	d := Summary{parts: le.Uint32(r.b[atParts:]), checksum: le.Uint32(r.b[atChecksum:])}
	if d.parts&flagNone != 0 {
		d.first = int64(le.Uint64(r.b[atMade:]))
		return d
	}
	t, ok := r.Totals()
	if !ok || max(int64(t.Entries), t.LineBytes, t.MetaBytes) > math.MaxUint32 || t.Blocks > maxBlocks {
		d.parts &^= flagCounted
		return d
	}
	d.first, d.last = t.First, t.Last
	d.parts |= uint32(t.Blocks) << shiftBlocks
	d.entries, d.lineBytes, d.metaBytes = uint32(t.Entries), uint32(t.LineBytes), uint32(t.MetaBytes)
	z := r.zones()
	if at, n := r.rows(); n == 1 && r.filter().size == 0 && max(z.at, z.strip) <= math.MaxUint16 {
		d.parts |= flagSingle
		d.zonesAt, d.zoneSize, d.profile = uint16(z.at), uint16(z.strip), filterOf(r.b[at:]).profile
	}
	return d
}

// Of reports whether d may be the summary of a chunk with this checksum.
func (d *Summary) Of(checksum uint32) bool { return d.checksum == checksum }

// None returns the same as Cached.None.
func (d *Summary) None() (made int64, none bool) { return d.first, d.parts&flagNone != 0 }

// Totals returns the same as Cached.Totals, but none for a chunk with numbers that are too large for a Summary.
func (d *Summary) Totals() (t Stats, ok bool) {
	if d.parts&flagCounted == 0 {
		return t, false
	}
	return Stats{
		First: d.first, Last: d.last, Entries: int(d.entries), LineBytes: int64(d.lineBytes), MetaBytes: int64(d.metaBytes),
		Blocks: int(d.parts >> shiftBlocks & maxBlocks),
	}, true
}

// CanSkip returns the same as Cached.CanSkip for the record of d, which is at the beginning of record. For a chunk
// with a single block, it reads hardly more than the bits of the filter.
func (d *Summary) CanSkip(record []byte, predicates []Predicate, first, last int64) (count int, ok bool) {
	if d.parts&flagSingle != 0 {
		if d.last < first || d.first > last {
			return 0, true
		}
		f, zones := d.single(), d.zones(record)
		f.stored = &zones
		if !f.mayContain(predicates, nil) {
			return 1, true
		}
		if (d.first >= first || d.last <= last) && !probesMetadata(predicates) {
			return 0, false
		}
	}
	return OpenCached(record).CanSkip(predicates, first, last)
}

// storedPartitions are the zones of filters in a record.
type storedPartitions struct {
	b     []byte
	parts uint32
	partitions
}

// zone returns a block's part of a zone, nil if the record does not have it.
func (s *storedPartitions) zone(z int, from, size uint32) []byte {
	zone := uint32(Zone(z))
	if s.parts&zone == 0 {
		return nil
	}
	before := uint32(bits.OnesCount32(s.parts & uint32(Filters) & (zone - 1)))
	at := s.at + before*s.strip + from
	return s.b[at : at+size]
}
