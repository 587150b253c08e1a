package pipeline

import (
	"slices"

	"logstore/pkg/format/skipindex"
)

// Words is what the vocabularies of skip indexes can tell of the leading line filters.
type Words struct {
	// WordTest holds for each line that the filters keep.
	skipindex.WordTest
	// Exact is set if the test holds for no other line.
	Exact bool
}

// Words returns nil if vocabularies can tell nothing.
func (p *Pipeline) Words() *Words {
	w := &Words{Exact: true}
	for _, m := range p.leading.filters {
		if w.addExactly(m) {
			continue
		}
		w.Exact = false
		if !m.negate {
			for _, group := range m.groups {
				w.addRequired(group)
			}
		}
	}
	if w.Empty() {
		return nil
	}
	return w
}

// addExactly adds a filter that only looks for literals, each of which is one run. It reports whether the filter is
// such. The runs are searched by the code that searches lines.
func (w *Words) addExactly(m *lineMatcher) bool {
	if !m.exact {
		return false
	}
	var needles []skipindex.Needle
	for _, s := range m.scan.items {
		if !slices.Equal(skipindex.RunsOf(s.lit, s.fold), []string{s.lit}) {
			return false
		}
		needles = append(needles, skipindex.Needle{Text: s.lit, Find: s.find})
	}
	return w.Require(needles, m.negate)
}

// addRequired adds what a line has if it has one of some literals: each run of a single literal, or else the longest
// run of one of them. What does not fit into the test is left out, which only makes it weaker.
func (w *Words) addRequired(literals []literal) {
	var longest []skipindex.Needle
	for _, l := range literals {
		runs := skipindex.RunsOf(l.text, l.fold)
		if len(runs) == 0 {
			return
		}
		if len(literals) == 1 {
			for _, run := range runs {
				w.Require([]skipindex.Needle{needleOf(run, l.fold)}, false)
			}
			return
		}
		run := slices.MaxFunc(runs, func(x, y string) int { return len(x) - len(y) })
		longest = append(longest, needleOf(run, l.fold))
	}
	if len(longest) > 0 {
		w.Require(longest, false)
	}
}

func needleOf(text string, fold bool) skipindex.Needle {
	if fold {
		return skipindex.Needle{Text: text, Find: newFoldSearcher(text).find}
	}
	return skipindex.Needle{Text: text, Find: newSearcher(text).find}
}

// OfLineFilters reports whether the column has the lines that the line filters keep.
func (spec *ColumnSpec) OfLineFilters() bool { return spec.kind == filterColumn }
