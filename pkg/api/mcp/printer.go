package mcp

import (
	"regexp"
	"sort"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/search"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/logql/syntax"
)

const (
	// leastWidth is the number of bytes below which no line is shortened. It has room for a trace ID.
	leastWidth = 40
	// firstLineRoom is the number of bytes that a page leaves for its first line, with a cursor.
	firstLineRoom = 240
)

// excerpt is a line that a search has found, with the lines around it, oldest first.
type excerpt struct {
	before []entry
	match  entry
	after  []entry
}

// printer formats the lines of a page.
type printer struct {
	out *result
	// withContext is set if the lines around the matches were asked for.
	withContext bool
	// common are the labels that all lines of the page have. A note has them, and the lines do not.
	common labels.Labels
	// focus matches what the line filters of the query look for. It may be nil.
	focus *regexp.Regexp
	// clues caches the clues of long lines, because a page is formatted at several widths.
	clues map[string]lineClues
}

// lineClues are the parts of a line's text that are kept if the line is shortened.
type lineClues struct {
	// focus is the offset of the match, of the root cause or of the error, or -1.
	focus int
	trace labels.Label
}

// newPrinter returns the printer of a page that is not empty.
func newPrinter(out *result, query *syntax.LogQuery, page []entry, withContext bool) *printer {
	common := labels.NewBuilder(page[0].labels).Del(levelLabel)
	for _, e := range page[1:] {
		common.Range(func(l labels.Label) {
			if e.labels.Get(l.Name) != l.Value {
				common.Del(l.Name)
			}
		})
	}
	return &printer{
		out:         out,
		withContext: withContext,
		common:      common.Labels(),
		focus:       focusOf(query),
		clues:       map[string]lineClues{},
	}
}

// print adds a page to the result. Texts are as long as the budget allows. They are shorter than usual only if not even
// one row would fit otherwise, because the cursor leads to the rows that do not fit.
func (p *printer) print(page []excerpt) {
	usual := min(usualWidth, p.out.width())
	width := p.widest(page[:1], leastWidth, usual)
	if width == usual {
		width = p.widest(page, usual, 3*p.out.budget) // The value of a label gets a third of the width.
	}

	if !p.common.IsEmpty() {
		p.out.note("%s", p.commonNote(width))
	}
	for _, x := range page {
		p.out.add(p.row(x, width))
	}
}

// widest returns the greatest width up to most at which a page fits, or least if there is none.
func (p *printer) widest(page []excerpt, least, most int) int {
	fits := func(width int) bool {
		room := p.out.budget - firstLineRoom - len(strings.Join(p.out.notes, "\n")) - len(p.commonNote(width))
		for i := 0; i < len(page) && room >= 0; i++ {
			room -= len(p.row(page[i], width)) + 1
		}
		return room >= 0
	}
	if fits(most) {
		return most
	}
	return least + sort.Search(most-least, func(i int) bool { return !fits(least + i + 1) })
}

func (p *printer) commonNote(width int) string {
	return "labels common to all lines: " + labelsText(p.common, width)
}

// row returns the lines of an excerpt. Only the match has the labels of the stream.
func (p *printer) row(x excerpt, width int) string {
	match := p.line(x.match, p.common, width)
	if !p.withContext {
		return match
	}

	lines := []string{"--"}
	for _, e := range x.before {
		lines = append(lines, "  "+p.line(e, x.match.labels, width))
	}
	lines = append(lines, "> "+match)
	for _, e := range x.after {
		lines = append(lines, "  "+p.line(e, x.match.labels, width))
	}
	return strings.Join(lines, "\n")
}

// line returns the time, the level, the labels that are not known yet, and the text of a line. A trace ID in the gap of
// the text is shown as a label.
func (p *printer) line(e entry, known labels.Labels, width int) string {
	own := labels.NewBuilder(e.labels).Del(levelLabel)
	known.Range(func(l labels.Label) {
		if e.labels.Get(l.Name) == l.Value {
			own.Del(l.Name)
		}
	})

	var clues lineClues
	if isLong(e.Line, width) {
		clues = p.cluesOf(e.Line)
	}
	text := quoteAround(e.Line, width, clues.focus)
	if !strings.Contains(text, clues.trace.Value) && !e.labels.Has(clues.trace.Name) {
		own.Set(clues.trace.Name, clues.trace.Value)
	}

	if set := own.Labels(); !set.IsEmpty() {
		text = labelsText(set, width) + " " + text
	}
	level := logline.LevelOfEntry(e.labels, e.labels.Get(levelLabel), e.Line)
	return p.out.clock(e.Timestamp, "15:04:05.000") + " " + levelText(level) + text
}

func (p *printer) cluesOf(line string) lineClues {
	if known, ok := p.clues[line]; ok {
		return known
	}

	clues := lineClues{focus: meaning.CauseIndex(line)}
	var reader logline.Reader
	reader.Fields([]byte(line), func(f *logline.Field) bool {
		switch c := clueOf(string(f.Name)); {
		case c == traceClue && clues.trace.Name == "":
			clues.trace = labels.Label{Name: string(f.Name), Value: string(f.Value)}
		case c == errorClue && clues.focus < 0 && !f.Aside:
			clues.focus = f.Key
		}
		return true
	})
	if p.focus != nil {
		if match := p.focus.FindStringIndex(line); match != nil {
			clues.focus = match[0]
		}
	}

	p.clues[line] = clues
	return clues
}

// focusOf returns an expression for the text that the filters of a query look for, or nil.
func focusOf(query *syntax.LogQuery) *regexp.Regexp {
	var alternatives []string
	for _, stage := range query.Stages {
		if s, ok := stage.(*syntax.Search); ok {
			for _, expr := range search.Highlights(s.Nodes) {
				alternatives = append(alternatives, "(?:"+expr+")")
			}
		}
		filter, ok := stage.(*syntax.LineFilter)
		for i := 0; ok && i < len(filter.Alternatives); i++ {
			switch text := filter.Alternatives[i].Text; filter.Op {
			case syntax.LineContains:
				alternatives = append(alternatives, regexp.QuoteMeta(text))
			case syntax.LineMatches:
				alternatives = append(alternatives, "(?:"+text+")")
			}
		}
	}
	if len(alternatives) == 0 {
		return nil
	}
	focus, _ := regexp.Compile(strings.Join(alternatives, "|")) // Without a focus, the end of a line is shown.
	return focus
}
