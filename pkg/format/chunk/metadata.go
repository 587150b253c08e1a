package chunk

import (
	"encoding/binary"
	"math/bits"
	"slices"

	"logstore/pkg/model"
)

// A line of OpenTelemetry has dozens of pairs, and its neighbors have the same names. So what follows from a name is
// worked out once for each symbol, and a reader that wants a few names passes over the other pairs.

// MetadataReader reads the metadata of entries. Its zero value reads all pairs. It is not safe for concurrent use.
type MetadataReader struct {
	// Want selects pairs by their label names. It is nil for all pairs, and must not change after the first Read.
	Want func(name string) bool

	// names is a direct-mapped cache of the symbols of table. Entries of an earlier generation are void.
	names      *[nameSlots]cachedName
	table      *Symbols
	generation uint32
}

// nameSlots is the size of the cache. Symbols are numbered in the order of first use, so most names have low numbers.
const nameSlots = 256

// cachedName is what a MetadataReader knows of a symbol that is used as a name.
type cachedName struct {
	generation uint32
	symbol     uint32
	// follows is a symbol whose name is known to be less, plus one.
	follows uint32
	// valid is set if the symbol is a label name as it is.
	valid  bool
	wanted bool
}

// Read appends the wanted metadata of entry i of a decoded batch to dst, as Batch.Metadata describes it.
func (r *MetadataReader) Read(b *Batch, i int, dst []model.Pair) []model.Pair {
	if b.Meta == nil {
		return dst
	}
	if r.table != b.Symbols {
		r.use(b.Symbols)
	}

	buf, texts, begin := b.Buf, b.Symbols.strings, len(dst)
	pairs, at := refAt(buf, int(b.Meta[i]))
	last := uint32(0) // the name at the end of dst, plus one
	for range pairs {
		var name, value uint32
		if name, value = uint32(buf[at]), uint32(buf[at+1]); name|value < 0x80 {
			at += 2
		} else {
			name, at = refAt(buf, at)
			value, at = refAt(buf, at)
		}
		c := &r.names[name%nameSlots]
		if c.generation != r.generation || c.symbol != name {
			*c = r.lookUp(name)
		}
		if !c.wanted {
			continue
		}

		p := model.Pair{Name: texts[name], Value: texts[value]}
		if !c.valid {
			p.Name = r.table.name(uint64(name))
		}
		if len(dst) > begin && c.follows != last {
			if p.Name <= dst[len(dst)-1].Name {
				dst = insertPair(dst, begin, p)
				continue
			}
			c.follows = last
		}
		dst, last = append(dst, p), name+1
	}
	return dst
}

// use voids the cache for another table.
func (r *MetadataReader) use(table *Symbols) {
	r.table = table
	r.generation++
	if r.names == nil || r.generation == 0 {
		r.names, r.generation = new([nameSlots]cachedName), 1
	}
}

func (r *MetadataReader) lookUp(symbol uint32) cachedName {
	name := r.table.name(uint64(symbol))
	return cachedName{
		generation: r.generation,
		symbol:     symbol,
		valid:      name == r.table.strings[symbol],
		wanted:     r.Want == nil || r.Want(name),
	}
}

// insertPair inserts a pair into the sorted pairs of dst[begin:], or replaces the pair of its name.
func insertPair(dst []model.Pair, begin int, p model.Pair) []model.Pair {
	at := len(dst)
	for at > begin && dst[at-1].Name > p.Name {
		at--
	}
	if at > begin && dst[at-1].Name == p.Name {
		dst[at-1] = p
		return dst
	}
	return slices.Insert(dst, at, p)
}

// refAt decodes a varint that Decode has validated, and returns the position behind it.
func refAt(buf []byte, at int) (ref uint32, next int) {
	for shift := 0; ; shift += 7 {
		c := buf[at]
		at++
		ref |= uint32(c&0x7f) << shift
		if c < 0x80 {
			return ref, at
		}
	}
}

// surelyBelow reports whether refs consists of so many varints that are all well below known. It looks at eight bytes
// at a time, and only at the highest byte that a reference may have. So it says no to some valid references.
func surelyBelow(refs []byte, count, known uint64) bool {
	const ones, longest = 0x0101010101010101, 3
	if len(refs) < 8 || refs[len(refs)-1] >= 0x80 || known == 0 || known >= 1<<(7*longest) {
		return false
	}
	// The highest byte follows width-1 continued bytes. The two masks waive the conditions that do not apply.
	width := (bits.Len64(known) + 6) / 7
	var waiveFirst, waiveSecond uint64
	if width < 2 {
		waiveFirst = continued
	}
	if width < 3 {
		waiveSecond = continued
	}
	toOverflow := (0x80 - known>>(7*(width-1))) * ones

	ends := len(refs)
	var before, tooHigh uint64
	for at := 0; at < len(refs); at += 8 {
		from := min(at, len(refs)-8)
		x := binary.LittleEndian.Uint64(refs[from:]) >> (8 * (at - from))
		more := x & continued
		isHighest := (more<<8 | before>>56 | waiveFirst) & (more<<16 | before>>48 | waiveSecond)
		tooHigh |= isHighest & (x&^continued + toOverflow | x)
		ends -= bits.OnesCount64(more)
		before = more
	}
	return tooHigh == 0 && uint64(ends) == count
}
