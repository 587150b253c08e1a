package skipindex

import "logstore/pkg/model"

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

// Without returns an encoded skip index without some of the parts Fields and Filters. Statistics, columns and the ID
// set stay, so the result answers counts and lookups of IDs as before.
func (d *Decoder) Without(encoded []byte, ref model.ChunkRef, parts Parts) ([]byte, error) {
	o, _, err := d.Open(encoded, ref)
	if err != nil {
		return nil, err
	}
	if parts.Has(Fields) {
		o.fields = nil
		for i := range o.Blocks {
			o.Blocks[i].coverage = [Parsers]Coverage{}
		}
	}
	if parts.Has(Filters) {
		o.filter = filter{strips: &strips{}}
		for i := range o.Blocks {
			o.Blocks[i].filter = filter{}
		}
	}
	return o.Append(nil), nil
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
