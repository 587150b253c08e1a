package skipindex

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"sort"
	"sync"

	"logstore/internal/decbuf"
	"logstore/pkg/model"
)

// BundleVersion is the version of the bundles that BundleWriter writes. OpenBundle also accepts bundleVersion3, which
// has no ID table, and bundleVersion2, which has no fields either. Their directories tell a delete request whether
// it must remove them, which it cannot do in a read-only bucket.
const (
	BundleVersion  = 4
	bundleVersion3 = 3
	bundleVersion2 = 2
)

const (
	bundleMagic = "LSSP"
	// bundleRowSize is the minimum size of a row: time, fingerprint, duration, checksum, three lengths.
	bundleRowSize = 1 + 8 + 1 + 4 + 3
)

// ByteRange is a range of bytes in an object, from From up to but not including To.
type ByteRange struct{ From, To int }

// Len returns the number of bytes.
func (e ByteRange) Len() int { return e.To - e.From }

// Location has the positions of the parts of a skip index in a bundle.
type Location struct {
	// Head is the beginning of the skip index, including its directory.
	Head, Columns ByteRange
	// first is the first zone of its filters, and step the distance between two zones.
	first ByteRange
	step  int
	// groups has the end of each of its groups of fields, and before the beginning. Both are nil in a bundle without
	// fields.
	groups, before *groupSizes
}

// Group returns the position of a group of the fields, with its checksum.
func (p *Location) Group(g int) ByteRange {
	if p.groups == nil {
		return ByteRange{}
	}
	return ByteRange{int(p.before[g]), int(p.groups[g])}
}

// BundleLayout has the positions in a bundle that a query knows without reading its directory.
type BundleLayout struct {
	// Fields is the end of the fields, with which the bundle begins. The columns follow.
	Fields int
	// Middle has the directory and the heads of the skip indexes. The filters follow.
	Middle ByteRange
	// IDs describes the ID table, which follows the filters.
	IDs IDLayout
}

// Zone returns the position of a zone of the filters, with its checksum.
func (p *Location) Zone(z int) ByteRange {
	return ByteRange{p.first.From + z*p.step, p.first.To + z*p.step}
}

// ZonesOf returns the position of a zone of the filters of all skip indexes in a bundle whose filters end at size.
func ZonesOf(middle ByteRange, size, z int) ByteRange {
	step := (size - middle.To) / Zones
	return ByteRange{middle.To + z*step, middle.To + (z+1)*step}
}

// BundleWriter collects skip indexes of one tenant and encodes them as a bundle.
type BundleWriter struct {
	// Tenant is the owner of all chunks.
	Tenant  string
	refs    []model.ChunkRef
	objects [][]byte
	layouts []Layout
	ids     []idRow
	// idSets has the encoded ID sets, which objects lacks.
	idSets  [][]byte
	size    int
	decoder Decoder
}

// Add appends the encoded skip index of a chunk, and retains it. Chunks must be added in the order of CompareBundled,
// without duplicates. Invalid bytes are stored unchanged.
func (w *BundleWriter) Add(ref model.ChunkRef, object []byte) {
	if n := len(w.refs); ref.Tenant != w.Tenant || n > 0 && CompareBundled(w.refs[n-1], ref) >= 0 {
		panic("BUG: skip indexes of a bundle are out of order")
	}
	var ids idRow
	var idSet []byte
	o, l, err := w.decoder.Open(object, ref)
	if err != nil {
		l = Layout{Directory: len(object), Columns: len(object), Filters: len(object)}
	} else {
		ids.blocks, idSet = int32(len(o.Blocks)), o.ids
	}
	w.refs, w.objects, w.size = append(w.refs, ref), append(w.objects, object[:len(object)-len(idSet)]), w.size+len(object)
	w.layouts, w.ids, w.idSets = append(w.layouts, l), append(w.ids, ids), append(w.idSets, idSet)
}

// Len returns the number of skip indexes.
func (w *BundleWriter) Len() int { return len(w.refs) }

// Size returns the total size of the skip indexes, without the directory.
func (w *BundleWriter) Size() int { return w.size }

// First returns the start of the first chunk in ms. There must be one.
func (w *BundleWriter) First() int64 { return w.refs[0].From }

