package skipindex

import (
	"slices"

	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/model"
)

const (
	// maxTinyObject bounds the object of a tiny chunk. A request costs more CPU time than reading all its lines.
	maxTinyObject = 8 << 10
	// MaxTinyBytes bounds the uncompressed size of a tiny chunk.
	MaxTinyBytes = 32 << 10
)

// Tiny reports whether the chunk is so small that a copy of its entries may replace parts of its skip index. It needs
// only the directory.
func (o *ChunkIndex) Tiny() bool {
	return o.Size <= maxTinyObject && len(o.Blocks) == 1 &&
		max(o.Blocks[0].LineBytes, int64(o.Metas[0].Size)) <= MaxTinyBytes
}

// Without returns an encoded skip index without some of the parts Fields and Filters. Statistics, columns, the ID set
// and the catalogue stay, so the result answers counts, lookups of IDs and lists of fields as before.
func (d *Decoder) Without(encoded []byte, ref model.ChunkRef, parts Parts) ([]byte, error) {
	o, _, err := d.Open(encoded, ref)
	if err != nil {
		return nil, err
	}
	if parts.Has(Fields) {
		o.dropFieldColumns()
	}
	if parts.Has(Filters) {
		o.filter = filter{strips: &strips{}}
		for i := range o.Blocks {
			o.Blocks[i].filter = filter{}
		}
	}
	return o.Append(nil), nil
}

// dropFieldColumns keeps only the catalogue, the problems and the outlines, as if there had been no room for more.
func (o *ChunkIndex) dropFieldColumns() {
	s := o.fields
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var fields []*chunkField
	at, fits := 0, true
	whole := s.eachEntryLocked(func(e *catalogueEntry) bool {
		f := &chunkField{FieldName: e.FieldName, values: e.values, blocks: make([]*builtField, s.blocks)}
		for i, cell := range e.cells {
			if listed := e.field(i); cell != 0 {
				f.blocks[i] = &builtField{kind: listed.Kind, irregular: listed.Irregular}
			}
		}
		for kind, size := range e.sizes {
			if size == 0 || frameKind(kind).group(e.Name) != 0 {
				continue
			}
			rest := s.parts.get(0)[s.frames+at:]
			if fits = size <= len(rest); !fits {
				return false
			}
			if at += size; e.Name == Problems {
				f.frames[kind] = rest[:size]
			}
		}
		fields = append(fields, f)
		return true
	})
	if whole && fits {
		// A catalogue stays compressed if it was.
		o.vocabulary = nil
		o.storeFields(fields, nil, s.frames)
	}
}

// LacksFilter reports whether the chunk has one block, and no Bloom filter.
func (d *Summary) LacksFilter() bool { return d.parts&flagSingle != 0 && d.zoneSize == 0 }

// LacksPairs reports whether the columns of metadata rule out a predicate that consists of probes of Pair, as the Bloom
// filter would. record begins with the record of a chunk of one block.
func LacksPairs(record []byte, predicates []Predicate) bool {
	for _, d := range predicates {
		possible := len(d) == 0
		for i := 0; i < len(d) && !possible; i++ {
			possible = d[i].value == "" || OpenCached(record).mayHavePair(&d[i])
		}
		if !possible {
			return true
		}
	}
	return false
}

// mayHavePair reports whether the first block may have the pair of a probe, which knows the name only by its key.
func (r Cached) mayHavePair(pair *Probe) bool {
	at, _ := r.rows()
	var b Block
	r.block(&b, r.b[at:], nil)
	b.columns = r.columns(r.b[at:])
	lacksPair := func(name, section []byte) bool {
		if pairKey(view(name), pair.value) != pair.terms[0].key {
			return true
		}
		var c column.Column
		return c.DecodeValues(section) && !slices.Contains(c.Values, pair.value)
	}
	return b.MetaBytes > 0 && !b.eachName(lacksPair)
}

func (o *ChunkIndex) lacksFilter() bool {
	return len(o.Blocks) == 1 && o.filter.size == 0 && o.Blocks[0].filter.size == 0
}

// RestoreFilter gives the only block of a skip index the filter of a block that was built from the same entries, and
// reports whether it could. The columns come along, because they say which attributes the filter has. o must be the
// result of Cached.Object, and not be shared yet.
func (o *ChunkIndex) RestoreFilter(built *Block) bool {
	if len(o.Blocks) != 1 || o.filter.size > 0 || built.filter.size == 0 || built.Unique != o.Blocks[0].Unique {
		return false
	}
	o.Blocks[0].filter, o.Blocks[0].columns = built.filter, built.columns
	return true
}

// keepRestoredFilter takes over the filter and the columns of a record that differs from a decoded skip index only by
// RestoreFilter, and reports whether it does. The caller adds the zones.
func (o *ChunkIndex) keepRestoredFilter(r Cached) bool {
	at, count := r.rows()
	if !o.lacksFilter() || count != 1 || !r.Parts().Has(Columns|Filters) {
		return false
	}
	b := &o.Blocks[0]
	b.filter = filterOf(r.b[at:])
	if !o.matches(r) {
		b.filter = filter{}
		return false
	}
	b.filter.strips, b.columns = o.filter.strips, r.columns(r.b[at:])
	return true
}

// Footprint describes what a chunk takes in the bucket.
type Footprint struct {
	// Bytes is about the size of the chunk's object and its skip index together.
	Bytes int
	Tiny  bool
	// Filtered is set if the skip index has Bloom filters.
	Filtered bool
}

// Footprints returns an element for each row, from the middle of the bundle. It is zero if the head is damaged.
func (p *Bundle) Footprints(middle []byte) []Footprint {
	out := make([]Footprint, len(p.rows))
	var d Decoder
	from := int(p.directory - p.columns)
	for i := range p.rows {
		to := int(p.rows[i].head - p.columns)
		if to <= len(middle) && d.openHead(middle[from:to], p.ref(i)) == nil {
			out[i] = Footprint{
				Bytes:    d.index.Size + d.layout.Filters + int(d.layout.groups.total()),
				Tiny:     d.index.Tiny(),
				Filtered: d.layout.strip() > 0,
			}
		}
		from = to
	}
	return out
}
