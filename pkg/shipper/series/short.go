package series

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"iter"
	"maps"
	"math"
	"slices"
	"sort"
	"unsafe"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/decbuf"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
)

const (
	// shortMagic begins a short form. Its last byte is the version.
	shortMagic = "LSIX\x01"
	// An entry has the hash in a stream's ID, and the end of the stream's chunks.
	hashSize  = 32
	entrySize = hashSize + 4
	// maxSection bounds the chunks of a tenant, and its labels before compression.
	maxSection = 1 << 30
)

var idEncoding = base64.RawStdEncoding.Strict()

// Short is the short form of a bbolt file: the streams and chunks of each tenant, without the rows that repeat a
// stream's ID for each label. The FORMAT.md of package shipper has the layout. Chunks are not compressed, so that a
// narrow lookup can seek them, as it does in the bbolt file. A bad offset or a file that was cut causes a panic, which
// boltindex.Guard turns into an error.
type Short struct {
	// Key is the key that the short form was made for.
	Key      string
	data     []byte
	checksum uint32
	tenants  map[string]shortTenant
}

type shortTenant struct{ entries, chunks, labels []byte }

// Shorten returns the short form of a file, which must have no other tenants than the given ones.
func Shorten(f *boltindex.File, p *schema.PeriodConfig, day int64, tenants []string, key string) ([]byte, error) {
	b := decbuf.AppendString([]byte(shortMagic), key)
	for _, tenant := range tenants {
		set, setErr := DecodeSet(f, p, tenant, day)
		rows, err := ReadChunkRows(f, tenant, day)
		if err := errors.Join(setErr, err); err != nil {
			return nil, err
		}
		if b, err = appendTenant(decbuf.AppendString(b, tenant), set, rows, day); err != nil {
			return nil, err
		}
	}
	return binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b)), nil
}

func appendTenant(b []byte, set *Set, rows *ChunkRows, day int64) (_ []byte, err error) {
	var entries, chunks []byte
	text := binary.AppendUvarint(binary.AppendUvarint(nil, uint64(set.valueCount)), uint64(len(set.names)))
	for _, name := range slices.Sorted(maps.Keys(set.names)) {
		text = decbuf.AppendString(text, name)
	}
	next := 0
	for i, id := range set.ids {
		text = binary.AppendUvarint(text, uint64(set.labels[i].Len()))
		set.labels[i].Range(func(l labels.Label) {
			text = decbuf.AppendString(decbuf.AppendString(text, l.Name), l.Value)
		})
		if next < len(rows.ids) && rows.ids[next] == id {
			for _, c := range rows.rowsOf(next) { // No row in a bucket has the size of its chunk.
				chunks = binary.LittleEndian.AppendUint64(append(chunks, byte(c.layout)), c.fingerprint)
				chunks = binary.LittleEndian.AppendUint32(chunks, c.checksum)
				chunks = binary.AppendVarint(chunks, c.from-day*schema.MillisPerDay)
				chunks = binary.AppendVarint(chunks, c.through-c.from)
			}
			next++
		}
		if entries, err = idEncoding.AppendDecode(entries, id[:]); err != nil {
			return nil, err
		}
		entries = binary.LittleEndian.AppendUint32(entries, uint32(len(chunks)))
	}
	// Rows are left over if the labels of their stream are in another file.
	if next < len(rows.ids) || len(entries) != entrySize*len(set.ids) || max(len(chunks), len(text)) > maxSection {
		return nil, errors.New("the rows do not fit a short form")
	}
	compressed, err := compress.Zstd.AppendCompress(nil, text)
	return decbuf.AppendString(decbuf.AppendString(decbuf.AppendString(b, entries), chunks), compressed), err
}

// OpenShort checks a short form, which may be a mapped file. The result points into b.
func OpenShort(b []byte) (_ *Short, err error) {
	defer boltindex.Guard("in short form", &err)()
	end := len(b) - crc32.Size
	if !bytes.HasPrefix(b, []byte(shortMagic)) || end < len(shortMagic) {
		return nil, boltindex.ErrCorrupt
	}
	d := decbuf.Buf{B: b[len(shortMagic):end]}
	s := &Short{Key: d.Text(), data: b, checksum: crc32.ChecksumIEEE(b[:end]), tenants: map[string]shortTenant{}}
	for len(d.B) > 0 {
		s.tenants[d.Text()] = shortTenant{entries: d.Section(), chunks: d.Section(), labels: d.Section()}
	}
	err = s.end(&d)
	return s, err
}

