package skipindex

import (
	"encoding/binary"
	"runtime"
	"slices"
	"strings"
	"unsafe"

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
	name   string
	column ColumnBuilder
	// next is the entry behind the last one that has the name.
	next int
	// stored is set if the encoded names have the column.
	stored bool
}

func (t *nameTable) reset() {
	t.names = t.names[:0]
	clear(t.byName)
}

// add adds the pair of entry i. It reports whether the pair is new.
func (t *nameTable) add(i int, p model.Pair) bool {
	v := t.byName[p.Name]
	if v == nil {
		if t.byName == nil {
			t.byName = map[string]*nameValues{}
		}
		v = &nameValues{name: p.Name}
		t.byName[p.Name] = v
		t.names = append(t.names, v)
	}
	if v.next > i && p.Value == "" {
		return false // The entry has the name twice. As in queries, the last value that is not empty counts.
	}
	v.next = i + 1
	return v.column.Set(i, p.Value)
}

// appendTo encodes the names: uv number of names, and for each one a section with the name and a section with its
// column, which is empty if there is none.
func (t *nameTable) appendTo(dst []byte, entries int, columns bool) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(t.names)))
	var column []byte
	for _, v := range t.names {
		dst = appendSection(dst, []byte(v.name))
		column = column[:0]
		if v.stored = columns && v.column.Values() <= maxValues; v.stored {
			column = v.column.Append(column, entries)
		}
		dst = appendSection(dst, column)
	}
	return dst
}

// Columns decodes the columns of the names that want accepts, all if it is nil. complete is false if one of them is not
// stored as a column, or if the block has no columns. It reuses the memory of earlier columns. The values, and the
// argument of want, point into the block.
func (b *Block) Columns(reused []Column, want func(name string) bool) (columns []Column, complete bool) {
	defer runtime.KeepAlive(b)
	columns = reused[:0]
	complete = b.eachName(func(name, section []byte) bool {
		if want != nil && !want(view(name)) {
			return true
		}
		columns = slices.Grow(columns, 1)[:len(columns)+1]
		c := &columns[len(columns)-1]
		if c.Name != view(name) {
			c.Name = string(name)
		}
		return c.Decode(section, b.Entries) && len(c.Values) <= maxValues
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
	return b.eachName(func(name, section []byte) bool { return len(section) > 0 || want != nil && !want(view(name)) })
}

// EachMetadata calls fn with each name of metadata and its column, which is valid during the call. Its values are nil if
// the name has no column. It reports false if the block does not have the names.
func (b *Block) EachMetadata(fn func(*Column)) bool {
	defer runtime.KeepAlive(b)
	return b.eachName(func(name, section []byte) bool {
		c := Column{Name: string(name)}
		if _, ok := c.decodeDictionary(section); !ok {
			c.Values = nil
		}
		fn(&c)
		return true
	})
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
		if !ok || !isAttributeProfile(section) && !fn(name, section) {
			return false
		}
	}
	return len(rest) == 0
}

// view returns a string that shares the memory of b.
func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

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