// Last returns the start of the last chunk in ms.
func (w *BundleWriter) Last() int64 { return w.refs[len(w.refs)-1].From }

// Bytes returns the bundle and its layout. The groups of fields come first, the last group before the others, so that
// the catalogues are next to the columns. The filters follow the middle zone by zone, and the ID table comes last.
func (w *BundleWriter) Bytes() (data []byte, layout BundleLayout) {
	const row = 40 + 2*FieldGroups
	var pages [][]byte
	pages, layout.IDs = w.idTable()
	dst := make([]byte, 0, w.size+len(w.Tenant)+row*(len(w.refs)+1)+layout.IDs.Size()/8)
	ends := make([]int, len(w.objects))
	for i, o := range w.objects {
		ends[i] = len(o)
	}
	for g := FieldGroups - 1; g >= 0; g-- {
		for i, o := range w.objects {
			from := ends[i] - int(w.layouts[i].groups[g])
			dst, ends[i] = append(dst, o[from:ends[i]]...), from
		}
	}
	layout.Fields = len(dst)
	for i, o := range w.objects {
		dst = append(dst, o[w.layouts[i].Directory:w.layouts[i].Columns]...)
	}
	layout.Middle.From = len(dst)
	dst = w.appendDirectory(dst, layout.IDs)
	if len(pages) > 0 {
		layout.IDs.Directory = len(dst) - layout.Middle.From
	}
	for i, o := range w.objects {
		dst = append(dst, o[:w.layouts[i].Directory]...)
	}
	layout.Middle.To = len(dst)
	for z := range Zones {
		for i, o := range w.objects {
			n := w.layouts[i].strip()
			dst = append(dst, o[w.layouts[i].Columns+z*n:][:n]...)
		}
	}
	return layout.IDs.appendPages(dst, pages), layout
}

// idTable completes the rows of the ID sets, and returns the pages of their table. Without a set there is no table.
func (w *BundleWriter) idTable() ([][]byte, IDLayout) {
	hashes := make([][]uint32, len(w.ids))
	for i, encoded := range w.idSets {
		if set := decodeIDSet(encoded); set != nil {
			row := &w.ids[i]
			row.present, row.idFacts, row.count = true, set.idFacts, int32(len(set.hashes))
			hashes[i] = set.hashes
		}
	}
	if !slices.ContainsFunc(w.ids, func(row idRow) bool { return row.present }) {
		return nil, IDLayout{}
	}
	return encodeIDTable(hashes)
}

func (w *BundleWriter) appendDirectory(dst []byte, ids IDLayout) []byte {
	begin := len(dst)
	dst = append(append(dst, bundleMagic...), BundleVersion, 0, 0, 0, 0)
	dst = appendSection(dst, []byte(w.Tenant))
	dst = binary.AppendUvarint(append(dst, byte(ids.PageBits)), uint64(ids.PageSize))
	dst = binary.AppendUvarint(dst, uint64(len(w.refs)))
	before := int64(0)
	for i, ref := range w.refs {
		dst = binary.AppendVarint(dst, ref.From-before)
		before = ref.From
		dst = binary.BigEndian.AppendUint64(dst, ref.Fingerprint)
		dst = binary.AppendVarint(dst, ref.Through-ref.From)
		dst = binary.BigEndian.AppendUint32(dst, ref.Checksum)
		l := &w.layouts[i]
		for _, n := range []int{l.Directory, l.Columns - l.Directory, l.strip()} {
			dst = binary.AppendUvarint(dst, uint64(n))
		}
		dst = w.ids[i].appendTo(l.groups.appendTo(dst))
	}
	binary.BigEndian.PutUint32(dst[begin+len(bundleMagic)+1:], uint32(len(dst)-begin-frontSize))
	return binary.BigEndian.AppendUint32(dst, sumOf(dst[begin:]))
}

// CompareBundled compares chunks in the order of a bundle: by their start, so that a query of a part of the day reads
// one range.
func CompareBundled(a, b model.ChunkRef) int {
	if a.From != b.From {
		return cmp.Compare(a.From, b.From)
	}
	return cmp.Or(cmp.Compare(a.Fingerprint, b.Fingerprint), cmp.Compare(a.Through, b.Through), cmp.Compare(a.Checksum, b.Checksum))
}

