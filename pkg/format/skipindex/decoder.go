package skipindex

import (
	"encoding/binary"
	"fmt"
	"math"

	"logstore/internal/decbuf"
	"logstore/pkg/model"
)

// Decoder decodes skip indexes into memory that it reuses: decoded, the skip index of a small chunk takes several times
// its bytes. A result is valid until the next call. The zero value is ready for use.
type Decoder struct {
	index  ChunkIndex
	zones  strips
	fields storedFields
	sums   []rowSum
	layout Layout
}

// Open is Decoder.Open with a new Decoder.
func Open(data []byte, ref model.ChunkRef) (*ChunkIndex, Layout, error) {
	return new(Decoder).Open(data, ref)
}

// OpenParts is Decoder.OpenParts with a new Decoder.
func OpenParts(b *Bytes, parts Parts, ref model.ChunkRef) (*ChunkIndex, error) {
	return new(Decoder).OpenParts(b, parts, ref)
}

// Open decodes the skip index of a chunk. The result points into data, which must not change.
func (d *Decoder) Open(data []byte, ref model.ChunkRef) (*ChunkIndex, Layout, error) {
	l := &d.layout
	if err := d.openHead(data, ref); err != nil {
		return nil, *l, err
	}
	size := l.Filters + int(l.groups.total())
	if len(data) > size && isIDSet(data[size:]) {
		d.index.ids, data = data[size:], data[:size]
	}
	if len(data) != size {
		return nil, *l, fmt.Errorf("%w: the skip index has %d bytes instead of %d", ErrCorrupt, len(data), size)
	}

	b := Bytes{Columns: data[l.Directory:l.Columns], Fields: l.groups.split(data[l.Filters:])}
	for z, n := 0, l.strip(); z < Zones; z++ {
		b.Zones[z] = data[l.Columns+z*n:][:n]
	}
	o, err := d.attach(&b, Whole)
	return o, *l, err
}

// OpenParts decodes the skip index of a chunk from its head and the given parts, which must be complete. The result
// points into these parts, but not into the head; they must not change.
func (d *Decoder) OpenParts(b *Bytes, parts Parts, ref model.ChunkRef) (*ChunkIndex, error) {
	if err := d.openHead(b.Head, ref); err != nil {
		return nil, err
	}
	if len(b.Head) != d.layout.Directory {
		return nil, fmt.Errorf("%w: header of %d bytes instead of %d", ErrCorrupt, len(b.Head), d.layout.Directory)
	}
	return d.attach(b, parts)
}

// openHead decodes the front and the directory.
func (d *Decoder) openHead(data []byte, ref model.ChunkRef) error {
	directory, _, err := cutDirectory(data, magic, Version, Version)
	if err != nil {
		return err
	}
	d.layout = Layout{Directory: frontSize + len(directory) + 4}
	d.index = ChunkIndex{Metas: d.index.Metas, Blocks: d.index.Blocks}

	o := &d.index
	r := reader{decbuf.Buf{B: directory}}
	r.head(o, ref.Tenant)
	if !r.Failed() && o.Ref != ref {
		return fmt.Errorf("%w: %s/%x/%x:%x:%x",
			ErrForeign, o.Ref.Tenant, o.Ref.Fingerprint, o.Ref.From, o.Ref.Through, o.Ref.Checksum)
	}
	r.filter(&o.filter)
	if r.fields(&d.fields) {
		o.fields = &d.fields
	}
	d.sums = r.rows(o, d.sums)

	if !r.Whole() {
		return fmt.Errorf("%w: malformed table of contents", ErrCorrupt)
	}
	if !d.layout.place(o, d.sums) {
		return fmt.Errorf("%w: the sections of the skip index exceed %d bytes", ErrCorrupt, math.MaxInt32)
	}
	return nil
}

// cutDirectory returns the directory of a skip index or a bundle, having verified its checksum. The data must begin
// with the prefix and a version from oldest through newest.
func cutDirectory(data []byte, prefix string, oldest, newest byte) (directory []byte, version byte, err error) {
	if len(data) < frontSize {
		return nil, 0, errShort
	}
	version = data[len(prefix)]
	if string(data[:len(prefix)]) != prefix || version > newest || version < oldest {
		return nil, 0, fmt.Errorf("%w: unknown magic number or format version %q", ErrCorrupt, data[:5])
	}

	length := binary.BigEndian.Uint32(data[5:])
	if length > math.MaxInt32-frontSize-4 {
		return nil, 0, fmt.Errorf("%w: invalid size of the table of contents: %d bytes", ErrCorrupt, length)
	}
	end := frontSize + int(length)
	if len(data) < end+4 {
		return nil, 0, errShort
	}
	if sumOf(data[:end]) != binary.BigEndian.Uint32(data[end:]) {
		return nil, 0, fmt.Errorf("%w: checksum mismatch in the table of contents", ErrCorrupt)
	}
	return data[frontSize:end], version, nil
}

// attach sets the fields, the columns and the zones of filters, as far as they are among the parts.
func (d *Decoder) attach(b *Bytes, parts Parts) (*ChunkIndex, error) {
	o := &d.index
	if o.fields != nil {
		if err := o.fields.attach(b, parts); err != nil {
			return nil, err
		}
		o.shareFields(o.fields)
	}
	if parts.Has(Columns) {
		if err := d.attachColumns(b.Columns); err != nil {
			return nil, err
		}
	}
	if err := d.attachZones(b, parts); err != nil {
		return nil, err
	}
	return o, nil
}

func (d *Decoder) attachColumns(rest []byte) error {
	if want := d.layout.Columns - d.layout.Directory; len(rest) != want {
		return fmt.Errorf("%w: the column section has %d bytes, expected %d", ErrCorrupt, len(rest), want)
	}

	for i, row := range d.sums {
		if row.columns == 0 {
			continue
		}
		if sumOf(rest[:row.columns]) != row.sum {
			return fmt.Errorf("%w: checksum mismatch in the columns of block %d", ErrCorrupt, i)
		}
		d.index.Blocks[i].columns, rest = rest[:row.columns:row.columns], rest[row.columns:]
		d.index.Blocks[i].expandColumns()
	}
	return nil
}

func (d *Decoder) attachZones(b *Bytes, parts Parts) error {
	d.zones = strips{}
	size := d.layout.strip()
	for z := range parts.EachZone {
		zone := b.Zones[z]
		if len(zone) != size {
			return fmt.Errorf("%w: a filter section has %d bytes, expected %d", ErrCorrupt, len(zone), size)
		}
		if size == 0 {
			continue
		}
		end := size - 4
		if sumOf(zone[:end]) != binary.BigEndian.Uint32(zone[end:]) {
			return fmt.Errorf("%w: checksum mismatch in section %d of the Bloom filters", ErrCorrupt, z)
		}
		d.zones[z] = zone[:end:end]
	}

	o := &d.index
	o.decoded = true
	o.filter.strips, o.filter.ofChunk = &d.zones, true
	o.shareFilter()
	at := o.filter.size
	for i := range o.Blocks {
		if f := &o.Blocks[i].filter; f.size > 0 {
			f.strips, f.at = &d.zones, at
			at += f.size
		}
	}
	return nil
}

// zeroed returns n zero elements, in the memory of s if they fit.
func zeroed[T any](s []T, n int) []T { return append(s[:0], make([]T, n)...) }
