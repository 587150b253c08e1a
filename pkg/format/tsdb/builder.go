package tsdb

import (
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"maps"
	"math"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/schema"
)

// ErrTooLarge is returned by Builder.Bytes if the offsets of the format are too small for the file.
var ErrTooLarge = errors.New("a TSDB index file would be larger than 4 GiB")

// VersionOf returns the version of the index files of a schema.
func VersionOf(v schema.Version) byte {
	if v >= 13 {
		return markedVersion
	}
	return minVersion
}

// Builder collects series in memory and encodes them as a file. A chunk takes 40 bytes, a series slightly more than its
// labels. The file depends on what was added and not on the order.
type Builder struct {
	version byte
	series  []builtSeries
	// numbers maps fingerprints to indexes in series; almost always there is one for each tenant.
	numbers map[uint64][]int
}

// builtSeries is a series with its chunks. In a file of all tenants, its labels include TenantLabel.
type builtSeries struct {
	fingerprint uint64
	labels      labels.Labels
	chunks      []Chunk
}

// NewBuilder returns a builder of a file of a version, as returned by VersionOf.
func NewBuilder(version byte) *Builder {
	return &Builder{version: version, numbers: make(map[uint64][]int)}
}

// Add adds chunks to a series. tenant is empty in a file of one tenant. Chunks may be added more than once.
func (b *Builder) Add(tenant string, lbls labels.Labels, fingerprint uint64, chunks ...Chunk) {
	if tenant != "" {
		all := labels.NewBuilder(lbls)
		all.Set(TenantLabel, tenant)
		lbls = all.Labels()
	}
	for _, i := range b.numbers[fingerprint] {
		if s := &b.series[i]; labels.Equal(s.labels, lbls) {
			s.chunks = append(s.chunks, chunks...)
			return
		}
	}
	b.numbers[fingerprint] = append(b.numbers[fingerprint], len(b.series))
	b.series = append(b.series, builtSeries{fingerprint, lbls, slices.Clone(chunks)})
}

// Len returns the number of series.
func (b *Builder) Len() int { return len(b.series) }

// sort sorts series and chunks in the order of the file. Of equal chunks it keeps the one with more entries: indexes
// without sizes have zero.
func (b *Builder) sort() {
	slices.SortFunc(b.series, func(x, y builtSeries) int {
		return cmp.Or(cmp.Compare(x.fingerprint, y.fingerprint), labels.Compare(x.labels, y.labels))
	})
	clear(b.numbers)
	for i := range b.series {
		s := &b.series[i]
		b.numbers[s.fingerprint] = append(b.numbers[s.fingerprint], i)
		slices.SortFunc(s.chunks, func(x, y Chunk) int {
			return cmp.Or(x.compare(&y), cmp.Compare(y.Entries, x.Entries), cmp.Compare(y.KB, x.KB))
		})
		s.chunks = slices.CompactFunc(s.chunks, func(x, y Chunk) bool { return x.compare(&y) == 0 })
	}
}

// compare orders chunks as in a file. It returns 0 for the same chunk.
func (c *Chunk) compare(other *Chunk) int {
	return cmp.Or(cmp.Compare(c.From, other.From), cmp.Compare(c.Through, other.Through), cmp.Compare(c.Checksum, other.Checksum))
}

// pair is a label by its symbols.
type pair struct{ name, value uint32 }

// fileWriter appends the parts of a file.
type fileWriter struct {
	b       []byte
	version byte
	symbols []string
	numbers map[string]uint32
	// postings are the series of each label, all the series of the file.
	postings map[pair][]uint32
	all      []uint32
	// samples are the reference and the fingerprint of every 1024th series.
	samples []uint64
	toc     toc
}

// fingerprintEvery is the number of series for each entry of the fingerprint table.
const fingerprintEvery = 1024