// Bundle is the directory of a bundle. It is safe for concurrent use, and does not point into the bytes from which it was decoded.
type Bundle struct {
	tenant string
	rows   []bundleRow
	// fields, columns, directory and heads are the ends of these parts of all skip indexes, zone the end of the first
	// zone of all filters.
	fields, columns, directory, heads, zone uint32
	// groups has the beginnings of the groups of fields, and then their ends for each row. It is nil without fields.
	groups   []groupSizes
	idLayout IDLayout

	// idSets has the encoded ID set of each row, once Object has decoded the table. It is nil if that is damaged.
	decodeIDs sync.Once
	idSets    [][]byte
}

type bundleRow struct {
	from, through int64
	fingerprint   uint64
	checksum      uint32
	// head, columns and zone are the ends of these parts of the skip index in the bundle. zone is the first zone of its
	// filters.
	head, columns, zone uint32
	ids                 idRow
}

// OpenBundle decodes the directory of a tenant's bundle. middle are the bundle's bytes from its directory on.
func OpenBundle(middle []byte, tenant string) (*Bundle, error) {
	directory, version, err := cutDirectory(middle, bundleMagic, bundleVersion2, BundleVersion)
	if err != nil {
		return nil, err
	}
	owner, rest, ok := decbuf.CutSection(directory)
	if ok && string(owner) != tenant {
		return nil, fmt.Errorf("%w: the skip index bundle belongs to another tenant, %q", ErrForeign, owner)
	}
	p := &Bundle{tenant: tenant}
	if !ok || !p.readRows(rest, version) || !p.place(uint64(frontSize+len(directory)+4)) {
		return nil, fmt.Errorf("%w: invalid table of contents in a skip index bundle", ErrCorrupt)
	}
	return p, nil
}

// readRows decodes the rows. It stores the lengths of the parts, which place converts to ends.
func (p *Bundle) readRows(b []byte, version byte) bool {
	r := reader{decbuf.Buf{B: b}}
	if version > bundleVersion3 {
		p.idLayout = IDLayout{PageBits: int(r.Byte()), PageSize: r.size(math.MaxInt32)}
	}
	p.rows = make([]bundleRow, r.Count(bundleRowSize))
	from, hasIDSets := int64(0), false
	for i := range p.rows {
		from += r.Varint()
		row := bundleRow{from: from, fingerprint: r.Be64()}
		row.through = from + r.Varint()
		row.checksum = r.Be32()
		row.head, row.columns, row.zone = uint32(r.size(math.MaxInt32)), uint32(r.size(math.MaxInt32)), uint32(r.size(math.MaxInt32))
		p.rows[i] = row
		if sizes := new(groupSizes); version != bundleVersion2 && r.groupSizes(sizes) != 0 {
			p.setGroups(i, sizes)
		}
		if version > bundleVersion3 {
			p.rows[i].ids = r.idRow()
			hasIDSets = hasIDSets || p.rows[i].ids.present
		}
		if i > 0 && CompareBundled(p.ref(i-1), p.ref(i)) >= 0 {
			return false
		}
	}
	return r.Whole() && p.idLayout.Valid() && hasIDSets == (p.idLayout.PageSize > 0)
}

// setGroups stores the sizes of a row's groups of fields.
func (p *Bundle) setGroups(row int, sizes *groupSizes) {
	if p.groups == nil {
		p.groups = make([]groupSizes, len(p.rows)+1)
	}
	p.groups[row+1] = *sizes
}

// place converts the lengths of parts to ends. directory is the size of the directory.
func (p *Bundle) place(directory uint64) bool {
	at := uint64(0)
	for g := FieldGroups - 1; g >= 0; g-- {
		for i := range p.groups {
			at = min(at+uint64(p.groups[i][g]), math.MaxUint32)
			p.groups[i][g] = uint32(at)
		}
	}
	p.fields = uint32(at)
	lay := func(part func(*bundleRow) *uint32) uint32 {
		for i := range p.rows {
			n := part(&p.rows[i])
			at = min(at+uint64(*n), math.MaxUint32)
			*n = uint32(at)
		}
		return uint32(at)
	}
	p.columns = lay(func(r *bundleRow) *uint32 { return &r.columns })
	at = min(at+directory, math.MaxUint32)
	p.directory = uint32(at)
	if p.idLayout.PageSize > 0 {
		p.idLayout.Directory = int(directory)
	}
	p.heads = lay(func(r *bundleRow) *uint32 { return &r.head })
	p.zone = lay(func(r *bundleRow) *uint32 { return &r.zone })
	return uint64(p.heads)+Zones*uint64(p.zone-p.heads)+uint64(p.idLayout.Size()) <= math.MaxInt32
}

