package pipeline

import (
	"slices"

	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/syntax"
)

// maxGuards bounds the guards of a pipeline.
const maxGuards = 16

// labelGuards returns the guards of label filters, and of the line filters that do not see the stored line. Stages that
// only drop labels change nothing: a filter that requires a value finds none then.
func labelGuards(stages []syntax.Stage) []labelGuard {
	f := guardFinder{delimited: true}
	for _, st := range stages {
		if f.visit(st); formatGuardsSwitch.Off() && (f.line.written || len(f.made) > 0) {
			break
		}
	}
	return f.guards
}

// guardFinder follows the stages of a pipeline, and knows where their labels and their line come from.
type guardFinder struct {
	guards []labelGuard
	// traced counts the calls of origin.guard.
	traced int
	// parsed and delimited are the arguments of guard.compile.
	parsed    bool
	delimited bool
	// line is the origin of the current line, and fields that of the line which the last parser has read.
	line   origin
	fields origin
	// made are the labels that stages have made of other labels.
	made []string
}

func (f *guardFinder) visit(st syntax.Stage) {
	switch st := st.(type) {
	case *syntax.Search, *syntax.Drop, *syntax.Keep:
	case *syntax.JSONParser, *syntax.LogfmtParser, *syntax.UnpackParser:
		f.line.unescape()
		f.parsed, f.fields = true, f.line
		f.line.written = f.line.written || syntax.WritesLine(st)
	case *syntax.PatternParser, *syntax.RegexpParser:
		f.parsed, f.delimited, f.fields = true, false, f.line
	case *syntax.LineFormat:
		f.line.format(st, f.made)
	case *syntax.Decolorize:
		f.line = origin{written: true, unknown: true} // It joins the texts around a control sequence.
	case *syntax.LabelFormat:
		for _, op := range st.Ops {
			f.made = append(f.made, op.Name)
		}
	case *syntax.LineFilter:
		if f.line.written {
			for _, texts := range requiredTexts(st) {
				f.trace(&f.line, texts, nil)
			}
		}
	case *syntax.LabelFilterStage:
		for _, g := range guardsOf(st.Filter) {
			f.addLabelGuard(g)
		}
	default:
		f.line = origin{written: true, unknown: true}
		f.fields = f.line
	}
}

func (f *guardFinder) addLabelGuard(g guard) {
	isMade := func(a alternative) bool { return slices.Contains(f.made, a.name) }
	if len(f.guards) == maxGuards || slices.ContainsFunc(g, isMade) {
		return
	}
	if !f.fields.written {
		if compiled, ok := g.compile(f.parsed, f.delimited); ok {
			f.guards = append(f.guards, compiled)
		}
		return
	}
	texts, names := make([]linematch.Literal, len(g)), make([]string, len(g))
	for i, a := range g {
		texts[i].Text, names[i] = a.value, a.name
	}
	f.trace(&f.fields, texts, slices.Compact(names))
}

func (f *guardFinder) trace(o *origin, texts []linematch.Literal, names []string) {
	if f.traced++; f.traced > maxGuards || len(f.guards) == maxGuards {
		return
	}
	if compiled, ok := o.guard(texts, names); ok {
		f.guards = append(f.guards, compiled)
	}
}
