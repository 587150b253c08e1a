package column

import (
	"encoding/binary"
	"hash/maphash"
	"slices"
	"sync"
)

// Builder builds a column. Its zero value is an empty column. With Number and Value alone it is a dictionary
// of texts.
type Builder struct {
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

var scratchNumbers = sync.Pool{New: func() any { return new([]uint64) }}

// valueSeed keeps senders from choosing values that collide.
var valueSeed = maphash.MakeSeed()

// linearValues is the number of values up to which comparing all of them is faster than hashing.
const linearValues = 4

// Reset begins a new column.
func (b *Builder) Reset() {
	b.text, b.spans, b.table, b.cells = b.text[:0], b.spans[:0], b.table[:0], b.cells[:0]
}

// Set gives an entry a value, and reports whether the value is new. A later call for the same entry replaces it.
func (b *Builder) Set(entry int, value string) (added bool) {
	number, count := uint32(0), len(b.spans)
	if n := len(b.cells); n > 0 && b.Value(int(b.cells[n-1].number)) == value {
		number = b.cells[n-1].number
	} else {
		number = b.Number(value)
	}
	b.cells = append(b.cells, cell{uint32(entry), number})
	return len(b.spans) > count
}

// Repeat gives the entries from first up to end the value with a number, from 1.
func (b *Builder) Repeat(first, end, number int) {
	for entry := first; entry < end; entry++ {
		b.cells = append(b.cells, cell{uint32(entry), uint32(number)})
	}
}

// Number returns the number of a value, and adds the value if it is new.
func (b *Builder) Number(value string) uint32 {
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

func (b *Builder) add(value string) uint32 {
	b.text = binary.AppendUvarint(b.text, uint64(len(value)))
	from := len(b.text)
	b.text = append(b.text, value...)
	b.spans = append(b.spans, span{uint32(from), uint32(len(b.text))})
	return uint32(len(b.spans))
}

// placeOf returns the place in the table that has the number of a value, or that is free for it.
func (b *Builder) placeOf(value string) *uint32 {
	mask := uint64(len(b.table) - 1)
	for i := maphash.String(valueSeed, value); ; i++ {
		if place := &b.table[i&mask]; *place == 0 || b.Value(int(*place)) == value {
			return place
		}
	}
}

func (b *Builder) growTable() {
	size := max(256, 8*len(b.table))
	b.table = slices.Grow(b.table[:0], size)[:size]
	clear(b.table)
	for i := range b.spans {
		*b.placeOf(b.Value(i + 1)) = uint32(i + 1)
	}
}

// Values returns the number of distinct values.
func (b *Builder) Values() int { return len(b.spans) }

// Value returns the value with a number, from 1. It is valid until Reset.
func (b *Builder) Value(number int) string {
	s := b.spans[number-1]
	value := b.text[s.from:s.to]
	return view(value)
}

// DictionaryBytes returns the encoded size of the values.
func (b *Builder) DictionaryBytes() int { return len(b.text) }

// Append appends the encoded column of a block with so many entries.
func (b *Builder) Append(dst []byte, entries int) []byte {
	numbers := scratchNumbers.Get().(*[]uint64)
	defer scratchNumbers.Put(numbers)
	index := slices.Grow((*numbers)[:0], entries)[:entries]
	*numbers = index
	clear(index)
	for _, c := range b.cells {
		index[c.entry] = uint64(c.number)
	}
	dst = binary.AppendUvarint(dst, uint64(len(b.spans)))
	return AppendPacked(append(dst, b.text...), index)
}
