package skipindex

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"logstore/internal/decbuf"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex/column"
	"logstore/pkg/model"
)

// nameTable collects the metadata of a block for Build. Its memory is reused.
type nameTable struct {
	// names are in the order of their first use. Those beyond the length are spare.
	names  []*nameValues
	byName map[string]*nameValues
	// pairs counts the pairs of all entries.
	pairs int64
	// last has the names of the last entry. The next one mostly has the same.
	last []*nameValues
	// ranked is scratch memory for encode.
	ranked []*nameValues
}

// nameValues are the values of one name.
type nameValues struct {
	name   string
	column column.Builder
	// next is the entry behind the last one that has the name.
	next int
	// constant is set as long as the entries before next all have the same value. Only the first of them is in column.
	constant bool
	first    string
	// encoded is the column. It is empty if there is no room for it.
	encoded []byte
	// rank and room are the claim of the column while the names are encoded.
	rank int
	room int
}

func (v *nameValues) stored() bool { return len(v.encoded) > 0 }

// maxSpareNames bounds the names whose buffers are kept for the next block.
const maxSpareNames = 256

func (t *nameTable) reset() {
	if len(t.names) > maxSpareNames {
		*t = nameTable{}
	}
	t.names, t.last, t.pairs = t.names[:0], t.last[:0], 0
	clear(t.byName)
}

// add adds the pairs of entry i, and returns the length of their names and values.
func (t *nameTable) add(i int, pairs []model.Pair) (size int64) {
	t.pairs += int64(len(pairs))
	for k := range pairs {
		p := &pairs[k]
		size += int64(len(p.Name) + len(p.Value))
		if k == len(t.last) {
			t.last = append(t.last, t.find(p.Name))
		} else if t.last[k].name != p.Name {
			t.last[k] = t.find(p.Name)
		}

		if v := t.last[k]; v.constant && v.next == i && v.first == p.Value {
			v.next++
		} else {
			v.set(i, p.Value)
		}
	}
	return size
}

// find returns the values of a name, and adds the name if it is new.
func (t *nameTable) find(name string) *nameValues {
	if v := t.byName[name]; v != nil {
		return v
	}
	if t.byName == nil {
		t.byName = map[string]*nameValues{}
	}
	t.names = slices.Grow(t.names, 1)[:len(t.names)+1]
	place := &t.names[len(t.names)-1]
	if *place == nil {
		*place = new(nameValues)
	}
	v := *place
	// The table outlives the block, whose memory it must not hold.
	if v.name != name {
		v.name = strings.Clone(name)
	}
	v.column.Reset()
	v.next, v.constant, v.encoded = 0, false, v.encoded[:0]
	t.byName[v.name] = v
	return v
}

func (v *nameValues) set(i int, value string) {
	if v.next > i && value == "" {
		return // The entry has the name twice. As in queries, the last value that is not empty counts.
	}
	v.expand()
	v.column.Set(i, value)
	if v.next == 0 && i == 0 {
		v.constant, v.first = true, v.column.Value(1)
	}
	v.next = i + 1
}

// expand gives the column the entries that were only counted.
func (v *nameValues) expand() {
	if v.constant {
		v.column.Repeat(1, v.next, 1)
	}
	v.constant = false
}

// encodeColumn encodes the column of a block with so many entries.
func (v *nameValues) encodeColumn(entries int) {
	if v.constant && v.next == entries {
		v.encoded = column.AppendConstant(v.encoded[:0], v.first, entries)
		return
	}
	v.expand()
	v.encoded = v.column.Append(v.encoded[:0], entries)
}

// encode returns the names with as many columns as fit into room, or nil if not even the names fit: uv number of
// names, and for each one a section with the name and a section with its column, which is empty if there is none.
//
// The level comes first, because Grafana counts by it with every search. The others follow by their size, so a name
// with many values costs the other names nothing. Columns of IDs come last, and only as far as idRoom reaches: the
// Bloom filter serves most queries of IDs.
func (t *nameTable) encode(entries, room, idRoom int) []byte {
	size := decbuf.UvarintLen(len(t.names))
	for _, v := range t.names {
		size += decbuf.UvarintLen(len(v.name)) + len(v.name) + 1
	}
	if size > room {
		return nil
	}

	t.ranked = t.ranked[:0]
	for _, v := range t.names {
		v.rank, v.room = otherRank, room
		if v.name == logline.DetectedLevel {
			v.rank = levelRank
		} else if v.holdsIDs(entries) {
			v.rank, v.room = idRank, idRoom
		}
		if size+v.column.DictionaryBytes() <= v.room {
			v.encodeColumn(entries)
			t.ranked = append(t.ranked, v)
		}
	}
	slices.SortStableFunc(t.ranked, func(x, y *nameValues) int {
		return cmp.Or(cmp.Compare(x.rank, y.rank), cmp.Compare(len(x.encoded), len(y.encoded)))
	})
	for _, v := range t.ranked {
		if more := decbuf.UvarintLen(len(v.encoded)) - 1 + len(v.encoded); size+more <= v.room {
			size += more
		} else {
			v.encoded = v.encoded[:0]
		}
	}

	dst := binary.AppendUvarint(make([]byte, 0, size), uint64(len(t.names)))
	for _, v := range t.names {
		dst = appendSection(appendSection(dst, []byte(v.name)), v.encoded)
	}
	return dst
}

// The ranks of columns, in the order in which they get room.
const (
	levelRank = iota
	otherRank
	idRank
)

// holdsIDs reports whether a name has many values, which seldom repeat and are no measurements.
func (v *nameValues) holdsIDs(entries int) bool {
	const fewValues, repeats, longestMeasurement = 32, 32, 12
	if v.column.Values() <= max(fewValues, entries/repeats) {
		return false
	}
	return !column.FitsDecimals(v.column.Value(1)) || len(v.column.Value(1)) > longestMeasurement
}
