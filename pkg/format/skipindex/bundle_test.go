package skipindex

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

// testPack returns a bundle with the skip indexes of three chunks, two of which begin at the same time.
func testPack() (*BundleWriter, []model.ChunkRef) {
	w := &BundleWriter{Tenant: "acme"}
	var refs []model.ChunkRef
	for i := range 3 {
		o := testObject()
		o.Ref.From += int64(i/2) * 60_000
		o.Ref.Through += int64(i) * 60_000
		o.Ref.Fingerprint += uint64(i)
		refs = append(refs, o.Ref)
		w.Add(o.Ref, o.Append(nil))
	}
	return w, refs
}

func TestPack(t *testing.T) {
	w, refs := testPack()
	data, layout := w.Bytes()
	middle := layout.Middle
	require.Equal(t, 3, w.Len())
	require.Equal(t, refs[0].From, w.First())
	require.Equal(t, refs[2].From, w.Last())
	p, err := OpenBundle(data[middle.From:middle.To:middle.To], "acme")
	require.NoError(t, err)
	require.Equal(t, 3, p.Len())
	require.Equal(t, refs, p.Refs())
	require.Equal(t, len(data), p.Size())
	require.Equal(t, layout, p.Layout())
	for i, ref := range refs {
		require.Equal(t, w.objects[i], p.Object(data, ref), "as it lies alone")
		require.Nil(t, p.Object(data[:len(data)-1], ref))
		other := ref
		other.Checksum++
		_, ok := p.Find(other)
		require.False(t, ok)
		require.Nil(t, p.Object(data, other))
		other = ref
		other.Tenant = "other"
		_, ok = p.Find(other)
		require.False(t, ok)
	}
	directory := int(p.directory) - middle.From
	for n := range directory {
		_, err := OpenBundle(data[middle.From:][:n:n], "acme")
		require.ErrorIs(t, err, ErrCorrupt)
	}
	for i := range directory {
		bad := slices.Clone(data[middle.From:])
		bad[i] ^= 0x10
		_, err := OpenBundle(bad, "acme")
		require.Error(t, err, "byte %d", i)
	}
	_, err = OpenBundle(data[middle.From:], "other")
	require.ErrorIs(t, err, ErrForeign)
	require.Panics(t, func() { w.Add(refs[1], nil) }, "out of order")
	require.Panics(t, func() { w.Add(model.ChunkRef{Tenant: "other", From: 1 << 50}, nil) })
	empty, layout := (&BundleWriter{Tenant: "acme"}).Bytes()
	require.Equal(t, ByteRange{0, len(empty)}, layout.Middle)
	p, err = OpenBundle(empty, "acme")
	require.NoError(t, err)
	require.Zero(t, p.Len())
	require.Equal(t, len(empty), p.Size())
}

// cutParts returns the parts of a skip index in a bundle.
func cutParts(bundle []byte, at Location) *Bytes {
	cut := func(e ByteRange) []byte { return slices.Clone(bundle[e.From:e.To]) }
	b := &Bytes{Head: cut(at.Head), Columns: cut(at.Columns)}
	for z := range b.Zones {
		b.Zones[z] = cut(at.Zone(z))
	}
	for g := range b.Fields {
		b.Fields[g] = cut(at.Group(g))
	}
	return b
}

// someParts are combinations of parts that readers may need.
var someParts = []Parts{0, Columns, Filters, Whole, Zone(0), Zone(3) | Zone(15), Columns | Zone(7)}

// TestPackParts checks that the columns of all skip indexes come before the middle and their filters after it, zone by zone,
// and that a skip index can be opened from any parts.
func TestPackParts(t *testing.T) {
	w, refs := testPack()
	data, layout := w.Bytes()
	middle := layout.Middle
	p, err := OpenBundle(data[middle.From:], "acme")
	require.NoError(t, err)
	last := Location{Head: ByteRange{0, int(p.directory)}, first: ByteRange{0, middle.To}}
	for i, ref := range refs {
		at, ok := p.Find(ref)
		require.True(t, ok)
		require.Equal(t, []int{last.Columns.To, last.Head.To, last.first.To}, []int{at.Columns.From, at.Head.From, at.first.From})
		for z := range Zones {
			all := ZonesOf(middle, len(data), z)
			require.True(t, all.From <= at.Zone(z).From && at.Zone(z).To <= all.To)
		}
		last = at
		whole, _, err := Open(w.objects[i], ref)
		require.NoError(t, err)
		for _, parts := range someParts {
			b := cutParts(data, at)
			o, err := OpenParts(b, parts, ref)
			require.NoError(t, err)
			require.Equal(t, parts.Has(Columns), o.Blocks[0].HasTimes())
			for z := range Zones {
				require.Equal(t, parts.Has(Zone(z)), o.Blocks[0].filter.zone(z) != nil)
			}
			rest, err := OpenParts(b, Whole&^parts, ref)
			require.NoError(t, err)
			require.True(t, rest.Join(OpenCached(AppendCached(nil, &ref, o, parts, 0))))
			require.Equal(t, whole.Append(nil), rest.Append(nil))
			require.Equal(t, parts.Has(Columns), o.Blocks[0].HasTimes(), "it is not changed")
			checkDamage(t, b, parts, ref)
		}
	}
	require.Equal(t, []int{middle.From, middle.To, len(data)}, []int{last.Columns.To, last.Head.To, last.Zone(Zones - 1).To})
}

