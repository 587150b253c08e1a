package pipeline

import (
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/syntax"
)

// needs is a set of label names, or all.
type needs struct {
	all   bool
	names []string
}

func (n needs) with(names ...string) needs {
	if n.all {
		return n
	}
	return needs{names: append(slices.Clip(n.names), names...)}
}

func (n needs) has(name string) bool { return n.all || slices.Contains(n.names, name) }

// hasPrefix reports whether some name that begins with prefix is wanted.
func (n needs) hasPrefix(prefix string) bool {
	return n.all || slices.ContainsFunc(n.names, func(name string) bool { return strings.HasPrefix(name, prefix) })
}

// parserHints select what a parser extracts.
type parserHints struct {
	want needs
	// nothing is set if the query needs no label at all: parsers do not run.
	nothing bool
	// stop is the number of labels after which a parser stops reading the line; 0 if it must read all of it.
	stop int
	// stopsInValidJSON is set if want is a list, and the parser is json on the stored line (valid_json.go).
	stopsInValidJSON bool
	// try are conditions that a value must satisfy for the line to stay.
	try []trial
	// freed is set if a stage before the parser may have removed labels of the stream, so that their names are free.
	freed bool
	// line is set if a stage after the parser reads the line.
	line bool
	// columns is set if the parser builds columns, which must be right for the hints of every query.
	columns bool
	// collector, unless it is nil, takes the place of want: the parser builds the catalogue of a block.
	collector *collector
}

// trial is a label filter that reads one label.
type trial struct {
	name string
	ok   try
	// number is a comparison that ok makes; nil for other filters.
	number *syntax.NumberFilter
	// anyValue is set for the filter name!="", which keeps each value.
	anyValue bool
}

// try reports whether a value satisfies a filter. certain is false for one that cannot be read: it is kept, for the
// filter itself sets the error later.
type try func(cpu *cpupool.Slot, val string) (keep, certain bool)

// hints are those of a whole query.
type hints struct {
	stages []syntax.Stage
	unwrap *syntax.Unwrap
	// behind are the filters after an unwrap.
	behind  []syntax.LabelFilter
	final   needs
	grouped bool
	bytes   bool
	// allErrors is set if no parser may stop early.
	allErrors bool
	// required are the labels that a metric query names: in its grouping or else in a keep, and where stages read them.
	required needs
	// bounded is set if no other label of a stream or of metadata can matter.
	bounded bool
	// roots are the required labels without the suffixes of parsed labels.
	roots []string
}

// newHints collects what a query needs. final is what its result and an unwrap need.
func (p *Pipeline) newHints(stages []syntax.Stage, final needs, unwrap *syntax.Unwrap) (hints, error) {
	h := hints{stages: stages, final: final, grouped: p.grouped, bytes: p.bytes || !p.sample, allErrors: p.allErrors}
	if unwrap != nil {
		h.unwrap, h.behind = unwrap, unwrap.Filters
	}
	if !p.sample {
		return h, nil
	}
	names, all, keeps := slices.Clone(final.names), false, false
	for _, st := range stages {
		n, err := stageNeeds(st)
		if err != nil && h.grouped { // Otherwise compiling the stage reports the error.
			return h, err
		}
		all = all || n.all
		names = append(names, n.names...)
		if _, ok := st.(*syntax.Keep); ok && !h.grouped && !namedLabelsSwitch.Off() {
			names, keeps = append(names, labelsReadByStage(st)...), true
		}
	}
	if keeps {
		h.roots = []string{errorLabel, errorDetailsLabel} // A keep leaves labels and metadata with these names.
	}
	names = append(names, labelsReadBy(&syntax.RangeAggregation{Unwrap: unwrap})...)
	slices.Sort(names)
	h.required, h.bounded = needs{all: all, names: slices.Compact(names)}, (h.grouped || keeps) && !all
	for _, name := range h.required.names {
		h.roots = append(h.roots, rootOf(name))
	}
	return h, nil
}

// stageNeeds returns the labels that a stage reads.
func stageNeeds(st syntax.Stage) (needs, error) {
	switch st := st.(type) {
	case *syntax.LabelFilterStage:
		return needs{names: filterNames(st.Filter)}, nil
	case *syntax.LineFormat:
		return templateNeeds("line_format", st.Template)
	case *syntax.LabelFormat:
		var n needs
		for _, op := range st.Ops {
			if op.Rename {
				n.names = append(n.names, op.Value)
				continue
			}
			t, err := templateNeeds(op.Name, op.Value)
			if err != nil {
				return needs{}, err
			}
			n.all = n.all || t.all
			n.names = append(n.names, t.names...)
		}
		return n, nil
	}
	return labelsSearchedBy(st), nil
}

