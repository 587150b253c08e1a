package pipeline

import (
	"maps"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/logql/templatefunc"
)

// ErrorGuards returns the stages to insert into a pipeline, so that no line passes a filter merely because a parser, a
// comparison or a template has failed on it. The keys are the indexes of the stages that the guards follow. A failure
// on which no filter depends removes no line, and errors that the query handles itself get no guard.
//
//	| json |= "ann"           needs no guard: the filter reads the stored line
//	| json | user="ann"       needs no guard: a line without the label does not pass
//	| json | level!="info"    gets | __error__="" or level!=""
//	| json | customer=42      gets | __error__=""
//
// A query does not show whether a label comes from the stream, from structured metadata or from one of its parsers. So
// the third guard asks each failed line whether it has the label nonetheless.
func ErrorGuards(stages []syntax.Stage) map[int][]syntax.Stage {
	first, ok := firstUnhandled(stages)
	if !ok {
		return nil
	}
	harms := make([]*harm, len(stages))
	reads := filterInputs{labels: map[string]labelUse{}}
	for i := len(stages) - 1; i >= first; i-- {
		harms[i] = reads.before(stages[i])
	}

	// A line has only one error, so the error of a stage is dealt with before a stage with another harm can fail.
	guards := map[int][]syntax.Stage{}
	var open *harm
	for i := first; i < len(stages); i++ {
		next := harms[i]
		switch {
		case open == nil:
		case open.always:
			if next != nil && !next.always {
				guards[i-1] = open.guards()
			}
		case next != nil:
			guards[i-1] = open.guards()
			if next.always || len(next.without) > 0 {
				guards[i-1] = append(guards[i-1], &syntax.Drop{Items: []syntax.LabelItem{{Name: errorLabel}}})
			}
		case changesFilteredLabels(stages[i-1], stages[i]):
			guards[i-1], open = open.guards(), &harm{}
		}
		if next != nil {
			open = next
		}
	}
	guards[len(stages)-1] = open.guards()
	return guards
}

// changesFilteredLabels reports whether a guard behind a stage may see other labels than the filters saw. A parser that
// directly follows another one only supplies labels for the filters behind both.
func changesFilteredLabels(previous, st syntax.Stage) bool {
	return syntax.RemovesLabels(st) || syntax.Parses(st) && !syntax.Parses(previous)
}

// harm says when the failure of a stage may let a line pass a filter. The zero value is a harmless failure.
type harm struct {
	always bool
	// without are labels whose absence satisfies a filter. A failed line that has all of them passes on its merits.
	without []string
}

// guards returns the filters that remove the lines on which the failure does harm.
func (h *harm) guards() (stages []syntax.Stage) {
	noError := &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchEqual, errorLabel, "")}
	if h.always {
		return []syntax.Stage{&syntax.LabelFilterStage{Filter: noError}}
	}
	for _, name := range h.without {
		present := &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchNotEqual, name, "")}
		stages = append(stages, &syntax.LabelFilterStage{Filter: &syntax.OrFilter{Left: noError, Right: present}})
	}
	return stages
}

// labelUse is the set of ways in which filters use a label.
type labelUse uint8

const (
	// tested: a filter reads the label.
	tested labelUse = 1 << iota
	// mayBeMissing: a line without the label passes.
	mayBeMissing
	// converted: a comparison reads the label as a number or an address. The comparison needs a guard against its own
	// errors, and that guard also covers the parser before it.
	converted
	// inTemplate: a template reads the label, and a filter depends on the result.
	inTemplate
)

// filterInputs is what the filters from some stage on depend on.
type filterInputs struct {
	line   bool
	labels map[string]labelUse
	// allLabels is set if a template prints labels without naming them.
	allLabels bool
}

// before moves the inputs from behind a stage to before it, and returns the harm of that stage's failure. It returns
// nil for a stage that cannot fail.
func (in *filterInputs) before(st syntax.Stage) *harm {
	var h harm
	switch st := st.(type) {
	case *syntax.LineFilter:
		in.line = true
	case *syntax.LabelFilterStage:
		if in.addFilter(st.Filter) {
			return &harm{always: true}
		}
		return nil
	case *syntax.LineFormat:
		if in.line {
			h.always, in.line = true, false
			in.addTemplate(st.Template)
		}
	case *syntax.LabelFormat:
		for _, op := range slices.Backward(st.Ops) {
			switch {
			case !in.allLabels && in.labels[op.Name] == 0:
			case op.Rename:
				// Without its source, the label keeps a value that may satisfy a filter.
				in.labels[op.Value] |= in.labels[op.Name] | mayBeMissing
			default:
				h.always = true
				in.addTemplate(op.Value)
			}
		}
	}
	if syntax.Parses(st) {
		h = in.beforeParser(st)
	}
	if !syntax.CanFail(st) {
		return nil
	}
	return &h
}

func (in *filterInputs) beforeParser(st syntax.Stage) harm {
	h := harm{always: in.allLabels || in.line && syntax.WritesLine(st)}
	in.line = in.line || in.allLabels
	for _, name := range slices.Sorted(maps.Keys(in.labels)) {
		if !maySupply(st, name) {
			continue
		}
		in.line = true
		use := in.labels[name]
		h.always = h.always || use&(converted|inTemplate) != 0
		if use&mayBeMissing != 0 {
			h.without = append(h.without, name)
		}
		// A value from this parser does not depend on the failure of an earlier one.
		in.labels[name] &^= converted
	}
	return h
}

// addFilter adds the labels of a filter, and reports whether the filter converts one. Loki lets all lines with an error
// pass an address filter, so that filter counts as a conversion, too.
func (in *filterInputs) addFilter(f syntax.LabelFilter) (converts bool) {
	switch f := f.(type) {
	case *syntax.AndFilter:
		left, right := in.addFilter(f.Left), in.addFilter(f.Right)
		return left || right
	case *syntax.OrFilter:
		left, right := in.addFilter(f.Left), in.addFilter(f.Right)
		return left || right
	case *syntax.StringFilter:
		in.labels[f.Matcher.Name] |= tested
		if f.Matcher.Matches("") {
			in.labels[f.Matcher.Name] |= mayBeMissing
		}
		return false
	}
	for _, name := range filterNames(f) {
		in.labels[name] |= tested | converted
	}
	return true
}

func (in *filterInputs) addTemplate(text string) {
	read, err := templateNeeds("", text)
	in.allLabels = in.allLabels || read.all || err != nil
	in.line = in.line || templatefunc.ReadsLine(text)
	for _, name := range read.names {
		in.labels[name] |= inTemplate
	}
}

// maySupply reports whether a parser may extract a label.
func maySupply(parser syntax.Stage, label string) bool {
	names := []string{label, strings.TrimSuffix(label, extractedSuffix)}
	extractions := syntax.ExtractionsOf(parser)
	pattern := ""
	switch parser := parser.(type) {
	case *syntax.RegexpParser:
		pattern = parser.Pattern
	case *syntax.PatternParser:
		pattern = parser.Pattern
	}
	if pattern != "" {
		return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(pattern, "<"+name+">") })
	}
	return len(extractions) == 0 ||
		slices.ContainsFunc(extractions, func(e syntax.Extraction) bool { return slices.Contains(names, e.Name) })
}
