package skipindex

import (
	"encoding/binary"
	"slices"
	"strings"
	"unsafe"

	"logstore/internal/decbuf"
	"logstore/pkg/format/skipindex/column"
)

// Columns decodes the columns of the names that want accepts, all if it is nil. complete is false if one of them is not
// stored as a column, or if the block has no columns. It reuses the memory of earlier columns. The values, and the
// argument of want, point into the block.
func (b *Block) Columns(reused []column.Column, want func(name string) bool) (columns []column.Column, complete bool) {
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
		return c.Decode(section, b.Entries)
	})
	if !complete {
		return nil, false
	}
	slices.SortFunc(columns, func(x, y column.Column) int { return strings.Compare(x.Name, y.Name) })
	return columns, true
}

// HasColumns reports whether the metadata of the names that want accepts is stored as columns; see Columns.
func (b *Block) HasColumns(want func(name string) bool) bool {
	return b.eachName(func(name, section []byte) bool { return len(section) > 0 || want != nil && !want(view(name)) })
}

// EachMetadata calls fn with each name of metadata and its column, which is valid during the call. Its values are nil if
// the name has no column. It reports false if the block does not have the names.
func (b *Block) EachMetadata(fn func(*column.Column)) bool {
	return b.eachName(func(name, section []byte) bool {
		c := column.Column{Name: string(name)}
		if !c.DecodeValues(section) {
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
		if name, rest, ok = decbuf.CutSection(rest); ok {
			section, rest, ok = decbuf.CutSection(rest)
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
	_, rest, ok := decbuf.CutSection(b.columns[1:])
	if ok {
		_, rest, ok = decbuf.CutSection(rest)
	}
	return rest, ok
}
