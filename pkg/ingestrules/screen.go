package ingestrules

import (
	"slices"

	"logstore/internal/escapes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/push/wire"
)

// A window has at most this many bytes and lines, so that it stays in the processor's cache. With fewer than
// minWindowLines, screening costs more than it saves.
const (
	maxWindowBytes = 24 << 10
	maxWindowLines = 256
	minWindowLines = 4
)

// verdict is what screening has found out about one line and one rule. The zero verdict knows nothing.
type verdict uint8

// Each of the lowest bits of a verdict says that the masker's finder with that index finds nothing in the line as it
// was sent.
const (
	failsFilters  verdict = 1 << 7
	passesFilters verdict = 1 << 6
	hasNoEscapes  verdict = 1 << 5
)

// screen runs the line filters and the guards of all rules over a window of lines at a time, as queries do over a
// block. Most lines have none of the literals, and one search of the window is several times cheaper than a search of
// each line. The verdicts are about the lines as they were pushed.
type screen struct {
	// first and end are the indexes of the window's entries.
	first int
	end   int
	// verdicts has a row for each line, with a verdict for each rule.
	verdicts []verdict
	batch    chunk.Batch
	selected []pipeline.Selected
	// unescaped has the indexes of the window's lines that have no escape.
	unescaped []int
}

// verdictsOf returns the verdicts of the rules for the entry at an index. Indexes must ascend until reset.
func (s *screen) verdictsOf(rules []boundRule, entries []wire.PushEntry, index int) []verdict {
	if index >= s.end {
		s.fill(entries, index)
		s.judge(rules)
	}
	return s.verdicts[(index-s.first)*len(rules):][:len(rules)]
}

func (s *screen) reset() { s.end = 0 }

// fill copies the lines of the next window. A line that is too long for a window gets one without a copy.
func (s *screen) fill(entries []wire.PushEntry, first int) {
	b := &s.batch
	b.Buf, b.Start, b.End = b.Buf[:0], b.Start[:0], b.End[:0]
	for i := first; i < len(entries) && len(b.Start) < maxWindowLines; i++ {
		line := entries[i].Line
		if len(b.Buf)+len(line) > maxWindowBytes {
			break
		}
		b.Start = append(b.Start, uint32(len(b.Buf)))
		b.Buf = append(b.Buf, line...)
		b.End = append(b.End, uint32(len(b.Buf)))
	}
	s.first, s.end = first, first+max(1, len(b.Start))
}

func (s *screen) judge(rules []boundRule) {
	lines := s.end - s.first
	s.verdicts = slices.Grow(s.verdicts[:0], lines*len(rules))[:lines*len(rules)]
	clear(s.verdicts)
	if lines < minWindowLines {
		return
	}
	scanned := false
	for i := range rules {
		r, column := &rules[i], s.verdicts[i:]
		// mark adds one bit to the lines that a pipeline keeps, and another to the rest.
		mark := func(p *pipeline.Pipeline, kept, rest verdict) {
			for at := 0; at < len(column); at += len(rules) {
				column[at] |= rest
			}
			s.selected = p.Select(nil, &s.batch, 0, lines, s.selected[:0])
			for _, line := range s.selected {
				column[int(line)*len(rules)] ^= rest | kept
			}
		}
		if r.filters.Searches() {
			continue // A search also reads metadata, which the batch lacks.
		}
		if r.filters.FiltersLines() {
			mark(r.filters, passesFilters, failsFilters)
			continue // The guards would search lines that the filters have refused.
		}
		if r.masker == nil {
			continue
		}
		for bit, f := range r.masker.finders {
			if f.guard != nil {
				mark(f.guard, 0, 1<<bit)
			}
		}
		if !scanned {
			s.findUnescaped()
			scanned = true
		}
		for _, line := range s.unescaped {
			column[line*len(rules)] |= hasNoEscapes
		}
	}
}

func (s *screen) findUnescaped() {
	s.unescaped = s.unescaped[:0]
	scanner := escapes.Scanner{Text: s.batch.Buf}
	next := -1
	for line, start := range s.batch.Start {
		if next < int(start) {
			next = scanner.Next(int(start))
		}
		if next >= int(s.batch.End[line]) {
			s.unescaped = append(s.unescaped, line)
		}
	}
}
