package search

import (
	"slices"
	"strings"

	"logstore/internal/truncate"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// This file has the notes on the stages and the where pipes before a table.

// adviseFilters checks each filter on the lines that reach it, after adviseNodes has checked the terms before them.
// It reports false if they are known to leave no line.
func (a *adviser) adviseFilters(filters []searchexpr.Filter) bool {
	for _, f := range filters {
		before := a.query(a.search.Texts(a.search.Nodes)...)
		stages, _ := a.parsed.stagesOf(f) // Parse has checked them.
		a.selector = continued(before, stages)
		if f.Where != nil {
			if !a.adviseNodes(f.Where) {
				return false
			}
			continue
		}

		a.checkLabelFilter(before, stages[0], f.Span)
		a.search = &searchexpr.Search{Text: a.parsed.search.Text}
		if a.first = a.firstLines(a.search); len(a.first.lines) == 0 {
			a.note("No line in this time range passes %s.", truncate.Short(a.text(f.Span)))
			return false
		}
	}
	return true
}

// checkLabelFilter notes a label filter that directly follows some terms, and names a field that is not a label. Such a
// filter looks like a term, but it keeps no line or all lines.
func (a *adviser) checkLabelFilter(before *syntax.LogQuery, first syntax.Stage, at searchexpr.Span) {
	if _, ok := first.(*syntax.LabelFilterStage); !ok {
		return
	}
	text := strings.TrimLeft(a.text(at), "|( \t\r\n")
	name := strings.TrimSpace(text[:max(0, strings.IndexAny(text, "=!<>"))])
	look := a.lookups // The result is right without this note.
	look.selector = before.String()
	sample := look.newest(look.query(searchexpr.Phrase(name)+":*"), sampleLines)
	isLabel := func(s engine.LogStream) bool { return s.Labels.Has(name) }
	if len(sample) == 0 || slices.ContainsFunc(sample, isLabel) {
		return
	}
	a.note("A label filter sees only labels, and %s is a field of the lines. Use | where, or add a parser.", name)
	bar := searchexpr.Span{From: at.From, To: at.From + len("|")}
	if _, err := Parse(a.search.Text[:bar.To] + " where" + a.search.Text[bar.To:]); err == nil {
		a.suggest(bar, "| where")
	}
}