// Bytes returns the file.
func (b *Builder) Bytes() ([]byte, error) {
	b.sort()
	w := &fileWriter{version: b.version, numbers: make(map[string]uint32), postings: make(map[pair][]uint32)}
	w.b = binary.BigEndian.AppendUint32(w.b, magic)
	w.b = append(w.b, b.version)
	w.writeSymbols(b.series)
	w.writeSeries(b.series)
	if len(w.b) > math.MaxUint32 {
		return nil, ErrTooLarge
	}
	w.writePostings()
	if len(w.b) > math.MaxUint32 {
		return nil, ErrTooLarge
	}
	return w.b, nil
}

// pad appends zeros up to a multiple of n, and returns the new length.
func (w *fileWriter) pad(n int) uint64 {
	for len(w.b)%n != 0 {
		w.b = append(w.b, 0)
	}
	return uint64(len(w.b))
}

// sum appends the checksum of the bytes from an offset on.
func (w *fileWriter) sum(from int) {
	w.b = binary.BigEndian.AppendUint32(w.b, crc32.Checksum(w.b[from:], castagnoli))
}

// section appends a section, whose content fill appends, and returns its offset.
func (w *fileWriter) section(fill func()) uint64 {
	at := len(w.b)
	w.put32(0)
	fill()
	binary.BigEndian.PutUint32(w.b[at:], uint32(len(w.b)-at-4))
	w.sum(at + 4)
	return uint64(at)
}

func (w *fileWriter) put32(v uint32)   { w.b = binary.BigEndian.AppendUint32(w.b, v) }
func (w *fileWriter) uvarint(v uint64) { w.b = binary.AppendUvarint(w.b, v) }

func (w *fileWriter) text(s string) {
	w.uvarint(uint64(len(s)))
	w.b = append(w.b, s...)
}

func (w *fileWriter) writeSymbols(series []builtSeries) {
	for i := range series {
		series[i].labels.Range(func(l labels.Label) {
			for _, s := range [2]string{l.Name, l.Value} {
				if _, ok := w.numbers[s]; !ok {
					w.numbers[s] = 0
					w.symbols = append(w.symbols, s)
				}
			}
		})
	}
	slices.Sort(w.symbols)
	w.toc.symbols = w.section(func() {
		w.put32(uint32(len(w.symbols)))
		for i, s := range w.symbols {
			w.numbers[s] = uint32(i)
			w.text(s)
		}
	})
}

func (w *fileWriter) writeSeries(series []builtSeries) {
	w.toc.series = uint64(len(w.b))
	w.toc.from, w.toc.through = math.MaxInt64, math.MinInt64
	var body []byte
	for i := range series {
		s := &series[i]
		ref := w.pad(seriesAlign) / seriesAlign
		w.all = append(w.all, uint32(ref))
		if i%fingerprintEvery == 0 {
			w.samples = append(w.samples, ref, s.fingerprint)
		}
		body = binary.BigEndian.AppendUint64(body[:0], s.fingerprint)
		body = binary.AppendUvarint(body, uint64(s.labels.Len()))
		s.labels.Range(func(l labels.Label) {
			p := pair{w.numbers[l.Name], w.numbers[l.Value]}
			w.postings[p] = append(w.postings[p], uint32(ref))
			body = binary.AppendUvarint(binary.AppendUvarint(body, uint64(p.name)), uint64(p.value))
		})
		body = w.appendChunks(body, s.chunks)
		w.uvarint(uint64(len(body)))
		at := len(w.b)
		w.b = append(w.b, body...)
		w.sum(at)
		for _, c := range s.chunks {
			w.toc.from, w.toc.through = min(w.toc.from, c.From), max(w.toc.through, c.Through)
		}
	}
}

// pageLength is the number of chunks for each page marker.
const pageLength = 16

