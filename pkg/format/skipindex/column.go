package skipindex

import (
	"encoding/binary"
	"hash/maphash"
	"slices"
)

// Column has the values that a name of metadata or a field has in the entries of a block. In skip indexes and in the
// cache of columns it is encoded as a dictionary of the values, and the packed number of each entry's value. Numeric
// fields may also be encoded as decimals (decimals.go).
type Column struct {
	Name string
	// Values are the distinct values.
	Values []string
	// Index has the number of each entry's value in Values plus one; 0 is none.
	Index []uint64
	// text has the values of a column of decimals.
	text []byte
}

// Decode decodes the column of a block with so many entries, and reports whether it is valid. It reuses the slices of
// c. The values point into data, or into memory of c.
func (c *Column) Decode(data []byte, entries int) bool {
	if IsDecimals(data) {
		return c.decodeDecimals(data) && len(c.Index) == entries
	}
	rest, ok := c.decodeDictionary(data)
	if ok {
		c.Index, ok = readPacked(c.Index[:0], rest, entries)
	}
	return ok && (entries == 0 || slices.Max(c.Index) <= uint64(len(c.Values)))
}

// DecodeValues is Decode for the values alone. It leaves Index undefined.
func (c *Column) DecodeValues(data []byte) bool {
	if IsDecimals(data) {
		return c.decodeDecimals(data)
	}
	_, ok := c.decodeDictionary(data)
	return ok
}

// decodeDictionary decodes the values, and returns the packed numbers of the entries.
func (c *Column) decodeDictionary(data []byte) (rest []byte, ok bool) {
	count, n := binary.Uvarint(data)
	if n <= 0 || count > uint64(len(data)) {
		return nil, false
	}
	c.Values, rest = slices.Grow(c.Values[:0], int(count)), data[n:]
	for range count {
		var value []byte
		if value, rest, ok = cutSection(rest); !ok {
			return nil, false
		}
		c.Values = append(c.Values, view(value))
	}
	return rest, true
}

// ConstantColumn returns the encoded column of so many entries that all have one value.
func ConstantColumn(value string, entries int) []byte {
	return appendConstantColumn(nil, value, entries)
}

func appendConstantColumn(dst []byte, value string, entries int) []byte {
	dst = appendSection(append(dst, 1), []byte(value))
	for ; entries > 0; entries -= packedGroup {
		dst = append(dst, 1, 0) // the least number, and no bits
	}
	return dst
}

// ConstantValue returns the value of an encoded column that has only one. The value points into the column.
func ConstantValue(column []byte) (value string, ok bool) {
	if len(column) == 0 || column[0] != 1 {
		return "", false
	}
	section, _, ok := cutSection(column[1:])
	return view(section), ok
}

// ColumnBuilder builds a column. Its zero value is an empty column.
type ColumnBuilder struct {
	// text has the values as sections, and spans has the position of each value in it.
	text  []byte
	spans []span
	// table is a hash table of the numbers of values, with linear probing. It is empty while there are few values.
	table []uint32
	// cells are the entries that have a value.
	cells []cell
}

type span struct{ from, to uint32 }

type cell struct{ entry, number uint32 }

// valueSeed keeps senders from choosing values that collide.
var valueSeed = maphash.MakeSeed()

// linearValues is the number of values up to which comparing all of them is faster than hashing.
const linearValues = 4

// Reset begins a new column.
func (b *ColumnBuilder) Reset() {
	b.text, b.spans, b.table, b.cells = b.text[:0], b.spans[:0], b.table[:0], b.cells[:0]
}

// Set gives an entry a value, and reports whether the value is new. A later call for the same entry replaces it.
func (b *ColumnBuilder) Set(entry int, value string) (added bool) {
	number, count := uint32(0), len(b.spans)
	if n := len(b.cells); n > 0 && b.Value(int(b.cells[n-1].number)) == value {
		number = b.cells[n-1].number
	} else {
		number = b.numberOf(value)
	}
	b.cells = append(b.cells, cell{uint32(entry), number})
	return len(b.spans) > count
}

// numberOf returns the number of a value, and adds the value if it is new.
func (b *ColumnBuilder) numberOf(value string) uint32 {
	if len(b.spans) <= linearValues {
		for i := range b.spans {
			if b.Value(i+1) == value {
				return uint32(i + 1)
			}
		}
		return b.add(value)
	}
	if 2*len(b.spans) >= len(b.table) {
		b.growTable()
	}
	place := b.placeOf(value)
	if *place == 0 {
		*place = b.add(value)
	}
	return *place
}

func (b *ColumnBuilder) add(value string) uint32 {
	b.text = binary.AppendUvarint(b.text, uint64(len(value)))
	from := len(b.text)
	b.text = append(b.text, value...)
	b.spans = append(b.spans, span{uint32(from), uint32(len(b.text))})
	return uint32(len(b.spans))
}

// placeOf returns the place in the table that has the number of a value, or that is free for it.
func (b *ColumnBuilder) placeOf(value string) *uint32 {
	mask := uint64(len(b.table) - 1)
	for i := maphash.String(valueSeed, value); ; i++ {
		if place := &b.table[i&mask]; *place == 0 || b.Value(int(*place)) == value {
			return place
		}
	}
}

func (b *ColumnBuilder) growTable() {
	size := max(256, 8*len(b.table))
	b.table = slices.Grow(b.table[:0], size)[:size]
	clear(b.table)
	for i := range b.spans {
		*b.placeOf(b.Value(i + 1)) = uint32(i + 1)
	}
}

// Values returns the number of distinct values.
func (b *ColumnBuilder) Values() int { return len(b.spans) }

// Value returns the value with a number, from 1. It is valid until Reset.
func (b *ColumnBuilder) Value(number int) string {
	s := b.spans[number-1]
	value := b.text[s.from:s.to]
	return view(value)
}

// DictionaryBytes returns the encoded size of the values.
func (b *ColumnBuilder) DictionaryBytes() int { return len(b.text) }

// Append appends the encoded column of a block with so many entries.
func (b *ColumnBuilder) Append(dst []byte, entries int) []byte {
	numbers := scratchNumbers.Get().(*[]uint64)
	defer scratchNumbers.Put(numbers)
	index := slices.Grow((*numbers)[:0], entries)[:entries]
	*numbers = index
	clear(index)
	for _, c := range b.cells {
		index[c.entry] = uint64(c.number)
	}
	dst = binary.AppendUvarint(dst, uint64(len(b.spans)))
	return appendPacked(append(dst, b.text...), index)
}
