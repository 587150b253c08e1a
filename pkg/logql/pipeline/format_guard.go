package pipeline

import (
	"slices"
	"strings"

	"logstore/internal/shortcut"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/logql/templatefunc"
)

// This file carries the guards of field_guard.go across stages that write the line.
//
// A simple template joins its own texts, the values of labels, and the line. If a text stands between any two values,
// then a part of a match that overlaps none of the texts lies within one value. That value is a label of the stream, or
// metadata, or it was taken from the line before, to which the same argument applies. So is the line that unpack
// yields, and the line that a failed template leaves. Hence the stored line has that part, unless the line is not
// verbatim, or the stream or the metadata has the part in a printed label.
//
// The guards only rule out entries. The filters themselves still run on the others.

var (
	formatGuardsSwitch = shortcut.NewSwitch("format-guards")
	guardsAcrossFormat = shortcut.New("filter: guarded across a stage that writes the line")
)

const (
	// maxTracedText bounds the templates of a pipeline together, and maxTracedRun a part of a match. Comparing the two
	// takes the product of their lengths.
	maxTracedText = 1024
	maxTracedRun  = 128
	// minTracedRun is the length of the shortest text that is worth a search in the stored line.
	minTracedRun = 3
)

// origin says where the text of a line may come from, besides the stored line. The zero value is the stored line.
type origin struct {
	// written is set once a stage has written the line, and unknown if nothing can be said about its text.
	written bool
	unknown bool
	// printed are the labels that templates have printed.
	printed []string
	// templates are those that have texts of their own, in the order of their stages. size is the length of all.
	templates [][]templatefunc.Segment
	size      int
	// unescapedAgain is set if a parser has resolved the escapes of a line that was written.
	unescapedAgain bool
}

// format applies a line_format. made are the labels that stages have made of other labels.
func (o *origin) format(st *syntax.LineFormat, made []string) {
	segments, simple := segmentsOf(st)
	o.written, o.size = true, o.size+len(st.Template)
	o.unknown = o.unknown || !simple || o.size > maxTracedText
	for i, seg := range segments {
		touchesValue := i > 0 && seg.Text == "" && segments[i-1].Text == ""
		if touchesValue || hasOtherSources(seg.Label) || slices.Contains(made, seg.Label) {
			o.unknown = true
		}
		if seg.Label != "" && !o.unknown && !slices.Contains(o.printed, seg.Label) {
			o.printed = append(o.printed, seg.Label)
		}
	}
	if slices.ContainsFunc(segments, func(seg templatefunc.Segment) bool { return seg.Text != "" }) {
		o.templates = append(o.templates, segments)
	}
}

func segmentsOf(st *syntax.LineFormat) (segments []templatefunc.Segment, simple bool) {
	t, err := templatefunc.Parse("line", st.Template)
	if err != nil {
		return nil, false
	}
	return t.Segments()
}

// hasOtherSources reports whether a label may have a value that stands nowhere in the entry under that name.
func hasOtherSources(name string) bool {
	return strings.HasPrefix(name, "__") || rootOf(name) != name || isLevelLabel(name)
}

// unescape applies a parser that resolves escapes. A template's text could join a value to form one.
func (o *origin) unescape() {
	o.unescapedAgain = o.written
	o.unknown = o.unknown || len(o.templates) > 0
}

// pieces returns the longest parts of a text that each lie within one value, if the line has the text.
func (o *origin) pieces(l linematch.Literal) []string {
	pieces := strings.FieldsFunc(l.Text[:min(len(l.Text), maxTracedRun)], func(r rune) bool {
		// Letters beyond ASCII fold to k and s, and may be escaped.
		return !skipindex.IsVerbatimByte(byte(min(r, 0xff))) || (l.Fold && strings.ContainsRune("kKsS", r))
	})
	for _, segments := range slices.Backward(o.templates) {
		var parts []string
		for _, piece := range pieces {
			parts = append(parts, withinValues(piece, segments)...)
		}
		pieces = parts
	}
	pieces = slices.DeleteFunc(pieces, func(piece string) bool { return len(piece) < minTracedRun })
	slices.SortStableFunc(pieces, func(x, y string) int { return len(y) - len(x) })
	return pieces[:min(len(pieces), runsPerValue)]
}

// withinValues returns the parts of a run of verbatim bytes that no text of a template can overlap, in any case.
func withinValues(run string, segments []templatefunc.Segment) []string {
	free := []byte(run)
	for i, seg := range segments {
		// at is where the text begins in the run. Nothing precedes the first segment, or follows the last one.
		first, last := 1-len(seg.Text), len(run)-1
		if i == 0 {
			last = 0
		}
		if i == len(segments)-1 {
			first = len(run) - len(seg.Text)
		}
		for at := first; at <= last; at++ {
			from, to := max(0, at), min(len(run), at+len(seg.Text))
			if strings.EqualFold(run[from:to], seg.Text[from-at:to-at]) {
				clear(free[from:to])
			}
		}
	}
	return strings.FieldsFunc(string(free), func(r rune) bool { return r == 0 })
}

// guard returns the guard of a filter that requires one of some texts, either in the line or in one of some labels that
// parsers may have taken from it. It returns false if the guard would rule out nothing.
func (o *origin) guard(texts []linematch.Literal, names []string) (out labelGuard, ok bool) {
	if o.unknown || len(texts) == 0 || len(texts) > maxAlternatives || slices.ContainsFunc(names, hasOtherSources) {
		return out, false
	}
	// Each entry that passes has one text of each of these groups.
	var groups [runsPerValue][]linematch.Literal
	for _, l := range texts {
		pieces := o.pieces(l)
		if len(pieces) == 0 {
			return out, false
		}
		for k := range groups {
			groups[k] = append(groups[k], linematch.Literal{Text: pieces[min(k, len(pieces)-1)], Fold: l.Fold})
		}
	}

	out.names, out.unescapedAgain = slices.Concat(names, o.printed), o.unescapedAgain
	for _, group := range slices.CompactFunc(groups[:], slices.Equal) {
		if o.unescapedAgain {
			// A verbatim line has an escape within a value only if it spells the backslash in this way.
			group = append(group, linematch.Literal{Text: `\u005cu00`, Fold: true})
		}
		scan := linematch.NewScan(group)
		if scan == nil {
			return out, false
		}
		out.pieces = append(out.pieces, scan)
		out.addPredicate(group)
	}
	out.texts = out.pieces[0]
	if !o.unescapedAgain { // Otherwise metadata may have the text behind an escape.
		out.setTest(out.texts.In)
	}
	guardsAcrossFormat.Taken(1)
	return out, true
}

// addPredicate requires one of some texts in the lines of a block, or metadata under one of the guard's names.
func (g *labelGuard) addPredicate(texts []linematch.Literal) {
	var d skipindex.Predicate
	for _, name := range g.names {
		d = append(d, skipindex.MetadataName(name))
	}
	for _, l := range texts {
		if l.Fold {
			d = append(d, skipindex.VerbatimFolded(l.Text))
		} else {
			d = append(d, skipindex.Verbatim(l.Text))
		}
	}
	if !d.Blind() {
		g.predicates = append(g.predicates, d)
	}
}

// requiredTexts returns groups of texts: each line that a filter keeps has one text of each group.
func requiredTexts(f *syntax.LineFilter) [][]linematch.Literal {
	m, err := linematch.NewFilter(f)
	if err != nil {
		return nil // Compiling the stage reports that.
	}
	return m.RequiredGroups()
}