// appendChunks appends the chunks of a series.
func (w *fileWriter) appendChunks(b []byte, chunks []Chunk) []byte {
	b = binary.AppendUvarint(b, uint64(len(chunks)))
	var markers, entries []byte
	end := int64(0)
	for page := range slices.Chunk(chunks, pageLength) {
		kb, lines, through := uint64(0), uint64(0), int64(math.MinInt64)
		offset := len(entries)
		for _, c := range page {
			kb, lines, through = kb+c.KB, lines+c.Entries, max(through, c.Through)
			entries = binary.AppendVarint(entries, c.From-end)
			entries = binary.AppendUvarint(entries, uint64(c.Through-c.From))
			entries = binary.AppendUvarint(binary.AppendUvarint(entries, c.KB), c.Entries)
			entries = binary.BigEndian.AppendUint32(entries, c.Checksum)
			end = c.Through
		}
		markers = binary.AppendUvarint(markers, uint64(len(page)))
		markers = binary.BigEndian.AppendUint32(markers, uint32(min(kb, math.MaxUint32)))
		markers = binary.BigEndian.AppendUint32(markers, uint32(min(lines, math.MaxUint32)))
		markers = binary.AppendUvarint(markers, uint64(offset))
		markers = binary.AppendVarint(binary.AppendVarint(markers, page[0].From), through-page[0].From)
	}
	if w.version >= markedVersion {
		pages := (len(chunks) + pageLength - 1) / pageLength
		count := binary.AppendUvarint(nil, uint64(pages))
		length := len(count) + len(markers)
		if pages == 0 {
			length = 0 // the number of pages follows nevertheless
		}
		b = binary.BigEndian.AppendUint32(b, uint32(length))
		b = append(append(b, count...), markers...)
	}
	return append(b, entries...)
}

// writePostings writes what follows the series: label indices, postings, the tables of both, and the table of contents.
func (w *fileWriter) writePostings() {
	pairs := slices.AppendSeq(make([]pair, 0, len(w.postings)), maps.Keys(w.postings))
	// Symbols are numbered in ascending order.
	slices.SortFunc(pairs, func(x, y pair) int { return cmp.Or(cmp.Compare(x.name, y.name), cmp.Compare(x.value, y.value)) })
	w.toc.labelIndices = uint64(len(w.b))
	type labelIndex struct {
		name uint32
		at   uint64
	}
	var indices []labelIndex
	for rest := pairs; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].name == rest[0].name {
			n++
		}
		w.pad(4)
		indices = append(indices, labelIndex{rest[0].name, w.section(func() {
			w.put32(1)
			w.put32(uint32(n))
			for _, p := range rest[:n] {
				w.put32(p.value)
			}
		})})
		rest = rest[n:]
	}
	list := func(refs []uint32) uint64 {
		w.pad(4)
		return w.section(func() {
			w.put32(uint32(len(refs)))
			for _, ref := range refs {
				w.put32(ref)
			}
		})
	}
	w.toc.postings = w.pad(4)
	all := list(w.all)
	offsets := make([]uint64, len(pairs))
	for i, p := range pairs {
		offsets[i] = list(w.postings[p])
	}
	w.toc.labelIndexTable = w.section(func() {
		w.put32(uint32(len(indices)))
		for _, x := range indices {
			w.uvarint(1)
			w.text(w.symbols[x.name])
			w.uvarint(x.at)
		}
	})
	w.toc.postingsTable = w.section(func() {
		w.put32(uint32(len(pairs) + 1))
		entry := func(name, value string, at uint64) {
			w.uvarint(2)
			w.text(name)
			w.text(value)
			w.uvarint(at)
		}
		entry("", "", all)
		for i, p := range pairs {
			entry(w.symbols[p.name], w.symbols[p.value], offsets[i])
		}
	})
	w.toc.fingerprints = w.section(func() {
		w.put32(uint32(len(w.samples) / 2))
		for _, v := range w.samples {
			w.b = binary.BigEndian.AppendUint64(w.b, v)
		}
	})
	w.writeTOC()
}

func (w *fileWriter) writeTOC() {
	at, t := len(w.b), &w.toc
	for _, v := range []uint64{
		t.symbols, t.series, t.labelIndices, t.labelIndexTable, t.postings, t.postingsTable, t.fingerprints, uint64(t.from), uint64(t.through),
	} {
		w.b = binary.BigEndian.AppendUint64(w.b, v)
	}
	w.sum(at)
}
