package pipeline

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/syntax"
)

// A label filter that requires a value says something about the entries that can pass. Before the first stage that
// writes the line or makes labels of other labels, a label has its value from one of three places:
//
//   - the stream. Then nothing follows about its entries.
//   - the metadata of the entry.
//   - a parser that has read the stored line. Then the line has the value, but for escapes and for bytes that are no
//     UTF-8. So a verbatim line has each run of the value's verbatim bytes (package skipindex).
//
// A guard states this for one filter. It rules out blocks by their Bloom filters, and lines before they are parsed.
// Comparisons of numbers have no such guard, because a number has many spellings. bounds_guard.go has theirs, and
// format_guard.go has the guards behind stages that write the line.

// guard holds for an entry if one of its alternatives does.
type guard []alternative

// alternative is a label with one of the values that a filter accepts, or with a part of such a value.
type alternative struct {
	name, value string
	// whole is set if value is all of the label's value.
	whole bool
}

// maxAlternatives bounds the alternatives of a guard that is used after a parser.
const maxAlternatives = linematch.MaxLiterals

// guardsOf returns guards that hold for each entry that passes a filter.
func guardsOf(f syntax.LabelFilter) []guard {
	switch f := f.(type) {
	case *syntax.AndFilter:
		return append(guardsOf(f.Left), guardsOf(f.Right)...)
	case *syntax.OrFilter:
		var either guard
		for _, alternative := range f.Alternatives() {
			guards := guardsOf(alternative)
			if len(guards) == 0 {
				return nil
			}
			either = append(either, guards[0]...)
		}
		return []guard{either}
	case *syntax.StringFilter:
		if g := guardOf(f.Matcher); len(g) > 0 {
			return []guard{g}
		}
	}
	return nil
}

// guardOf returns nil if the matcher requires no text, or if its label may come from a name without the suffix.
func guardOf(m *labels.Matcher) (g guard) {
	if strings.HasPrefix(m.Name, "__") || strings.HasSuffix(m.Name, extractedSuffix) ||
		m.Type != labels.MatchEqual && m.Type != labels.MatchRegexp || m.Matches("") {
		return nil
	}
	values := m.SetMatches()
	if m.Type == labels.MatchEqual {
		values = []string{m.Value}
	}
	for _, v := range values {
		g = append(g, alternative{name: m.Name, value: v, whole: true})
	}
	if len(g) > 0 {
		return g
	}
	for _, l := range linematch.RequiredLiterals(m.Value) {
		if l.Fold {
			return nil // Letters beyond ASCII fold to k and s, and may be escaped.
		}
		g = append(g, alternative{name: m.Name, value: l.Text})
	}
	return g
}

// run is a text that a verbatim line has. begins and ends are set if no byte of a word precedes or follows it there.
type run struct {
	text         string
	begins, ends bool
}

// runs returns the runs of verbatim bytes of the value, the longest first. delimited is set if quotes, blanks or marks
// surround each value that the parsers find.
func (a alternative) runs(delimited bool) (out []run) {
	delimited = delimited && a.whole
	for from := 0; from < len(a.value); from++ {
		to := from
		for to < len(a.value) && skipindex.IsVerbatimByte(a.value[to]) {
			to++
		}
		// What follows a run is that byte or a backslash. What precedes it may be the last letter of an escape.
		ends := to == len(a.value) && delimited || to < len(a.value) && a.value[to] < 0x80
		if to > from {
			out = append(out, run{text: a.value[from:to], begins: from == 0 && delimited, ends: ends})
		}
		from = to
	}
	slices.SortStableFunc(out, longestFirst)
	return out
}

func longestFirst(x, y run) int { return cmp.Compare(len(y.text), len(x.text)) }

// probe returns the probe for the run.
func (r run) probe() skipindex.Probe { return skipindex.Verbatim(r.bounded()) }

// bounded returns the text with a blank on each side where no byte of a word stands.
func (r run) bounded() string {
	text := r.text
	if r.begins {
		text = " " + text
	}
	if r.ends {
		text += " "
	}
	return text
}

// metadata returns the probe for an entry that has the label from its metadata.
func (a alternative) metadata() skipindex.Probe {
	if a.whole {
		return skipindex.Pair(a.name, a.value)
	}
	return skipindex.MetadataName(a.name)
}

// labelGuard is a compiled guard.
type labelGuard struct {
	// names are the labels. The guard says nothing about an entry if its stream or metadata maySupply one of them.
	names      []string
	predicates []skipindex.Predicate
	// alternatives is nil behind a stage that writes the line.
	alternatives guard
	// levels are the alternatives that a detected level may satisfy.
	levels []alternative
	// texts finds one text for each alternative in a verbatim line. It is nil if no parser precedes the filter.
	texts *linematch.Scan
	// test rules out lines in memory. It may be nil.
	test *skipindex.TextTest
	// pieces, which only origin.guard sets, find all texts that the guard relies on.
	pieces         []*linematch.Scan
	unescapedAgain bool
}

