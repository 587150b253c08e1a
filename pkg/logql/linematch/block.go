package linematch

import (
	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
)

// CanSearch reports whether Search can run the filter over the lines in [from, to), which must not be empty. The filter
// needs literals, and the lines must follow each other in the buffer; those of a block with out-of-order entries do
// not.
func CanSearch(m *Filter, b *chunk.Batch, from, to int) bool {
	if m.scan == nil {
		return false
	}
	start, end := b.Start[from+1:to], b.End[from:to-1]
	for i := range start {
		if start[i] < end[i] {
			return false
		}
	}
	return true
}

// Search appends to dst the indexes of the lines in [from, to) that the filter keeps. CanSearch must be true.
//
// It looks for the filter's literals in the buffer as a whole and maps what it finds to lines. Between the lines there
// are bytes of other things: a hit counts only if it lies in a line.
func Search[Index ~int32](cpu *cpupool.Slot, m *Filter, b *chunk.Batch, from, to int, dst []Index) []Index {
	buf := b.Buf[:b.End[to-1]]
	run := scanRun{s: m.scan}
	pos := int(b.Start[from])
	// next is the first entry that is still undecided.
	next, i := from, from
	for {
		at, end := run.find(buf, pos)
		if at < 0 {
			break
		}
		for i < to && int(b.End[i]) <= at {
			i++
		}
		if i == to {
			break
		}
		if at < int(b.Start[i]) {
			pos = int(b.Start[i])
			continue
		}
		if end > int(b.End[i]) {
			pos = at + 1
			continue
		}
		pos = int(b.End[i])
		if !m.exact && !m.matcher.match(cpu, b.Buf[b.Start[i]:b.End[i]]) {
			continue
		}
		if m.negate {
			for ; next < i; next++ {
				dst = append(dst, Index(next))
			}
			next = i + 1
		} else {
			dst = append(dst, Index(i))
		}
	}
	if m.negate {
		for ; next < to; next++ {
			dst = append(dst, Index(next))
		}
	}
	return dst
}