// forStage returns the hints for the stage at index i.
func (h *hints) forStage(i int) parserHints {
	before, behind := h.stages[:i], h.stages[i+1:]
	p := parserHints{
		want: h.wanted(behind), try: trials(behind, h.behind), freed: slices.ContainsFunc(before, syntax.RemovesLabels),
		line: h.bytes || slices.ContainsFunc(behind, readsLine),
	}
	if h.knowsLabels() {
		p.want = h.required
		if !h.allErrors {
			p.nothing = len(h.required.names) == 0
			p.stop = h.enough()
		}
	}
	return p
}

// knowsLabels reports whether the required labels are a list.
func (h *hints) knowsLabels() bool { return h.grouped && !h.required.all }

func (h *hints) needsNoLabel() bool { return h.knowsLabels() && len(h.required.names) == 0 }

// enough returns the number of labels after which parsers need not read on, 0 if they must: a label that was found and
// removed can be found again. Parsers never find the labels of errors, so that queries that read errors get all of
// them.
func (h *hints) enough() int {
	last := len(h.stages) - 1
	for last > 0 && !syntax.Parses(h.stages[last]) {
		last--
	}
	for _, st := range h.stages[:max(0, last)] {
		if slices.ContainsFunc(h.required.names, func(name string) bool { return removes(st, name) }) {
			return 0
		}
	}
	return len(h.required.names)
}

// wanted returns the labels that matter to the result or to one of the stages, which are the last ones.
func (h *hints) wanted(stages []syntax.Stage) needs {
	want := h.final
	for _, st := range slices.Backward(stages) {
		if k, ok := st.(*syntax.Keep); ok {
			want = needs{}
			for _, item := range k.Items {
				want = want.with(item.Name)
			}
			continue
		}
		n, err := stageNeeds(st)
		if err != nil || n.all {
			want = needs{all: true}
		}
		want = want.with(n.names...)
	}
	return want
}

// newTrial returns false for a filter that reads several labels, or an error.
func newTrial(f syntax.LabelFilter) (trial, bool) {
	switch f := f.(type) {
	case *syntax.StringFilter:
		matches := newValueMatcher(f.Matcher)
		ok := func(cpu *cpupool.Slot, v string) (keep, certain bool) { return matches(cpu, v), true }
		anyValue := f.Matcher.Type == labels.MatchNotEqual && f.Matcher.Value == ""
		return trial{name: f.Matcher.Name, ok: ok, anyValue: anyValue}, !isErrorLabel(f.Matcher.Name)
	case *syntax.NumberFilter:
		read := conversions[f.Conversion]
		return trial{name: f.Name, number: f, ok: func(_ *cpupool.Slot, v string) (keep, certain bool) {
			if v == "" {
				return false, true
			}
			n, err := read(v)
			return err != nil || compare(f, n), err == nil
		}}, true
	case *syntax.IPFilter:
		m, err := linematch.NewIPMatcher(f.Pattern)
		not := f.Op == syntax.CompareNotEqual
		return trial{name: f.Name, ok: func(_ *cpupool.Slot, v string) (keep, certain bool) {
			return v != "" && m.MatchLine(raw(v)) != not, true
		}}, err == nil
	}
	return trial{}, false
}

// asksForErrors reports whether a stage, a filter after an unwrap or a grouping reads the errors of lines.
func asksForErrors(stages []syntax.Stage, unwrap *syntax.Unwrap, groupBy *syntax.Grouping) bool {
	if groupBy != nil && !groupBy.Without && slices.ContainsFunc(groupBy.Labels, isErrorLabel) {
		return true
	}
	if unwrap != nil {
		for _, f := range unwrap.Filters {
			if slices.ContainsFunc(filterNames(f), isErrorLabel) {
				return true
			}
		}
	}
	return slices.ContainsFunc(stages, func(st syntax.Stage) bool {
		n, err := stageNeeds(st)
		return err == nil && (n.all || slices.ContainsFunc(n.names, isErrorLabel))
	})
}
