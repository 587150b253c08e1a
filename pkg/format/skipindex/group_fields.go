package skipindex

import (
	"encoding/binary"
	"slices"
	"unique"
	"unsafe"

	"logstore/internal/decbuf"
)

// groupFields has the catalogues and the columns of fields of the blocks of a Group. The blocks are small and have
// mostly the same fields, so they share the names, and an entry takes a few bytes besides its column.
type groupFields struct {
	names []unique.Handle[FieldName]
	// data has for each block a section with its entries, and then their columns: a lookup touches little memory. An
	// entry is {uv number of the name, uv cell, uv lines, uv values, uv size of the column}.
	data []byte
	// starts has the offset of each block in data.
	starts []uint32
}

// groupFieldsBuilder builds groupFields, and reuses its memory.
type groupFieldsBuilder struct {
	groupFields
	numbers map[FieldName]int
	// entries and columns are those of the current block.
	entries []byte
	columns []byte
}

func (b *groupFieldsBuilder) reset() {
	clear(b.names)
	clear(b.numbers)
	b.names, b.data, b.starts = b.names[:0], b.data[:0], b.starts[:0]
}

// groupEntryBytes is about the size of an entry without its column.
const groupEntryBytes = 5

// add adds the next block, and returns its coverage. The entries and the new names get room first, and then the
// columns in their order. A block whose entries do not fit counts as unparsed.
func (b *groupFieldsBuilder) add(c Catalogue, room int) [Parsers]Coverage {
	for i := range c.Fields {
		f := &c.Fields[i]
		room -= groupEntryBytes
		if _, known := b.numbers[f.FieldName]; !known {
			room -= len(f.Name) + len(f.Path)
		}
	}
	if room < 0 {
		c = Catalogue{}
	}

	b.entries, b.columns = b.entries[:0], b.columns[:0]
	for _, f := range c.Fields {
		if len(f.Column) > room {
			f.Column = nil
		}
		room -= len(f.Column)
		b.addEntry(&f)
	}
	b.starts = append(b.starts, uint32(len(b.data)))
	b.data = append(appendSection(b.data, b.entries), b.columns...)
	return c.Coverage
}

func (b *groupFieldsBuilder) addEntry(f *Field) {
	number, known := b.numbers[f.FieldName]
	if !known {
		if b.numbers == nil {
			b.numbers = map[FieldName]int{}
		}
		number = len(b.names)
		b.numbers[f.FieldName] = number
		b.names = append(b.names, unique.Make(f.FieldName))
	}
	cell := int(f.Kind)
	if f.Irregular {
		cell |= cellIrregular
	}

	for _, value := range [...]int{number, cell, f.Lines, f.Values, len(f.Column)} {
		b.entries = binary.AppendUvarint(b.entries, uint64(value))
	}
	b.columns = append(b.columns, f.Column...)
}

// finish returns the table of all blocks, nil if no block has a field. It shares no memory with the builder.
func (b *groupFieldsBuilder) finish() *fieldTable {
	if len(b.names) == 0 {
		return nil
	}
	return &fieldTable{grouped: &groupFields{
		names:  slices.Clone(b.names),
		data:   slices.Clone(b.data),
		starts: slices.Clone(b.starts),
	}}
}

// groupCursor walks the fields of one block.
type groupCursor struct {
	names   []unique.Handle[FieldName]
	entries []byte
	columns []byte
}

func (g *groupFields) cursor(block int) groupCursor {
	entries, columns, _ := decbuf.CutSection(g.data[g.starts[block]:])
	return groupCursor{names: g.names, entries: entries, columns: columns}
}

// next decodes the next field into f, and reports whether there is one.
func (c *groupCursor) next(f *Field) bool {
	if len(c.entries) == 0 {
		return false
	}
	var values [5]int
	for i := range values {
		value, n := binary.Uvarint(c.entries)
		values[i], c.entries = int(value), c.entries[n:]
	}
	number, cell, size := values[0], values[1], values[4]
	*f = Field{
		FieldName: c.names[number].Value(),
		Kind:      FieldKind(cell & cellKind),
		Irregular: cell&cellIrregular != 0,
		Lines:     values[2],
		Values:    values[3],
	}
	if size > 0 {
		f.Column, c.columns = c.columns[:size:size], c.columns[size:]
	}
	return true
}

// field looks up the field of a block.
func (g *groupFields) field(p Parser, name string, block int) (Field, Presence) {
	var f Field
	for c := g.cursor(block); c.next(&f); {
		if f.Parser == p && f.Name == name {
			return f, Present
		}
	}
	return Field{}, Absent
}

// each implements Block.EachField.
func (g *groupFields) each(block int, fn func(*Field)) {
	var f Field
	for c := g.cursor(block); c.next(&f); {
		fn(&f)
	}
}

func (g *groupFields) memory() int {
	n := int(unsafe.Sizeof(*g)+unsafe.Sizeof(fieldTable{})) + len(g.data) + 4*len(g.starts)
	for _, handle := range g.names {
		name := handle.Value() // It counts for each group, because no other group may share it.
		n += int(unsafe.Sizeof(handle)) + len(name.Name) + len(name.Path)
	}
	return n
}
