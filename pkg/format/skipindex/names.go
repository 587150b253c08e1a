package skipindex

import (
	"encoding/binary"
	"runtime"
	"slices"
	"strings"

	"logstore/pkg/model"
)

// maxValues is the maximum cardinality of a metadata name in a block that is stored as a column.
const maxValues = 255

// nameTable collects the metadata of a block for Build.
type nameTable struct {
	names  []*nameValues
	byName map[string]*nameValues
}

// nameValues are the values of one name.
type nameValues struct {
	name string
	// numbers maps values to their numbers, from 1. Values beyond maxValues are in this map only.
	numbers map[string]uint64
	values  []string
	// index has the number of each entry's value, 0 for none, up to the last entry with a value.
	index []uint64
}

func (t *nameTable) reset() {
	t.names = t.names[:0]
	clear(t.byName)
}

// add adds the pair of entry i of n. It reports whether the pair is new.
func (t *nameTable) add(i, n int, p model.Pair) bool {
	v := t.byName[p.Name]
	if v == nil {
		if t.byName == nil {
			t.byName = map[string]*nameValues{}
		}
		v = &nameValues{name: p.Name, numbers: map[string]uint64{}, index: make([]uint64, 0, n)}
		t.byName[p.Name] = v
		t.names = append(t.names, v)
	}
	number, known := v.numbers[p.Value]
	if !known {
		number = uint64(len(v.numbers) + 1)
		v.numbers[p.Value] = number
		if number <= maxValues {
			v.values = append(v.values, p.Value)
		}
	}
	if len(v.index) > i { // the entry has the name twice: as in queries, the last value that is not empty counts
		if p.Value != "" {
			v.index[i] = number
		}
	} else if number <= maxValues {
		for len(v.index) < i {
			v.index = append(v.index, 0)
		}
		v.index = append(v.index, number)
	}
	return !known
}

// appendTo encodes the names: uv number of names, and for each one a section with the name and a section with its
// column, which is empty if there is none. A column is dictionary encoded: uv number of values, a section for each, and
// the bit-packed numbers of the entries' values.
func (t *nameTable) appendTo(dst []byte, entries int, columns bool) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(t.names)))
	var column []byte
	for _, v := range t.names {
		dst = appendSection(dst, []byte(v.name))
		column = column[:0]
		if columns && len(v.numbers) <= maxValues {
			for len(v.index) < entries {
				v.index = append(v.index, 0)
			}
			column = binary.AppendUvarint(column, uint64(len(v.values)))
			for _, value := range v.values {
				column = appendSection(column, []byte(value))
			}
			column = appendPacked(column, v.index)
		}
		dst = appendSection(dst, column)
	}
	return dst
}

// Column has the values of one metadata name.
type Column struct {
	Name string
	// Values are the distinct values.
	Values []string
	// Index has the number of each entry's value in Values plus one; 0 is none.
	Index []uint64
}

// Columns decodes the columns of the names that want accepts, all if it is nil. complete is false if one of them is not
// stored as a column, or if the block has no columns. The result shares no memory with the block.
func (b *Block) Columns(want func(name string) bool) (columns []Column, complete bool) {
	defer runtime.KeepAlive(b)
	complete = b.eachName(func(name, section []byte) bool {
		if want != nil && !want(string(name)) {
			return true
		}
		c, ok := readColumn(section, b.Entries)
		c.Name = string(name)
		columns = append(columns, c)
		return ok
	})
	if !complete {
		return nil, false
	}
	slices.SortFunc(columns, func(x, y Column) int { return strings.Compare(x.Name, y.Name) })
	return columns, true
}

// HasColumns reports whether the metadata of the names that want accepts is stored as columns; see Columns.
func (b *Block) HasColumns(want func(name string) bool) bool {
	defer runtime.KeepAlive(b)
	return b.eachName(func(name, section []byte) bool { return len(section) > 0 || want != nil && !want(string(name)) })
}

// eachName calls fn with each metadata name and its column, which may be empty. It returns false if fn does, or if the
// block has no valid names.
func (b *Block) eachName(fn func(name, section []byte) bool) bool {
	rest, ok := b.nameSection()
	count, n := binary.Uvarint(rest)
	if !ok || n <= 0 || count > uint64(len(rest)) {
		return false
	}
	rest = rest[n:]
	for range count {
		var name, section []byte
		if name, rest, ok = cutSection(rest); ok {
			section, rest, ok = cutSection(rest)
		}
		if !ok || !fn(name, section) {
			return false
		}
	}
	return len(rest) == 0
}

// nameSection returns the bytes after times and lengths.
func (b *Block) nameSection() ([]byte, bool) {
	if len(b.columns) == 0 {
		return nil, false
	}
	_, rest, ok := cutSection(b.columns[1:])
	if ok {
		_, rest, ok = cutSection(rest)
	}
	return rest, ok
}

func readColumn(section []byte, entries int) (c Column, ok bool) {
	count, n := binary.Uvarint(section)
	if n <= 0 || count > maxValues || count > uint64(len(section)) {
		return c, false
	}
	rest := section[n:]
	for range count {
		var value []byte
		if value, rest, ok = cutSection(rest); !ok {
			return c, false
		}
		c.Values = append(c.Values, string(value))
	}
	if c.Index, ok = readPacked(nil, rest, entries); !ok {
		return c, false
	}
	for _, x := range c.Index {
		if x > count {
			return c, false
		}
	}
	return c, true
}
