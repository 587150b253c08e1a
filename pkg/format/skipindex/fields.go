package skipindex

import (
	"unique"
)

// Parser is a parser of LogQL whose fields a skip index can have. The numbers are on disk.
type Parser uint8

// The parsers, without arguments or flags.
const (
	JSON Parser = iota
	Logfmt
	// Parsers is their number.
	Parsers
)

// Coverage says how much of a parser's output the catalogue of a block has. The numbers are on disk.
type Coverage uint8

const (
	// Unparsed blocks say nothing about the parser.
	Unparsed Coverage = iota
	// Listed blocks list the fields of all lines that are written in the parser's format. The parser has not run on the
	// other lines, so there are no columns. For JSON this means that no line is an object.
	Listed
	// Complete blocks have an entry for each field that the parser finds in any line.
	Complete
	// Partial blocks had too many fields, or too long names. The columns that they have are right.
	Partial
)

// ListsAll reports whether the catalogue has the fields of all lines that are written in the parser's format.
func (c Coverage) ListsAll() bool { return c == Listed || c == Complete }

// WithoutSome returns the coverage of a catalogue from which fields were dropped.
func (c Coverage) WithoutSome() Coverage {
	if c < Complete {
		return Unparsed
	}
	return Partial
}

// FieldKind is the type of the values of a field. The numbers are on disk.
type FieldKind uint8

// The kinds from Int to String are the types of Loki's detected_fields. Arrays and objects yield no label unless an
// expression names them.
const (
	// NoKind is the kind of a field without a value in any line of its parser's format.
	NoKind FieldKind = iota
	Int
	Float
	Boolean
	Duration
	ByteSize
	String
	Array
	Object
	fieldKinds
)

// With returns the kind of a field that has values of both kinds.
func (k FieldKind) With(other FieldKind) FieldKind {
	low, high := min(k, other), max(k, other)
	switch {
	case low == NoKind || low == high || high == Float:
		return high
	case high >= Array:
		return low
	}
	return String
}

// Problems is the name of the column that marks the lines with which the JSON parser has a problem. No field has this
// name. A block without such lines has no entry for it.
const Problems = ""

// PathSeparator separates the keys of a path.
const PathSeparator = "\x00"

// Field is an entry in the catalogue of a block.
type Field struct {
	FieldName
	Kind FieldKind
	// Irregular is set if Path does not always lead to the values of the column: other keys yield the same name, or
	// some line has an array or an object there.
	Irregular bool
	// Lines is the number of lines with a value. A block of an encoded chunk does not know it.
	Lines int
	// Values is a lower bound of the number of distinct values in the block's chunk. It is 0 only if no line of the
	// block has a value.
	Values int
	// Column is the encoded column, nil if the field has none.
	Column []byte
	// Bounds are the encoded bounds of a numeric field, nil if it has none.
	Bounds []byte
	// Extremes are the least and the greatest value as numbers, by which the bounds of blocks are merged. A block of an
	// encoded chunk does not know them.
	Extremes [2]float64
}

// frameKind is what a frame has of each block of a field.
type frameKind uint8

const (
	columnFrame frameKind = iota
	boundsFrame
	frameKinds
)

// FieldName identifies a field.
type FieldName struct {
	Parser Parser
	// Name is the label that the parser makes of the field.
	Name string
	// Path has the keys that lead to a field of JSON. It is empty if that is one key which equals Name.
	Path string
}

// Catalogue has the fields of a block for Build.
type Catalogue struct {
	Coverage [Parsers]Coverage
	Fields   []Field
}

// fieldTable has the fields of a block that was built, or those of all blocks of an encoded chunk or of a Group.
type fieldTable struct {
	built   []builtField
	stored  *storedFields
	grouped *groupFields
	// whole belongs to an AsBlock.
	whole chunkBounds
	// vocabulary belongs to a block that was built. It may be nil.
	vocabulary *vocabulary
}