func (p *Bundle) ref(i int) model.ChunkRef {
	r := &p.rows[i]
	return model.ChunkRef{Tenant: p.tenant, Fingerprint: r.fingerprint, From: r.from, Through: r.through, Checksum: r.checksum}
}

// Len returns the number of skip indexes.
func (p *Bundle) Len() int { return len(p.rows) }

// Size returns the size of the whole bundle.
func (p *Bundle) Size() int { return int(p.heads) + p.FilterBytes() + p.idLayout.Size() }

// FilterBytes returns the size of all filters.
func (p *Bundle) FilterBytes() int { return Zones * p.step() }

// step returns the size of a zone of all filters.
func (p *Bundle) step() int { return int(p.zone - p.heads) }

// Layout returns the layout of the bundle.
func (p *Bundle) Layout() BundleLayout {
	return BundleLayout{Fields: int(p.fields), Middle: ByteRange{int(p.columns), int(p.heads)}, IDs: p.idLayout}
}

// Refs returns the chunks whose skip indexes are in the bundle, in the order of CompareBundled.
func (p *Bundle) Refs() []model.ChunkRef {
	out := make([]model.ChunkRef, len(p.rows))
	for i := range out {
		out[i] = p.ref(i)
	}
	return out
}

// rowOf returns the number of a chunk's row.
func (p *Bundle) rowOf(ref model.ChunkRef) (row int, ok bool) {
	i := sort.Search(len(p.rows), func(i int) bool {
		from := p.rows[i].from
		return from > ref.From || from == ref.From && CompareBundled(p.ref(i), ref) >= 0
	})
	return i, i < len(p.rows) && p.ref(i) == ref
}

// Find returns the positions of a chunk's skip index in the bundle.
func (p *Bundle) Find(ref model.ChunkRef) (at Location, ok bool) {
	i, ok := p.rowOf(ref)
	if !ok {
		return at, false
	}
	before := bundleRow{head: p.directory, columns: p.fields, zone: p.heads}
	if i > 0 {
		before = p.rows[i-1]
	}
	row := &p.rows[i]
	extent := func(from, to uint32) ByteRange { return ByteRange{int(from), int(to)} }
	at = Location{Head: extent(before.head, row.head), Columns: extent(before.columns, row.columns)}
	at.first, at.step = extent(before.zone, row.zone), p.step()
	if p.groups != nil {
		at.before, at.groups = &p.groups[i], &p.groups[i+1]
	}
	return at, true
}

// Object returns a copy of the whole skip index of a chunk, nil if the bundle does not have it or if the ID table is
// damaged. bundle is the whole bundle. It returns the bytes that were passed to Add, valid or not.
func (p *Bundle) Object(bundle []byte, ref model.ChunkRef) []byte {
	at, ok := p.Find(ref)
	if !ok || len(bundle) < p.Size() {
		return nil
	}
	p.decodeIDs.Do(func() { p.idSets = p.decodeIDTable(bundle[p.Size()-p.idLayout.Size() : p.Size()]) })
	if p.idSets == nil {
		return nil
	}
	row, _ := p.rowOf(ref)

	size := at.Head.Len() + at.Columns.Len() + Zones*at.first.Len() + len(p.idSets[row])
	for g := range FieldGroups {
		size += at.Group(g).Len()
	}
	out := make([]byte, 0, size)
	out = append(append(out, bundle[at.Head.From:at.Head.To]...), bundle[at.Columns.From:at.Columns.To]...)
	for z := range Zones {
		e := at.Zone(z)
		out = append(out, bundle[e.From:e.To]...)
	}
	for g := range FieldGroups {
		e := at.Group(g)
		out = append(out, bundle[e.From:e.To]...)
	}
	return append(out, p.idSets[row]...)
}
