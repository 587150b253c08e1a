package skipindex

import (
	"encoding/binary"
	"slices"

	"logstore/internal/decbuf"
)

// A chunk of several blocks repeats their bounds for the chunk as a whole, together with the names of all metadata.
// These few bytes are not compressed, and queries see them as one large block. So the code that rules out or answers a
// block does the same for a chunk, at a cost that does not grow with its blocks.

// appendChunkBounds appends the bounds of the chunk, with those of its fields that fit into room. It appends nothing if
// there are none. fields are in the order of the catalogue.
func (o *ChunkIndex) appendChunkBounds(dst []byte, fields []*chunkField, room int) []byte {
	if len(o.Blocks) < 2 {
		return dst
	}
	hasProblems := slices.ContainsFunc(fields, func(f *chunkField) bool {
		return f.Parser == JSON && f.Name == Problems
	})
	var data []byte
	for i, f := range fields {
		sharesName := func(k int) bool {
			return k >= 0 && k < len(fields) && fields[k].Parser == f.Parser && fields[k].Name == f.Name
		}
		if f.Parser == JSON && hasProblems || sharesName(i-1) || sharesName(i+1) {
			continue
		}
		bounds, irregular := o.boundsOf(f)
		if bounds.Readings == 0 {
			continue
		}
		if data == nil {
			data = appendSection(nil, o.metadataNames())
		}
		first := byte(f.Parser)
		if irregular {
			first |= cellIrregular
		}
		longer := appendSection(appendSection(append(data, first), []byte(f.Name)), []byte(f.Path))
		if longer = appendSection(longer, bounds.Encode()); len(longer) > room {
			break
		}
		data = longer
	}
	if _, entries, _ := decbuf.CutSection(data); len(entries) == 0 {
		return dst
	}
	return appendSection(append(dst, 0), data)
}

// boundsOf merges the bounds of a field. It returns the zero value if some block may have values without bounds.
func (o *ChunkIndex) boundsOf(f *chunkField) (all Bounds, irregular bool) {
	if !f.kind.IsNumber() {
		return Bounds{}, false
	}
	all.Readings = ^Readings(0)
	var extremes [2]float64
	for i, built := range f.blocks {
		block := &o.Blocks[i]
		if built == nil && block.coverage[f.Parser] == Complete {
			all.Missing += block.Entries
			continue
		}
		if built == nil || block.coverage[f.Parser] < Complete {
			return Bounds{}, false
		}
		b := DecodeBounds(built.sections[boundsFrame], block.Entries)
		if all.Least == "" || built.extremes[0] < extremes[0] {
			all.Least, extremes[0] = b.Least, built.extremes[0]
		}
		if all.Greatest == "" || built.extremes[1] > extremes[1] {
			all.Greatest, extremes[1] = b.Greatest, built.extremes[1]
		}
		all.Readings &= b.Readings
		all.Missing += b.Missing
		irregular = irregular || built.irregular
	}
	return all, irregular
}

// metadataNames returns the columns of a block that have only the names of all metadata of the chunk. It returns nil if
// there is no metadata, or if some block lacks its names.
func (o *ChunkIndex) metadataNames() []byte {
	names := map[string]bool{}
	var sections []byte
	add := func(name, _ []byte) bool {
		if !names[string(name)] {
			names[string(name)] = true
			sections = appendSection(appendSection(sections, name), nil)
		}
		return true
	}
	for i := range o.Blocks {
		if b := &o.Blocks[i]; b.MetaBytes > 0 && !b.eachName(add) {
			return nil
		}
	}
	if len(names) == 0 {
		return nil
	}
	const noTimesOrLengths = "\x00\x00\x00"
	return append(binary.AppendUvarint([]byte(noTimesOrLengths), uint64(len(names))), sections...)
}

// cutChunkBounds returns the bounds of the chunk at the beginning of group 0, nil if there are none, and the rest. The
// frame of a catalogue never begins with 0.
func cutChunkBounds(group []byte) (bounds, rest []byte) {
	if len(group) == 0 || group[0] != 0 {
		return nil, group
	}
	bounds, rest, _ = decbuf.CutSection(group[1:])
	return bounds, rest
}

// chunkBounds has the entries of the fields in the bounds of a chunk.
type chunkBounds []byte

func (c chunkBounds) field(p Parser, name string) (Field, Presence) {
	for r := (reader{decbuf.Buf{B: c}}); len(r.B) > 0; {
		first, found, path, bounds := r.Byte(), r.sharedText(), r.sharedText(), r.Section()
		if r.Failed() {
			return Field{}, Unknown
		}
		if Parser(first&^cellIrregular) == p && found == name {
			irregular := first&cellIrregular != 0
			return Field{FieldName: FieldName{p, found, path}, Irregular: irregular, Bounds: bounds}, Present
		}
	}
	return Field{}, Absent
}

// AsBlock is a whole chunk as one block. It has the statistics, the names of metadata, and the bounds of some fields.
// It is Unique if the chunk has no duplicate entries.
type AsBlock struct {
	Block
	// Blocks is the number of blocks with entries.
	Blocks int
	table  fieldTable
}

// newAsBlock returns nil if group 0 has no bounds of the chunk. The caller adds the blocks.
func newAsBlock(group []byte) *AsBlock {
	bounds, _ := cutChunkBounds(group)
	names, fields, ok := decbuf.CutSection(bounds)
	if !ok {
		return nil
	}
	a := &AsBlock{table: fieldTable{whole: fields}}
	a.Unique, a.columns, a.fields = true, names, &a.table
	a.coverage = [Parsers]Coverage{Partial, Partial}
	return a
}

// add adds the statistics of the next block.
func (a *AsBlock) add(b *Block) {
	if b.Entries == 0 {
		return
	}
	if a.Blocks == 0 {
		a.MinTime, a.MaxTime = b.MinTime, b.MaxTime
	}
	a.Unique = a.Unique && b.Unique && (a.Blocks == 0 || b.MinTime > a.MaxTime)
	a.MinTime, a.MaxTime = min(a.MinTime, b.MinTime), max(a.MaxTime, b.MaxTime)
	a.Blocks++
	a.Entries += b.Entries
	a.LineBytes += b.LineBytes
	a.MetaBytes += b.MetaBytes
}

// AsBlock returns the chunk as one block, nil if it has no bounds as a whole. It needs FieldCatalogue.
func (o *ChunkIndex) AsBlock() *AsBlock {
	if o.fields == nil || len(o.Blocks) == 0 {
		return nil
	}
	a := newAsBlock(o.fields.parts.get(0))
	for i := 0; a != nil && i < len(o.Blocks); i++ {
		a.add(&o.Blocks[i])
	}
	return a
}

// AsBlock returns the same as ChunkIndex.AsBlock, without decoding the record.
func (r Cached) AsBlock() *AsBlock {
	a := newAsBlock(r.firstGroup())
	at, count := r.rows()
	var b Block
	for i := 0; a != nil && i < count; i++ {
		r.block(&b, r.b[at+i*recordRow:], nil)
		a.add(&b)
	}
	return a
}
