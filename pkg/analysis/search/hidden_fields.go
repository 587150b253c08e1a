package search

import (
	"context"
	"fmt"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// This file finds the filters that test a stream label, but are meant for the field that the label hides. Lines are
// read only if no stream passes the filter. So pod:api-1 stays cheap, and lines that merely name the pod cause no note.

// hiddenSuffix makes the name of a hidden field.
const hiddenSuffix = logline.HiddenSuffix

// hiddenNote says how to reach the field that a label hides.
func hiddenNote(label string) string {
	return fmt.Sprintf("A label or structured metadata named %s takes precedence over the field of the same name in "+
		"the line, and so does a wrapper's field. Write %[1]s%s to use that field.", label, hiddenSuffix)
}

// hides reports whether no value of a stream label passes a filter, but the streams with that label have lines for a
// query that tests the hidden field instead.
func (l *lookups) hides(label string, filter syntax.Stage, inField *syntax.LogQuery) bool {
	values := l.labelValues(label)
	p, err := pipeline.Build([]syntax.Stage{filter, syntax.LabelIs(labels.MatchEqual, errorLabel, "")})
	if len(values) == 0 || err != nil {
		return false
	}
	// Filters read metadata as they read labels, so one bound pipeline serves all values.
	stream := p.ForStream(labels.EmptyLabels())
	passes := func(value string) bool { return stream.Keeps(0, nil, []model.Pair{{Name: label, Value: value}}) }
	if slices.ContainsFunc(values, passes) {
		return false
	}
	labeled := append(slices.Clip(inField.Matchers), labels.MustNewMatcher(labels.MatchNotEqual, label, ""))
	return len(l.newest(queryOf(labeled, nil, inField.Stages...), 1)) > 0
}

// hiddenTerm returns the search for the lines that pass the test in the field that a label hides.
func (c *check) hiddenTerm() string {
	return c.term.Label + hiddenSuffix + c.alone()[len(c.name()):]
}

// meansHiddenField reports whether only a hidden field passes the test, whatever the sign of its term.
func (c *check) meansHiddenField(look *lookups) bool {
	alone, problem := searchexpr.Parse(c.alone(), 0)
	canBeHidden := c.term.IsField() || c.term.Kind == searchexpr.Severity
	return canBeHidden && problem == nil &&
		look.hides(c.term.Label, &syntax.Search{Search: alone}, look.query(append(c.others, c.hiddenTerm())...))
}

// meansWrappedField is meansHiddenField for a field that a wrapper's field hides. It costs lookups only if one of the
// first lines has such a field.
func (c *check) meansWrappedField() bool {
	look := c.glance()
	hasHidden := func(line string) bool { return wrappedValue(line, c.term.Key) != "" }
	return c.optional && c.term.IsField() && !c.term.IsOfHidden() && slices.ContainsFunc(c.first.lines, hasHidden) &&
		!look.finds(c.alone()) && look.finds(c.hiddenTerm())
}

// wrappedValue returns the value of a field that a wrapper's field hides, or "".
func wrappedValue(line, key string) (value string) {
	if logline.WrappingOf([]byte(key)) == logline.NeverWraps {
		new(logline.Reader).Hidden([]byte(line), key, func(f *logline.Field) bool {
			value = string(f.Value)
			return false
		})
	}
	return value
}

// checkHiddenField names the hidden field, unless explainTerm has looked for it.
func (c *check) checkHiddenField() {
	look := c.lookups // A limit may refuse the other reading of a term that is right, so its errors get no note.
	if !c.triedHidden[c.hiddenTerm()] && (c.meansHiddenField(&look) || c.meansWrappedField()) {
		c.note("%s", hiddenNote(c.term.Label))
		c.suggest(c.term.NameSpan, c.term.Label+hiddenSuffix)
	}
}

// CheckHiddenFields warns of the terms and label filters of a rule that are meant for a hidden field. matchers select
// the streams of the rule. Its other filters are left out, because their lines may be yet to come.
func CheckHiddenFields(
	ctx context.Context, store Querier, interval model.Interval, query *syntax.LogQuery, matchers []*labels.Matcher,
) (Findings, error) {
	a := newRuleCheck(ctx, store, interval)
	var before []syntax.Stage
	linesFor := func(label string) *syntax.LogQuery {
		isOfTerm := func(m *labels.Matcher) bool { return m.Name == label && !slices.Contains(query.Matchers, m) }
		return queryOf(slices.DeleteFunc(slices.Clone(matchers), isOfTerm), nil, before...)
	}
	warnIf := func(isHidden bool, label string) {
		field, by := linesFor(label).FieldOf(label)
		if _, isSet := by.(*syntax.LabelFormat); isHidden && !isSet && field == label {
			a.warn("No stream passes the filter on %s, but some lines would. %s", label, hiddenNote(label))
		}
	}

	for _, stage := range query.Stages {
		if !syntax.IsFilter(stage) {
			before = append(before, stage)
		}
		for _, t := range syntax.SearchedTerms([]syntax.Stage{stage}) {
			for i := range min(len(t.Tests), maxChecked) {
				c := check{term: t, test: &t.Tests[i]}
				c.adviser = &adviser{parsed: &Query{search: syntax.SearchIn(stage)}}
				warnIf(c.meansHiddenField(a.within(linesFor(t.Label))), t.Label)
			}
		}
		if f, ok := stage.(*syntax.LabelFilterStage); ok {
			eachComparison(f.Filter, func(label string, filter syntax.Stage) {
				unhide := syntax.LabelFormatOp{Name: label, Value: label + hiddenSuffix, Rename: true}
				inField := syntax.WithStages(linesFor(label), &syntax.LabelFormat{Ops: []syntax.LabelFormatOp{unhide}},
					filter, syntax.LabelIs(labels.MatchEqual, errorLabel, ""))
				warnIf(a.within(linesFor(label)).hides(label, filter, inField), label)
			})
		}
	}
	return a.found, a.err
}

// eachComparison calls visit for the comparisons of a label filter with a value. A negated text loses its negation.
func eachComparison(filter syntax.LabelFilter, visit func(label string, comparison syntax.Stage)) {
	switch f := filter.(type) {
	case *syntax.StringFilter:
		m := f.Matcher
		if m.Type == labels.MatchNotEqual || m.Type == labels.MatchNotRegexp {
			m, _ = m.Inverse() // Its expression has been compiled before.
		}
		if !m.Matches("") {
			visit(m.Name, &syntax.LabelFilterStage{Filter: &syntax.StringFilter{Matcher: m}})
		}
	case *syntax.NumberFilter:
		visit(f.Name, &syntax.LabelFilterStage{Filter: f})
	case *syntax.IPFilter:
		visit(f.Name, &syntax.LabelFilterStage{Filter: f})
	case *syntax.AndFilter:
		eachComparison(f.Left, visit)
		eachComparison(f.Right, visit)
	case *syntax.OrFilter:
		eachComparison(f.Left, visit)
		eachComparison(f.Right, visit)
	}
}
