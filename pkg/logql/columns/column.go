package columns

import (
	"encoding/binary"
	"math"
	"strings"
	"unsafe"
)

// Column is the values of one field in the entries of a block. It aliases the memory of the cache: its strings are
// valid as long as the Column is reachable.
type Column struct {
	// values is the number of distinct values. Value 0 is that of entries without the field.
	values, entries int
	// width is the number of bytes of the index for each entry; 0 if all entries have the same value.
	width int
	// kind is the kind of numbers.
	kind                               Kind
	counts, ends, numbers, text, index []byte
	// owner keeps the memory reachable.
	owner any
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

// The layout of a record: header, a count for "no value" and for each value, the end of each value's text, each value
// as a number if the column has a Kind, the index, the texts. Numbers are little-endian. The header has the column's
// ID, the block's, the length of the record, the number of values, the width of the index, and in the same number the
// Kind.
const (
	headerSize = 8 + blockIDSize + 12
	kindShift  = 8
	// noColumn is the number of values in the record of a refused column.
	noColumn = math.MaxUint32
)

// Values returns the number of distinct values.
func (c *Column) Values() int { return c.values }

// Count returns the number of entries with value i; value 0 is that of entries without the field.
func (c *Column) Count(i int) int { return int(binary.LittleEndian.Uint32(c.counts[4*i:])) }

// Value returns value i, from 1 on.
func (c *Column) Value(i int) string {
	from := uint32(0)
	if i > 1 {
		from = binary.LittleEndian.Uint32(c.ends[4*i-8:])
	}
	text := c.text[from:binary.LittleEndian.Uint32(c.ends[4*i-4:])]
	return unsafe.String(unsafe.SliceData(text), len(text))
}

// Kind returns the numeric type of the values.
func (c *Column) Kind() Kind { return c.kind }

// Number returns value i as a number, from 1 on, if the column has a Kind.
func (c *Column) Number(i int) float64 {
	return math.Float64frombits(binary.LittleEndian.Uint64(c.numbers[8*i-8:]))
}

// At returns the index of the value of entry i, 0 for none.
func (c *Column) At(i int) int {
	switch c.width {
	case 1:
		return int(c.index[i])
	case 2:
		return int(binary.LittleEndian.Uint16(c.index[2*i:]))
	case 4:
		return int(binary.LittleEndian.Uint32(c.index[4*i:]))
	}
	return c.only()
}

// Uniform reports whether all entries have the same value, or none.
func (c *Column) Uniform() bool { return c.width == 0 }

// only returns the value of all entries of a Uniform column.
func (c *Column) only() int {
	if c.values == 0 || c.Count(0) > 0 {
		return 0
	}
	return 1
}

// Combine adds the column to a combined key for each entry: it multiplies the key by the number of values, "no value"
// included, and adds the value of the entry. A Uniform column does not change the keys.
func (c *Column) Combine(numbers []uint64) {
	n := uint64(c.values) + 1
	switch c.width {
	case 0:
	case 1:
		for i, v := range c.index[:len(numbers)] {
			numbers[i] = numbers[i]*n + uint64(v)
		}
	default:
		for i := range numbers {
			numbers[i] = numbers[i]*n + uint64(c.At(i))
		}
	}
}

// CombineClasses is Combine with the class of each value, one of n, instead of the value.
func (c *Column) CombineClasses(numbers []uint64, classes []uint32, n int) {
	size := uint64(n)
	switch c.width {
	case 1:
		for i, v := range c.index[:len(numbers)] {
			numbers[i] = numbers[i]*size + uint64(classes[v])
		}
	default:
		for i := range numbers {
			numbers[i] = numbers[i]*size + uint64(classes[c.At(i)])
		}
	}
}

// Builder builds a column from the values of the entries, in their order.
type Builder struct {
	known  map[string]uint32
	values []string
	// counts begins with the number of entries without the field.
	counts []uint32
	index  []uint32
	// bytes is the total length of the values.
	bytes  int
	lastAt uint32
	// kind is the kind of numbers.
	kind    Kind
	numbers []float64
}

// Reset begins a new column.
func (b *Builder) Reset() {
	if b.known == nil {
		b.known = map[string]uint32{}
	}
	clear(b.known)
	clear(b.values)
	b.values, b.counts, b.index = b.values[:0], append(b.counts[:0], 0), b.index[:0]
	b.bytes, b.lastAt, b.kind, b.numbers = 0, 0, Texts, b.numbers[:0]
}

// Convert stores the values as numbers as well, if number can parse each of them. It reports whether it did.
func (b *Builder) Convert(kind Kind, number func(value string) (float64, error)) bool {
	b.numbers = b.numbers[:0]
	for _, v := range b.values {
		n, err := number(v)
		if err != nil {
			b.numbers = b.numbers[:0]
			return false
		}
		b.numbers = append(b.numbers, n)
	}
	b.kind = kind
	return len(b.values) > 0
}

// None adds an entry without the field.
func (b *Builder) None() {
	b.counts[0]++
	b.index = append(b.index, 0)
}

// Add adds an entry with a value, which it copies if it is new.
func (b *Builder) Add(value string) {
	if b.lastAt == 0 || value != b.values[b.lastAt-1] {
		at, ok := b.known[value]
		if !ok {
			value = strings.Clone(value)
			b.values, b.counts = append(b.values, value), append(b.counts, 0)
			b.bytes += len(value)
			at = uint32(len(b.values))
			b.known[value] = at
		}
		b.lastAt = at
	}
	b.counts[b.lastAt]++
	b.index = append(b.index, b.lastAt)
}

// width returns the number of bytes of the index for each entry.
func (b *Builder) width() int {
	switch n := len(b.counts); {
	case n == 1 || n == 2 && b.counts[0] == 0:
		return 0
	case n <= 1<<8:
		return 1
	case n <= 1<<16:
		return 2
	}
	return 4
}

// size returns the length of the record.
func (b *Builder) size() int {
	return align(headerSize + 4*len(b.counts) + 4*len(b.values) + 8*len(b.numbers) + b.width()*len(b.index) + b.bytes)
}

func align(n int) int { return (n + 7) &^ 7 }

// appendTo encodes the record of a column.
func (b *Builder) appendTo(dst []byte, block *BlockID, column ID) []byte {
	size, begin, width := b.size(), len(dst), b.width()
	le := binary.LittleEndian
	dst = appendHeader(dst, block, column, size, uint32(len(b.values)), width|int(b.kind)<<kindShift)
	for _, n := range b.counts {
		dst = le.AppendUint32(dst, n)
	}
	end := 0
	for _, v := range b.values {
		end += len(v)
		dst = le.AppendUint32(dst, uint32(end))
	}
	for _, n := range b.numbers {
		dst = le.AppendUint64(dst, math.Float64bits(n))
	}
	switch width {
	case 1:
		for _, at := range b.index {
			dst = append(dst, byte(at))
		}
	case 2:
		for _, at := range b.index {
			dst = le.AppendUint16(dst, uint16(at))
		}
	case 4:
		for _, at := range b.index {
			dst = le.AppendUint32(dst, at)
		}
	}
	for _, v := range b.values {
		dst = append(dst, v...)
	}
	return append(dst, make([]byte, begin+size-len(dst))...)
}

func appendHeader(dst []byte, block *BlockID, column ID, size int, values uint32, width int) []byte {
	le := binary.LittleEndian
	dst = le.AppendUint64(dst, uint64(column))
	dst = block.append(dst)
	dst = le.AppendUint32(dst, uint32(size))
	dst = le.AppendUint32(dst, values)
	return le.AppendUint32(dst, uint32(width))
}

// open decodes the record at the beginning of data. ok is false if it is that of another column, after a hash
// collision. A nil Column with ok was refused.
func open(data []byte, block *BlockID, column ID, owner any) (c *Column, ok bool) {
	le := binary.LittleEndian
	var scratch [blockIDSize]byte
	if ID(le.Uint64(data)) != column || string(data[8:8+blockIDSize]) != string(block.append(scratch[:0])) {
		return nil, false
	}
	rest := data[8+blockIDSize:]
	size, values, width := int(le.Uint32(rest)), le.Uint32(rest[4:]), int(le.Uint32(rest[8:]))
	if values == noColumn {
		return nil, true
	}
	c = &Column{values: int(values), entries: int(block.Entries), width: width & (1<<kindShift - 1), kind: Kind(width >> kindShift), owner: owner}
	rest = data[headerSize:size]
	c.counts, rest = rest[:4*values+4], rest[4*values+4:]
	c.ends, rest = rest[:4*values], rest[4*values:]
	if c.kind != Texts {
		c.numbers, rest = rest[:8*values], rest[8*values:]
	}
	c.index, c.text = rest[:c.width*c.entries], rest[c.width*c.entries:]
	return c, true
}
