package linematch

import (
	"slices"

	"logstore/internal/cpupool"
)

// idMatcher finds any of thousands of IDs. At the end of each word it makes one lookup for each length that they have.
type idMatcher struct {
	ids     map[string]bool
	lengths []int
	// ngrams rules out most lines faster. It may be nil.
	ngrams *ngramFilter
}

// ContainsID returns the filter for lines with one of some IDs, none of which is empty. An ID may be a counter, so no
// letter or digit may follow it, and no digit may continue its first number. A letter may precede it, since colour
// codes end in one.
func ContainsID(ids []string) *Filter {
	m := &idMatcher{ids: make(map[string]bool, len(ids)), ngrams: newNgramFilter(ids)}
	for _, id := range ids {
		m.ids[id] = true
		m.lengths = append(m.lengths, len(id))
	}
	slices.Sort(m.lengths)
	m.lengths = slices.Compact(m.lengths)
	return &Filter{matcher: m}
}

func (m *idMatcher) match(cpu *cpupool.Slot, line []byte) bool {
	if m.ngrams != nil && !m.ngrams.match(cpu, line) {
		return false
	}
	isDigit := func(i int) bool { return i >= 0 && line[i]-'0' <= 9 }
	for _, length := range m.lengths {
		if length > len(line) || !cpu.Work(len(line)) {
			break
		}
		for from, end := 0, length; end <= len(line); from, end = from+1, end+1 {
			continues := end < len(line) && (isDigit(end) || (line[end]|0x20)-'a' < 26)
			if !continues && (!isDigit(from-1) || !isDigit(from)) && m.ids[string(line[from:end])] {
				return true
			}
		}
	}
	return false
}
