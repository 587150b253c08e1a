package pipeline

import (
	"slices"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// filterSet are the line filters over the stored line; all of them must keep it.
type filterSet struct {
	filters []*lineMatcher
	// entries are the filters of searches, which also read metadata.
	entries []leadingFilter
}

func (f *filterSet) add(st *syntax.LineFilter) error {
	m, err := newLineMatcher(st)
	if err != nil {
		return err
	}
	if c, ok := m.matcher.(constMatcher); ok && bool(c) != m.negate {
		return nil
	}
	f.filters = append(f.filters, m)
	return nil
}

// plan sorts the filters: what can be searched for in whole blocks comes first, and of it what is likely to be rare.
func (f *filterSet) plan() {
	slices.SortStableFunc(f.filters, func(a, b *lineMatcher) int { return b.rank() - a.rank() })
}

func (m *lineMatcher) rank() int {
	if m.scan == nil {
		return -2
	}
	lits := make([]literal, 0, maxLiterals)
	for _, it := range m.scan.items {
		lits = append(lits, literal{it.lit, it.fold})
	}
	w := 1 + worth(lits)
	if m.negate {
		return w - 1<<12
	}
	if m.exact {
		w += 1 << 11
	}
	return w
}

// MayMatch reports whether some line of the decompressed (not yet decoded) block can pass the leading line filters. It
// searches b.Buf as a whole, so that a block without a hit is never decoded.
func (p *Pipeline) MayMatch(cpu *cpupool.Slot, b *chunk.Batch) bool {
	for _, f := range p.leading.filters {
		if f.negate || f.scan == nil {
			if c, ok := f.matcher.(constMatcher); ok && bool(c) == f.negate {
				return false
			}
			continue
		}
		if !cpu.Work(len(b.Buf)) {
			return false
		}
		run := scanRun{s: f.scan}
		if at, _ := run.find(b.Buf, 0); at < 0 {
			return false
		}
	}
	return !slices.ContainsFunc(p.leading.entries, func(f leadingFilter) bool { return !f.mayMatch(cpu, b) })
}

// MatchLine reports whether the leading filters keep an entry. It is what Select does, for entries that are in no
// block.
func (p *Pipeline) MatchLine(cpu *cpupool.Slot, line []byte, meta ...model.Pair) bool {
	for _, f := range p.leading.entries {
		if f.finds(cpu, line, meta) == f.not {
			return false
		}
	}
	for _, f := range p.leading.filters {
		if !f.keeps(cpu, line) {
			return false
		}
	}
	return true
}

// maxGlanced bounds the filters that MayMatchLine tries.
const maxGlanced = 4

// MayMatchLine reports whether the line can pass the leading line filters. It only searches for a few literals, so its
// cost does not depend on the query.
func (p *Pipeline) MayMatchLine(line []byte, meta ...model.Pair) bool {
	for _, f := range p.leading.entries[:min(len(p.leading.entries), maxGlanced)] {
		if f.text.exact && f.finds(nil, line, meta) == f.not {
			return false
		}
	}
	for _, f := range p.leading.filters[:min(len(p.leading.filters), maxGlanced)] {
		if f.scan != nil && (f.exact || !f.negate) && f.scan.in(line) == f.negate {
			return false
		}
	}
	return true
}

// Selected is the index of an entry in a batch that has passed the leading filters. Only Select and SelectAmong
// make one.
type Selected int32

// Select appends to dst the indexes of the entries in [from, to) of the decoded batch that pass the leading line
// filters, ascending. With Stream.After, these filters do not run again.
func (p *Pipeline) Select(cpu *cpupool.Slot, b *chunk.Batch, from, to int, dst []Selected) []Selected {
	have := len(dst)
	return p.selectEntries(cpu, b, p.selectLines(cpu, b, from, to, dst), have)
}

// SelectAmong is Select for the entries with some indexes, which ascend.
func (p *Pipeline) SelectAmong(cpu *cpupool.Slot, b *chunk.Batch, indexes []int32, dst []Selected) []Selected {
	have := len(dst)
	for _, i := range indexes {
		drops := func(f *lineMatcher) bool { return !f.keeps(cpu, b.Line(int(i))) }
		if !slices.ContainsFunc(p.leading.filters, drops) {
			dst = append(dst, Selected(i))
		}
	}
	return p.selectEntries(cpu, b, dst, have)
}

// selectEntries removes the entries from dst[have:] that the filters of searches drop.
func (p *Pipeline) selectEntries(cpu *cpupool.Slot, b *chunk.Batch, dst []Selected, have int) []Selected {
	for _, f := range p.leading.entries {
		if len(dst) > have {
			dst = dst[:have+len(f.narrow(cpu, b, dst[have:]))]
		}
	}
	return dst
}

// selectLines is Select without the filters of searches.
func (p *Pipeline) selectLines(cpu *cpupool.Slot, b *chunk.Batch, from, to int, dst []Selected) []Selected {
	filters := p.leading.filters
	if len(filters) == 0 {
		for i := from; i < to; i++ {
			dst = append(dst, Selected(i))
		}
		return dst
	}
	if from >= to {
		return dst
	}
	have := len(dst)
	first := filters[0]
	if first.scan != nil && ascending(b, from, to) {
		dst = first.search(cpu, b, from, to, dst)
	} else {
		for i := from; i < to; i++ {
			if first.keeps(cpu, b.Buf[b.Start[i]:b.End[i]]) {
				dst = append(dst, Selected(i))
			}
		}
	}
	for _, f := range filters[1:] {
		kept := dst[:have]
		for _, i := range dst[have:] {
			if f.keeps(cpu, b.Buf[b.Start[i]:b.End[i]]) {
				kept = append(kept, i)
			}
		}
		dst = kept
	}
	return dst
}

// ascending reports whether the lines follow each other in the buffer; those of a block with out-of-order entries do
// not.
func ascending(b *chunk.Batch, from, to int) bool {
	start, end := b.Start[from+1:to], b.End[from:to-1]
	for i := range start {
		if start[i] < end[i] {
			return false
		}
	}
	return true
}

// search looks for the filter's literals in the buffer as a whole and maps what it finds to lines. Between the lines
// there are bytes of other things: a hit counts only if it lies in a line.
func (m *lineMatcher) search(cpu *cpupool.Slot, b *chunk.Batch, from, to int, dst []Selected) []Selected {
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
				dst = append(dst, Selected(next))
			}
			next = i + 1
		} else {
			dst = append(dst, Selected(i))
		}
	}
	if m.negate {
		for ; next < to; next++ {
			dst = append(dst, Selected(next))
		}
	}
	return dst
}