// maySupply reports whether the value of one of the guard's labels may let an entry pass, whatever its line is.
func (g *labelGuard) maySupply(value string) bool {
	if value == "" || g.pieces == nil {
		return value != ""
	}
	hidesText := g.unescapedAgain && !skipindex.IsVerbatim(raw(value))
	return hidesText || slices.ContainsFunc(g.pieces, func(s *linematch.Scan) bool { return s.In(raw(value)) })
}

// appliesTo reports whether the guard says something about the entries of a stream.
func (g *labelGuard) appliesTo(stream labels.Labels) bool {
	return !slices.ContainsFunc(g.names, func(name string) bool { return g.maySupply(stream.Get(name)) })
}

// setTest sets the test for lines in memory.
func (g *labelGuard) setTest(holds func(text []byte) bool) {
	g.test = &skipindex.TextTest{Holds: holds, OfValue: true}
	if len(g.predicates) > 0 {
		g.predicates[0].SetTextTest(g.test)
	}
}

// runsPerValue is the number of a value's runs that are looked up in Bloom filters.
const runsPerValue = 2

// compile returns false if the guard rules out nothing. parsed is set if a parser precedes the filter.
func (g guard) compile(parsed, delimited bool) (out labelGuard, ok bool) {
	var inMetadata skipindex.Predicate
	for _, a := range g {
		out.names, inMetadata = append(out.names, a.name), append(inMetadata, a.metadata())
		if a.name == logline.DetectedLevel {
			out.levels = append(out.levels, a)
		}
	}
	out.names, out.alternatives = slices.Compact(out.names), g
	if !parsed {
		out.predicates = []skipindex.Predicate{inMetadata}
		return out, true
	}
	if len(g) > maxAlternatives {
		return out, false
	}
	runs, longest, most := make([][]run, len(g)), make([]linematch.Literal, len(g)), 0
	for i, a := range g {
		if runs[i] = a.runs(delimited); len(runs[i]) == 0 {
			return out, false
		}
		longest[i].Text, most = runs[i][0].text, max(most, len(runs[i]))
	}
	for k := range min(most, runsPerValue) {
		d := slices.Clone(inMetadata)
		for i := range runs {
			d = append(d, runs[i][min(k, len(runs[i])-1)].probe())
		}
		if !d.Blind() {
			out.predicates = append(out.predicates, d)
		}
	}
	out.texts = linematch.NewScan(longest)
	if out.texts == nil || len(out.levels) > 0 { // A level may be detected, and then is in no text.
		return out, true
	}
	out.setTest(g.withSlashes(out.texts))
	return out, true
}

// withSlashes sharpens the search for the runs of the values. The runs of a path are short and common. But few encoders
// escape slashes, and a verbatim line without such an escape has the runs together with the slashes between them.
func (g guard) withSlashes(runs *linematch.Scan) func(text []byte) bool {
	endsPath := func(r rune) bool { return r != '/' && (r >= utf8.RuneSelf || !skipindex.IsVerbatimByte(byte(r))) }
	byLength := func(x, y string) int { return cmp.Compare(len(x), len(y)) }
	paths, hasSlash := make([]linematch.Literal, len(g)), false
	for i, a := range g {
		paths[i].Text = slices.MaxFunc(strings.FieldsFunc(a.value, endsPath), byLength)
		hasSlash = hasSlash || strings.Contains(paths[i].Text, "/")
	}
	if !hasSlash {
		return runs.In
	}
	whole := linematch.NewScan(paths)
	return func(text []byte) bool { return whole.In(text) || (escapedSlashes.In(text) && runs.In(text)) }
}

var escapedSlashes = linematch.NewScan([]linematch.Literal{{Text: `\/`}, {Text: `\u002`}})

// stage returns the stage that drops the lines for which the guard does not hold. It runs before all others.
func (g *labelGuard) stage(s *Stream) boundStage {
	slots := make([]*slot, len(g.names))
	for i, name := range g.names {
		slots[i] = s.pin(name)
	}
	maySupply := func(sl *slot) bool {
		value, _ := s.own(sl)
		return g.maySupply(value)
	}
	return func(line []byte) ([]byte, bool) {
		return line, slices.ContainsFunc(slots, maySupply) || g.texts.In(line) || !skipindex.IsVerbatim(line)
	}
}
