package column

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"logstore/internal/decbuf"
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
		c.Index, ok = ReadPacked(c.Index[:0], rest, entries)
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
		if value, rest, ok = decbuf.CutSection(rest); !ok {
			return nil, false
		}
		c.Values = append(c.Values, view(value))
	}
	return rest, true
}

// AppendConstant appends the encoded column of so many entries that all have one value.
func AppendConstant(dst []byte, value string, entries int) []byte {
	dst = decbuf.AppendString(append(dst, 1), value)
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
	section, _, ok := decbuf.CutSection(column[1:])
	return view(section), ok
}

// OfPasses returns the encoded column in which the lines of the sets that pass have the empty value. sets has the
// number of each line's set, and passes has 1 for each set that passes, else 0.
func OfPasses(sets []uint32, passes []byte) []byte {
	dst := make([]byte, 0, 8+len(sets)/8+2*len(sets)/packedGroup)
	dst = decbuf.AppendString(append(dst, 1), "")
	for group := range slices.Chunk(sets, packedGroup) {
		dst = append(dst, 0, 1) // the least number, and one bit for each line
		for ; len(group) >= 8; group = group[8:] {
			dst = append(dst, passes[group[0]]|passes[group[1]]<<1|passes[group[2]]<<2|passes[group[3]]<<3|
				passes[group[4]]<<4|passes[group[5]]<<5|passes[group[6]]<<6|passes[group[7]]<<7)
		}
		if len(group) > 0 {
			last := byte(0)
			for i, set := range group {
				last |= passes[set] << i
			}
			dst = append(dst, last)
		}
	}
	return dst
}

// view returns a string that shares the memory of b.
func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// zeroed returns n zero elements, in the memory of s if it has room.
func zeroed[T any](s []T, n int) []T { return append(s[:0], make([]T, n)...) }
