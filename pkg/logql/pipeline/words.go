package pipeline

import (
	"slices"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/linematch"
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
		for _, group := range m.RequiredGroups() {
			w.addRequired(group)
		}
	}
	if w.Empty() {
		return nil
	}
	return w
}

// addExactly adds a filter that only looks for literals, each of which is one run. It reports whether the filter is
// such. The runs are searched by the code that searches lines.
func (w *Words) addExactly(m *linematch.Filter) bool {
	if !m.Exact() {
		return false
	}
	var needles []skipindex.Needle
	for _, l := range m.Literals() {
		if !slices.Equal(skipindex.RunsOf(l.Text, l.Fold), []string{l.Text}) {
			return false
		}
		needles = append(needles, needleOf(l.Text, l.Fold))
	}
	return w.Require(needles, m.Negated())
}

// addRequired adds what a line has if it has one of some literals: each run of a single literal, or else the longest
// run of one of them. What does not fit into the test is left out, which only makes it weaker.
func (w *Words) addRequired(literals []linematch.Literal) {
	var longest []skipindex.Needle
	for _, l := range literals {
		runs := skipindex.RunsOf(l.Text, l.Fold)
		if len(runs) == 0 {
			return
		}
		if len(literals) == 1 {
			for _, run := range runs {
				w.Require([]skipindex.Needle{needleOf(run, l.Fold)}, false)
			}
			return
		}
		run := slices.MaxFunc(runs, func(x, y string) int { return len(x) - len(y) })
		longest = append(longest, needleOf(run, l.Fold))
	}
	if len(longest) > 0 {
		w.Require(longest, false)
	}
}

func needleOf(text string, fold bool) skipindex.Needle {
	return skipindex.Needle{Text: text, Find: linematch.Literal{Text: text, Fold: fold}.Finder()}
}

// SearchedWords returns the test for the lines of a verbatim block that a column has. It is nil unless the column is
// that of some words of a search, and vocabularies can tell exactly.
//
// A search also finds a word in which a letter is escaped. A verbatim block has no such escape for a letter of ASCII.
func (spec *ColumnSpec) SearchedWords() *skipindex.WordTest {
	var w Words
	if a := spec.answer; a == nil || a.words == nil || !a.words.verbatim || !w.addExactly(a.words.text) {
		return nil
	}
	return &w.WordTest
}

// OfLineFilters reports whether the column has the lines that the line filters keep.
func (spec *ColumnSpec) OfLineFilters() bool { return spec.kind == filterColumn }
