package refeval

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Entry is a stored line and the labels of its stream.
type Entry struct {
	Stream labels.Labels
	model.Entry
}

// Line is a line while the stages of a query run.
type Line struct {
	Text   string
	Labels map[string]string
	// time is the timestamp of the entry.
	time int64
	// entry is the entry as it is stored, which searches read.
	entry *Entry
	// own are the labels of the stream and of structured metadata that were not removed.
	own map[string]bool
	// staged are the names of the labels that stages have set.
	staged []string
	// Unsure is set for invalid JSON: the documentation does not say which fields before the error count.
	Unsure bool
	// handled is set if a filter has looked at the error that the line has.
	handled bool
	// unread are the values that an unwrap or a label filter could not parse.
	unread []string
}

const (
	errorLabel   = "__error__"
	detailsLabel = "__error_details__"
)

func newLine(e *Entry) *Line {
	l := &Line{Text: e.Line, time: e.Timestamp, entry: e, Labels: e.Stream.Map(), own: map[string]bool{}}
	for _, m := range e.Metadata {
		name := m.Name
		if e.Stream.Has(name) {
			name += "_extracted"
		}
		l.Labels[name] = m.Value
	}
	for name := range l.Labels {
		l.own[name] = true
	}
	return l
}

// Run runs the stages on an entry, and reports whether it is kept.
func Run(stages []syntax.Stage, e *Entry) (*Line, bool) {
	l := newLine(e)
	for _, s := range stages {
		if !l.stage(s) {
			return l, false
		}
	}
	return l, true
}

// set sets a label. An empty value removes it.
func (l *Line) set(name, value string) {
	l.staged = append(l.staged, name)
	if l.Labels[name] = value; value == "" {
		l.drop(name)
	}
}

var colours = regexp.MustCompile("\x1b\\[[0-9;]*[a-zA-Z]|\x1b\\][^\a\x1b\n]*(\a|\x1b\\\\)")

// stage runs one stage and reports whether the line is kept.
func (l *Line) stage(s syntax.Stage) bool {
	switch s := s.(type) {
	case *syntax.LineFilter:
		return slices.ContainsFunc(s.Alternatives, func(m syntax.LineMatch) bool { return contains(l.Text, s.Op, m) }) != s.Op.Negated()
	case *syntax.LabelFilterStage:
		return l.holds(s.Filter)
	case *syntax.Search:
		return l.matchesAll(s.Nodes)
	case *syntax.Extract:
		l.extractField(s)
	case *syntax.JSONParser:
		if len(s.Extractions) > 0 {
			l.jsonFields(s.Extractions)
		} else {
			l.json()
		}
	case *syntax.LogfmtParser:
		l.logfmt(s)
	case *syntax.RegexpParser:
		re := regexp.MustCompile(s.Pattern)
		if m := re.FindStringSubmatch(l.Text); m != nil {
			for i, name := range re.SubexpNames() {
				l.extract(name, m[i])
			}
		}
	case *syntax.PatternParser:
		l.pattern(s.Pattern)
	case *syntax.UnpackParser:
		l.unpack()
	case *syntax.Decolorize:
		l.Text = colours.ReplaceAllString(l.Text, "")
	case *syntax.LineFormat:
		if text, ok := l.print(s.Template, l.Labels); ok {
			l.Text = text
		}
	case *syntax.LabelFormat:
		l.format(s.Ops)
	case *syntax.Drop:
		for _, item := range s.Items {
			if v, ok := l.Labels[item.Name]; ok && (item.Matcher == nil || item.Matcher.Matches(v)) {
				l.drop(item.Name)
			}
		}
	case *syntax.Keep:
		for name, v := range maps.Clone(l.Labels) {
			kept := name == errorLabel || name == detailsLabel
			for _, item := range s.Items {
				kept = kept || item.Name == name && (item.Matcher == nil || item.Matcher.Matches(v))
			}
			if !kept {
				l.drop(name)
			}
		}
	default:
		panic("BUG: unknown stage " + s.String())
	}
	return true
}

func (l *Line) drop(name string) {
	delete(l.Labels, name)
	delete(l.own, name)
}

func (l *Line) fail(kind string) {
	l.Labels[errorLabel], l.Labels[detailsLabel], l.handled = kind, "*", false
}

var notInName = regexp.MustCompile(`[^a-zA-Z0-9_]`)

// extract adds a label that a parser found. Names that the stream or the metadata has get a suffix, and the first of
// several values wins.
func (l *Line) extract(key, value string) {
	name := strings.TrimSpace(key)
	if name == "" {
		return
	}
	name = notInName.ReplaceAllString(name, "_")
	if name[0] >= '0' && name[0] <= '9' {
		name = "_" + name
	}
	if l.own[name] {
		name += "_extracted"
	}
	if _, ok := l.Labels[name]; !ok && name != errorLabel && name != detailsLabel {
		l.set(name, value)
	}
}

// format runs the operations in their order. Templates get the labels from before the first of them.
func (l *Line) format(ops []syntax.LabelFormatOp) {
	var before map[string]string
	for _, op := range ops {
		if !op.Rename {
			if before == nil {
				before = maps.Clone(l.Labels)
			}
			if text, ok := l.print(op.Value, before); ok {
				l.set(op.Name, text)
			}
		} else if v, ok := l.Labels[op.Value]; ok && op.Value != op.Name {
			l.set(op.Name, v)
			l.drop(op.Value)
		}
	}
}
