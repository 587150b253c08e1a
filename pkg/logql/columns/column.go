package columns

import (
	"encoding/binary"
	"math"
	"strconv"

	"logstore/internal/mapped"
	"logstore/pkg/format/skipindex/column"
)

// Encoded is the column of a field in a block, from the cache or from a skip index.
type Encoded struct {
	// Data is nil if no entry has a value.
	Data []byte
	// kind is the kind of numbers, which the cache has beside the values.
	kind    Kind
	numbers []byte
}

// Column is a decoded column. Its strings point into the encoded column, and are valid until the query
// releases its pins.
type Column struct {
	column.Column
	Encoded
	// floats are the numbers of a column that OpenNumbers has decoded.
	floats []float64
}

// Kind is the numeric type of the values of a column.
type Kind uint8

const (
	// Texts are not numbers, or not all of one kind.
	Texts Kind = iota
	// Floats are floating-point numbers.
	Floats
	// Durations are written with units, such as 1m30s. Their numbers are in seconds.
	Durations
)

// A record of the cache has a header, each value as a number if the column has a Kind, and the encoded column. Numbers
// are little-endian. The header has the column's ID, the block's, the lengths of the numbers and of the encoded
// column, and the Kind.
const (
	headerSize = 8 + blockIDSize + 12
	// noColumn is the length in the record of a refused column.
	noColumn = math.MaxUint32
)

// Open decodes the column of a block with so many entries, and reports whether it is valid. It reuses the slices of c.
func (c *Column) Open(e Encoded, entries int) bool {
	c.Encoded, c.Values, c.Index = e, c.Values[:0], c.Index[:0]
	return e.Data == nil || c.Decode(e.Data, entries)
}

// OpenNumbers is Open for a reader of Floats that needs no texts, and no distinct values. It must call Text in place of
// reading Values.
func (c *Column) OpenNumbers(e Encoded, entries int) bool {
	var ok bool
	if c.floats, ok = c.DecodeNumbers(e.Data, entries, c.floats); !ok {
		return c.Open(e, entries)
	}
	c.Encoded = Encoded{Data: e.Data, kind: Floats}
	return true
}

// Text returns value i, from 1 on. After OpenNumbers it may be another spelling of the same number.
func (c *Column) Text(i int) string {
	if c.kind == Floats && c.numbers == nil {
		return strconv.FormatFloat(c.floats[i-1], 'f', -1, 64)
	}
	return c.Values[i-1]
}

// OpenValues is Open for the distinct values alone.
func (c *Column) OpenValues(e Encoded) bool {
	c.Encoded, c.Values, c.Index = e, c.Values[:0], c.Index[:0]
	return e.Data == nil || c.DecodeValues(e.Data)
}

// Kind returns the numeric type of the values.
func (c *Column) Kind() Kind { return c.kind }

// Number returns value i as a number, from 1 on, if the column has a Kind.
func (c *Column) Number(i int) float64 {
	if c.numbers == nil {
		return c.floats[i-1]
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(c.numbers[8*i-8:]))
}

// Builder builds a column for the cache.
type Builder struct {
	column.Builder
	// kind is the kind of numbers.
	kind    Kind
	numbers []byte
}

// Convert stores the values as numbers as well, if number can parse each of them. It reports whether it did.
func (b *Builder) Convert(kind Kind, number func(value string) (float64, error)) bool {
	for i := range b.Values() {
		n, err := number(b.Value(i + 1))
		if err != nil {
			b.numbers = b.numbers[:0]
			return false
		}
		b.numbers = binary.LittleEndian.AppendUint64(b.numbers, math.Float64bits(n))
	}
	b.kind = kind
	return b.Values() > 0
}

// record returns the record of a column, and the column as Cache.Get would return it.
func (b *Builder) record(block *BlockID, column ID) ([]byte, Encoded) {
	data := b.Append(nil, int(block.Entries))
	dst := make([]byte, 0, headerSize+len(b.numbers)+len(data)+recordAlign)
	dst = appendHeader(dst, block, column, uint32(len(b.numbers)), uint32(len(data)), b.kind)
	dst = append(append(dst, b.numbers...), data...)
	return dst[:(len(dst)+recordAlign-1)/recordAlign*recordAlign], Encoded{Data: data, kind: b.kind, numbers: b.numbers}
}

func appendHeader(dst []byte, block *BlockID, column ID, numbers, data uint32, kind Kind) []byte {
	le := binary.LittleEndian
	dst = le.AppendUint64(dst, uint64(column))
	dst = block.append(dst)
	dst = le.AppendUint32(dst, numbers)
	dst = le.AppendUint32(dst, data)
	return le.AppendUint32(dst, uint32(kind))
}

// open returns the column in a record of a pinned segment. ok is false if the column was refused, or if the
// record is that of another column, after a hash collision.
func open(pins *mapped.Pins, seg *mapped.Segment, at int, block *BlockID, column ID) (e Encoded, ok bool) {
	le, data := binary.LittleEndian, seg.Data[at:]
	var scratch [blockIDSize]byte
	if ID(le.Uint64(data)) != column || string(data[8:8+blockIDSize]) != string(block.append(scratch[:0])) {
		return e, false
	}
	rest := data[8+blockIDSize:]
	numbers, size, kind := le.Uint32(rest), le.Uint32(rest[4:]), Kind(le.Uint32(rest[8:]))
	if size == noColumn {
		return e, false
	}
	rest = pins.Keep(seg, data[headerSize:][:numbers+size])
	return Encoded{Data: rest[numbers:][:size], kind: kind, numbers: rest[:numbers]}, true
}
