package skipindex

import (
	"slices"
	"unsafe"
)

// Group is the skip index of several small blocks, which may belong to different streams. Each block has its own
// statistics and columns, and all blocks share one Bloom filter: the lines of similar streams have the same words, and
// a filter for each small block would repeat them. A Group exists only in memory. It is immutable.
type Group struct {
	filter  filter
	members []groupMember
	// columns has the columns of all members, one after the other.
	columns []byte
	// fields is nil if no member has any.
	fields   *fieldTable
	verbatim bool
}

// groupMember has the statistics of one block of a Group.
type groupMember struct {
	minTime   int64
	maxTime   int64
	entries   uint32
	lineBytes uint32
	metaBytes uint32
	// columnsEnd is the end of the block's columns in Group.columns.
	columnsEnd uint32
	unique     bool
	coverage   [Parsers]Coverage
}

// GroupBuilder builds a Group. The lines of all blocks must be in one buffer. The zero value is ready for Reset.
type GroupBuilder struct {
	builder builder
	group   Group
	fields  groupFieldsBuilder
	// all has the lines of all blocks.
	all       Input
	lineBytes int64
}

// Reset begins a group of blocks whose lines are in buf.
func (g *GroupBuilder) Reset(buf []byte) {
	g.builder.keys.reset(len(buf))
	g.group = Group{members: g.group.members[:0], columns: g.group.columns[:0]}
	g.all = Input{Buf: buf, Start: g.all.Start[:0], End: g.all.End[:0]}
	g.fields.reset()
	g.lineBytes = 0
}

// Add adds a block, which has at least one entry. Its columns take at most columnBytes, and its catalogue with the
// columns of fields about fieldBytes.
func (g *GroupBuilder) Add(in Input, columnBytes, fieldBytes int) {
	b := g.builder.withoutFilter(in, columnBytes, g.group.columns)
	if in.Metadata != nil {
		g.builder.addPairKeys()
	}
	g.group.columns = b.columns
	g.group.members = append(g.group.members, groupMember{
		minTime:    b.MinTime,
		maxTime:    b.MaxTime,
		entries:    uint32(b.Entries),
		lineBytes:  uint32(b.LineBytes),
		metaBytes:  uint32(b.MetaBytes),
		columnsEnd: uint32(len(b.columns)),
		unique:     b.Unique,
		coverage:   g.fields.add(in.Catalogue, fieldBytes),
	})
	g.all.Start, g.all.End = append(g.all.Start, in.Start...), append(g.all.End, in.End...)
	g.lineBytes += b.LineBytes
}

// Finish returns the group, with a filter of at most filterBytes. The group shares no memory with the builder.
func (g *GroupBuilder) Finish(bitsPerKey float64, filterBytes int) Group {
	// Lines do not overlap, so their starts and ends have the same order.
	slices.Sort(g.all.Start)
	slices.Sort(g.all.End)
	keys := &g.builder.keys
	slices.Sort(keys.keys[kindPair])
	keys.keys[kindPair] = slices.Compact(keys.keys[kindPair])

	all := g.all
	g.all.Buf = nil
	flags := flagsOf(&all)
	f := g.builder.filterOf(&all, flags, g.lineBytes, bitsPerKey, filterBytes)
	f.marksArrays = true
	return Group{
		filter:   f,
		fields:   g.fields.finish(),
		verbatim: flags&flagVerbatim != 0,
		members:  slices.Clone(g.group.members),
		columns:  slices.Clone(g.group.columns),
	}
}

// filterOf adds the keys of lines to those that were collected, and returns their filter.
func (bd *builder) filterOf(in *Input, flags profile, lineBytes int64, bitsPerKey float64, maxBytes int) filter {
	bd.keys.text(in.Buf, in.Start, in.End)
	plan := planFilter(&bd.keys, bitsPerKey, lineBytes)
	base := newProfile(bd.keys.longestID, bd.keys.longestNumber, false) | flags
	return plan.fill(&bd.keys, base, maxBytes, nil)
}

// memory returns the bytes to which a filter that was built points.
func (f *filter) memory() int { return int(unsafe.Sizeof(strips{})) + Zones*int(f.size) }

// BuildColumns returns the statistics and the columns of a block, which has at least one entry and no catalogue. That
// takes a small part of the time of Build.
func BuildColumns(in Input, columnBytes int) Block {
	bd := builders.Get().(*builder)
	defer builders.Put(bd)
	return bd.withoutFilter(in, columnBytes, nil)
}

// withoutFilter returns the statistics of a block. Its columns are appended to dst.
func (bd *builder) withoutFilter(in Input, columnBytes int, dst []byte) Block {
	b := bd.statistics(in)
	b.columns = dst
	if !b.Unique {
		return b
	}
	opts := Options{MaxBytes: 2 * columnBytes, ColumnBytes: columnBytes, AttributeBytes: columnBytes}
	if front, names := bd.columns(in, &b, opts); names != nil {
		b.columns = append(append(dst, front...), names...)
	}
	return b
}

// Block returns the skip index of the block with a number, in the order of Add.
func (g *Group) Block(number int) Block {
	m, from := &g.members[number], uint32(0)
	if number > 0 {
		from = g.members[number-1].columnsEnd
	}
	return Block{
		MinTime:   m.minTime,
		MaxTime:   m.maxTime,
		Entries:   int(m.entries),
		Unique:    m.unique,
		LineBytes: int64(m.lineBytes),
		MetaBytes: int64(m.metaBytes),
		columns:   g.columns[from:m.columnsEnd:m.columnsEnd],
		filter:    g.filter,
		fields:    g.fields,
		number:    uint32(number),
		coverage:  m.coverage,
	}
}

// MayContain reports whether some block of the group may match all predicates.
func (g *Group) MayContain(predicates []Predicate) bool { return g.filter.mayContain(predicates, nil) }

// Verbatim reports whether all lines of the group are known to be verbatim.
func (g *Group) Verbatim() bool { return g.verbatim }

// Memory returns the size of the group in bytes.
func (g *Group) Memory() int {
	members := len(g.members) * int(unsafe.Sizeof(groupMember{}))
	return int(unsafe.Sizeof(*g)) + g.filter.memory() + len(g.columns) + g.fields.memory() + members
}