// builtField is a Field in few bytes. Blocks wait in memory until their chunk is flushed, and share the names.
type builtField struct {
	name          unique.Handle[FieldName]
	sections      [frameKinds][]byte
	extremes      [2]float64
	lines, values uint32
	kind          FieldKind
	irregular     bool
}

// builtFieldBytes is the size of a builtField.
const builtFieldBytes = 88

func (f *builtField) field() Field {
	return Field{
		FieldName: f.name.Value(),
		Kind:      f.kind,
		Irregular: f.irregular,
		Lines:     int(f.lines),
		Values:    int(f.values),
		Column:    f.sections[columnFrame],
		Bounds:    f.sections[boundsFrame],
	}
}

// newFieldTable returns nil if there are no fields. It retains the columns.
func newFieldTable(fields []Field) *fieldTable {
	if len(fields) == 0 {
		return nil
	}
	t := &fieldTable{built: make([]builtField, len(fields))}
	for i := range fields {
		f := &fields[i]
		t.built[i] = builtField{
			name:      unique.Make(f.FieldName),
			sections:  [...][]byte{columnFrame: f.Column, boundsFrame: f.Bounds},
			extremes:  f.Extremes,
			lines:     uint32(f.Lines),
			values:    uint32(f.Values),
			kind:      f.Kind,
			irregular: f.Irregular,
		}
	}
	return t
}

// memory returns the size of the fields of a block that was built.
func (t *fieldTable) memory() (n int) {
	if t == nil {
		return 0
	}
	if t.grouped != nil {
		return t.grouped.memory()
	}
	for i := range t.built {
		f := t.built[i].field() // Its name counts for each block, because no other block may share it.
		n += builtFieldBytes + len(f.Column) + len(f.Bounds) + len(f.Name) + len(f.Path)
	}
	return n + t.vocabulary.memory()
}

// Coverage returns how much of a parser's output the catalogue of the block has.
func (b *Block) Coverage(p Parser) Coverage { return b.coverage[p] }

// Presence is what a block knows about a field.
type Presence uint8

const (
	// Unknown means that the lines have to be parsed.
	Unknown Presence = iota
	// Absent means that the parser finds the field in no line.
	Absent
	// Present means that the catalogue has the field, with or without a column.
	Present
)

// Field looks up a field. It needs FieldParts(name). The column is valid as long as the block is referenced.
func (b *Block) Field(p Parser, name string) (Field, Presence) {
	return b.field(p, name, columnFrame)
}

// field looks up a field. Of an encoded chunk it decompresses only the frame of one kind.
func (b *Block) field(p Parser, name string, kind frameKind) (Field, Presence) {
	if b.coverage[p] < Complete {
		return Field{}, Unknown
	}
	if f, presence := b.fields.find(p, name, int(b.number), kind); presence != Absent {
		return f, presence
	}
	if b.coverage[p] == Partial && name != Problems {
		return Field{}, Unknown
	}
	return Field{}, Absent
}

// find looks up the entry of a block, whatever its coverage. t may be nil.
func (t *fieldTable) find(p Parser, name string, block int, kind frameKind) (Field, Presence) {
	if t == nil {
		return Field{}, Absent
	}
	if t.stored != nil {
		return t.stored.field(p, name, block, kind)
	}
	if t.grouped != nil {
		return t.grouped.field(p, name, block)
	}
	if t.whole != nil {
		return t.whole.field(p, name)
	}

	for i := range t.built {
		if id := t.built[i].name.Value(); id.Parser == p && id.Name == name {
			return t.built[i].field(), Present
		}
	}
	return Field{}, Absent
}

// EachField calls fn with each entry of the block's catalogue, perhaps without its column. The names are valid during
// the call, which must not use the block's chunk. It reports false if the catalogue was not read or is damaged.
func (b *Block) EachField(fn func(*Field)) bool {
	switch t := b.fields; {
	case t == nil:
	case t.stored != nil:
		return t.stored.each(int(b.number), fn)
	case t.grouped != nil:
		t.grouped.each(int(b.number), fn)
	default:
		var f Field
		for i := range t.built {
			f = t.built[i].field()
			fn(&f)
		}
	}
	return true
}