// checkDamage requires that damaged bytes are detected if they belong to the parts.
func checkDamage(t *testing.T, b *Bytes, parts Parts, ref model.ChunkRef) {
	t.Helper()
	places := map[*[]byte]bool{&b.Head: true, &b.Columns: parts.Has(Columns)}
	for z := range Zones {
		places[&b.Zones[z]] = parts.Has(Zone(z))
	}
	for place, noticed := range places {
		sound := *place
		for k := range sound {
			*place = slices.Concat(sound[:k], []byte{sound[k] ^ 0x10}, sound[k+1:])
			_, err := OpenParts(b, parts, ref)
			require.Equal(t, noticed, err != nil, "byte %d", k)
		}
		for _, other := range [][]byte{sound[:len(sound)-1], append(slices.Clone(sound), 0), nil} {
			*place = other
			_, err := OpenParts(b, parts, ref)
			require.Equal(t, noticed, err != nil)
		}
		*place = sound
	}
}

// TestPackOfUnsound checks that objects that are no skip indexes stay unchanged in a bundle.
func TestPackOfUnsound(t *testing.T) {
	w := &BundleWriter{Tenant: "acme"}
	o := testObject()
	sound := o.Append(nil)
	objects := [][]byte{nil, []byte("no sidecar"), sound[:len(sound)-1], append(slices.Clone(sound), 7), sound[:20]}
	for i, data := range objects {
		o.Ref.Fingerprint = uint64(i)
		w.Add(o.Ref, data)
	}
	data, layout := w.Bytes()
	middle := layout.Middle
	p, err := OpenBundle(data[middle.From:], "acme")
	require.NoError(t, err)
	for i, ref := range p.Refs() {
		require.True(t, slices.Equal(objects[i], p.Object(data, ref)))
		at, _ := p.Find(ref)
		_, err := OpenParts(&Bytes{Head: data[at.Head.From:at.Head.To]}, Columns, ref)
		require.Error(t, err)
	}
}

// TestJoin checks that parts of different skip indexes cannot be merged.
func TestJoin(t *testing.T) {
	for i, change := range []func(o *ChunkIndex){
		func(o *ChunkIndex) { o.Ref.Checksum++ }, func(o *ChunkIndex) { o.Size++ }, func(o *ChunkIndex) { o.Metas[1].Offset++ },
		func(o *ChunkIndex) { o.Blocks[1].Entries++ }, func(o *ChunkIndex) { o.Blocks[0].MaxTime++ }, func(o *ChunkIndex) { o.Blocks, o.Metas = o.Blocks[:1], o.Metas[:1] },
	} {
		other := testObject()
		o := directoryOf(t, other)
		require.True(t, o.Join(recordOf(other)))
		require.Equal(t, other.Append(nil), o.Append(nil))
		change(other)
		require.False(t, o.Join(recordOf(other)), "change %d", i)
	}
}

// TestGoldenPack compares the format of bundles with golden bytes.
func TestGoldenPack(t *testing.T) {
	w, _ := testPack()
	data, _ := w.Bytes()
	golden(t, "testdata/pack.hex", data)
}

func FuzzOpenPack(f *testing.F) {
	w, refs := testPack()
	data, layout := w.Bytes()
	middle := layout.Middle
	f.Add(data[middle.From:])
	f.Add(data[middle.From:middle.To])
	withIDs := newIDBundle(f, [][]string{linesOfFixtures, {"none"}}, nil)
	f.Add(withIDs.data[withIDs.Layout().Middle.From:])
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := OpenBundle(resummed(data), "acme")
		if err != nil {
			return
		}
		columns, heads, zone := p.Layout().Fields, int(p.directory), p.Layout().Middle.To
		for _, ref := range p.Refs() {
			at, ok := p.Find(ref)
			require.True(t, ok)
			require.Equal(t, []int{columns, heads, zone}, []int{at.Columns.From, at.Head.From, at.first.From})
			for _, e := range []ByteRange{at.Columns, at.Head, at.first} {
				require.GreaterOrEqual(t, e.To, e.From)
			}
			columns, heads, zone = at.Columns.To, at.Head.To, at.first.To
		}
		require.Equal(t, ByteRange{columns, heads}, p.Layout().Middle)
		require.Equal(t, heads+Zones*(zone-heads)+p.Layout().IDs.Size(), p.Size())
		requireWithin(t, p.Layout(), p.Size())
		_, _ = p.Find(refs[0])
	})
}

// requireWithin checks that a bundle of a size has all the ranges that a query reads by its layout.
func requireWithin(t *testing.T, l BundleLayout, size int) {
	t.Helper()
	require.True(t, l.IDs.Valid(), "%+v", l.IDs)
	require.LessOrEqual(t, l.IDs.Directory, l.Middle.Len())
	first, last := l.IDs.Page(size, 0), l.IDs.Page(size, 1<<idHashBits-1)
	require.IsNonDecreasing(t, []int{0, l.Fields, l.Middle.From, l.Middle.To, first.From, last.From, last.To, size})
}

// FuzzOpenParts checks that damaged parts of skip indexes cause no panic.
func FuzzOpenParts(f *testing.F) {
	o := testObject()
	data := o.Append(nil)
	_, l, err := Open(data, o.Ref)
	require.NoError(f, err)
	f.Add(data[:l.Directory], data[l.Directory:l.Columns], data[l.Columns:][:l.strip()], uint32(Columns|Filters))
	f.Add(data[:l.Directory], []byte{}, data[l.Columns:][:l.strip()], uint32(Zone(0)))
	f.Fuzz(func(t *testing.T, head, columns, zone []byte, parts uint32) {
		b := &Bytes{Head: resummed(head), Columns: columns}
		for z := range b.Zones {
			b.Zones[z] = zone
		}
		got, err := OpenParts(b, Parts(parts)&Whole, o.Ref)
		if err != nil {
			return
		}
		for i := range got.Blocks {
			use(&got.Blocks[i])
		}
		_ = got.Join(recordOf(o))
	})
}