// end returns the fault of a decoder. It compares the checksum after each read, because a mapped file that was cut or
// overwritten may decode without a fault.
func (s *Short) end(d *decbuf.Buf) error {
	if binary.LittleEndian.Uint32(s.data[len(s.data)-crc32.Size:]) != s.checksum {
		d.Fail("wrong checksum")
	}
	return d.End(boltindex.ErrCorrupt)
}

// Size returns the size in bytes.
func (s *Short) Size() int64 { return int64(len(s.data)) }

// Tenants yields the tenants in any order.
func (s *Short) Tenants() iter.Seq[string] { return maps.Keys(s.tenants) }

// id returns the ID of the stream with a number.
func (t *shortTenant) id(n int) (id schema.SeriesID) {
	idEncoding.Encode(id[:], t.entries[n*entrySize:][:hashSize])
	return id
}

// chunksEnd returns the offset in chunks after the streams before a number.
func (t *shortTenant) chunksEnd(n int) uint32 {
	if n == 0 {
		return 0
	}
	return binary.LittleEndian.Uint32(t.entries[n*entrySize-4:])
}

// DecodeSet returns what the function DecodeSet returns for the bbolt file.
func (s *Short) DecodeSet(tenant string) (_ *Set, err error) {
	defer boltindex.Guard(s.Key, &err)()
	t, ok := s.tenants[tenant]
	if !ok {
		return newSet(nil, nil, 0), nil
	}
	var d decbuf.Buf
	if d.B, err = compress.Zstd.AppendDecompress(nil, t.labels, 0, maxSection); err != nil {
		d.Fail(err.Error())
	}
	valueCount, names := int(d.Upto(maxSection)), make([]string, d.Count(1))
	for i := range names {
		names[i] = d.Text()
	}
	set, streams := newSet(nil, names, valueCount), len(t.entries)/entrySize
	set.ids, set.labels = make([]schema.SeriesID, streams), make([]labels.Labels, streams)
	borrow := func(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) } // The builder copies it.
	builder := labels.NewScratchBuilder(len(names))
	for n := range streams {
		builder.Reset()
		for range d.Count(2) {
			builder.Add(borrow(d.Section()), borrow(d.Section()))
		}
		set.ids[n], set.labels[n] = t.id(n), builder.Labels()
	}
	return set, s.end(&d)
}

// ReadChunkRows returns the chunks of a tenant's streams, which ascend by id; those of all streams for nil.
func (s *Short) ReadChunkRows(tenant string, day int64, streams []schema.Series) (_ *ChunkRows, err error) {
	defer boltindex.Guard(s.Key, &err)()
	t, w := s.tenants[tenant], &ChunkRows{tenant: tenant, first: math.MaxInt64, last: math.MinInt64}
	var d decbuf.Buf
	add := func(n int) {
		if d.B = t.chunks[t.chunksEnd(n):t.chunksEnd(n+1)]; len(d.B) == 0 {
			return
		}
		for len(d.B) > 0 {
			c := chunkRow{layout: schema.Layout(d.Byte()), fingerprint: d.Le64(), checksum: d.Le32()}
			c.from = day*schema.MillisPerDay + d.Varint()
			c.through = c.from + d.Varint()
			w.first, w.last, w.chunks = min(w.first, c.from), max(w.last, c.through), append(w.chunks, c)
		}
		w.ids, w.ends = append(w.ids, t.id(n)), append(w.ends, uint32(len(w.chunks)))
	}
	count := len(t.entries) / entrySize
	for n := 0; streams == nil && n < count; n++ {
		add(n)
	}
	for i := range streams {
		if n, ok := sort.Find(count, func(n int) int { id := t.id(n); return streams[i].ID.Compare(&id) }); ok {
			add(n)
		}
	}
	w.ids, w.ends, w.chunks = tight(w.ids), tight(w.ends), tight(w.chunks)
	return w, s.end(&d)
}
