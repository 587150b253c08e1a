package pipeline

import (
	"slices"

	"logstore/internal/cpupool"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// filterSet are the line filters over the stored line; all of them must keep it.
type filterSet struct {
	filters []*linematch.Filter
	// entries are the filters of searches, which also read metadata.
	entries []leadingFilter
}

func (f *filterSet) add(st *syntax.LineFilter) error {
	m, err := linematch.NewFilter(st)
	if err != nil {
		return err
	}
	if keeps, constant := m.Constant(); constant && keeps {
		return nil
	}
	f.filters = append(f.filters, m)
	return nil
}

// plan puts the filters into the order in which they run.
func (f *filterSet) plan() {
	slices.SortStableFunc(f.filters, func(a, b *linematch.Filter) int { return b.Rank() - a.Rank() })
}

// MayMatch reports whether some line of the decompressed (not yet decoded) block can pass the leading line filters. It
// searches b.Buf as a whole, so that a block without a hit is never decoded.
func (p *Pipeline) MayMatch(cpu *cpupool.Slot, b *chunk.Batch) bool {
	for _, f := range p.leading.filters {
		required := f.Required()
		if required == nil {
			if keeps, constant := f.Constant(); constant && !keeps {
				return false
			}
			continue
		}
		if !cpu.Work(len(b.Buf)) || !required.In(b.Buf) {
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
		if !f.Keeps(cpu, line) {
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
		if f.text.Exact() && f.finds(nil, line, meta) == f.not {
			return false
		}
	}
	for _, f := range p.leading.filters[:min(len(p.leading.filters), maxGlanced)] {
		if !f.MayKeep(line) {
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
		drops := func(f *linematch.Filter) bool { return !f.Keeps(cpu, b.Line(int(i))) }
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
	if linematch.CanSearch(first, b, from, to) {
		dst = linematch.Search(cpu, first, b, from, to, dst)
	} else {
		for i := from; i < to; i++ {
			if first.Keeps(cpu, b.Buf[b.Start[i]:b.End[i]]) {
				dst = append(dst, Selected(i))
			}
		}
	}
	for _, f := range filters[1:] {
		kept := dst[:have]
		for _, i := range dst[have:] {
			if f.Keeps(cpu, b.Buf[b.Start[i]:b.End[i]]) {
				kept = append(kept, i)
			}
		}
		dst = kept
	}
	return dst
}
