package comparetool

import (
	"context"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

const (
	differencesPage = "docs/loki-differences.md"
	levelLabel      = "detected_level"
)

// knownDifference is an entry of the page of differences. It has one of three functions.
type knownDifference struct {
	anchor string
	// rewrite changes a part of a query into a form that means the same, and that Loki evaluates as documented. Only
	// Loki is asked again, so logstore's answer to the original query is still the one that is checked.
	rewrite func(part syntax.Expr)
	// dropLabel selects the labels to which the difference is confined.
	dropLabel func(it item, name, value string) bool
	// suspect selects the parts of a query that may cause the difference, if there is no way to prove that they do.
	suspect func(part syntax.Expr, loki answer) bool
}

// knownDifferences has the rewrites first, since each of them replaces Loki's answer.
var knownDifferences = []knownDifference{
	{anchor: "label-regexp", rewrite: anchorLabelFilters},
	{anchor: "line-regexp", rewrite: spellOutLineFilters},
	{anchor: "average", rewrite: requireUnwrappedLabel},
	{anchor: "empty-labels", dropLabel: func(_ item, _, value string) bool { return value == "" }},
	{anchor: "logfmt-values", dropLabel: isBareLogfmtValue},
	{anchor: "error-details", dropLabel: func(_ item, name, _ string) bool { return name == "__error_details__" }},
	{anchor: "levels", dropLabel: func(it item, name, _ string) bool { return name == levelLabel && it.line != "" }},
	{anchor: "levels", suspect: func(part syntax.Expr, loki answer) bool {
		_, isMetric := part.(syntax.SampleExpr)
		return isMetric && loki.hasLabel(levelLabel)
	}},
	{anchor: "rate-counter", suspect: func(part syntax.Expr, _ answer) bool {
		e, ok := part.(*syntax.RangeAggregation)
		return ok && e.Op == syntax.OpRateCounter
	}},
	{anchor: "ties", suspect: func(part syntax.Expr, _ answer) bool {
		e, _ := part.(*syntax.VectorAggregation)
		return isRanking(e)
	}},
}

// explain takes known differences away, one after the other, until the answers are equal. If a difference remains, the
// result shows that one.
func (j *judge) explain(ctx context.Context, q query, loki, logstore answer, r *Result) {
	r.Verdict = Different
	expr, err := syntax.Parse(q.text)
	if err != nil {
		return
	}

	remaining := r.Difference
	for _, known := range knownDifferences {
		link := differencesPage + "#" + known.anchor
		a, b := loki, logstore
		switch {
		case known.rewrite != nil:
			original := expr.String()
			syntax.Walk(expr, known.rewrite)
			if q.text = expr.String(); q.text != original {
				a = j.ask(ctx, j.loki, q)
			}
		case known.dropLabel != nil:
			a, b = a.withoutLabels(known.dropLabel), b.withoutLabels(known.dropLabel)
		default:
			syntax.Walk(expr, func(part syntax.Expr) {
				if known.suspect(part, loki) && !slices.Contains(r.Suspected, link) {
					r.Suspected = append(r.Suspected, link)
				}
			})
		}
		if !a.complete() || distance(a, b) == distance(loki, logstore) {
			continue
		}

		loki, logstore = a, b
		r.Known = append(r.Known, link)
		remaining = firstDifference(loki, logstore)
		if remaining == nil {
			r.Verdict = Known
			return
		}
	}
	r.Difference = remaining
}

func isLevel(_ item, name, _ string) bool { return name == levelLabel }

// isBareLogfmtValue reports whether a line has a value without quotes in which Loki's parser accepts no = or ".
func isBareLogfmtValue(it item, name, value string) bool {
	return strings.ContainsAny(value, `="`) && strings.Contains(it.line, name+"="+value)
}

// neverMatches is an alternative that changes no result, and keeps Loki from simplifying a regular expression.
const neverMatches = `|\b\B`

func anchorLabelFilters(part syntax.Expr) {
	var anchor func(filter syntax.LabelFilter)
	anchor = func(filter syntax.LabelFilter) {
		switch f := filter.(type) {
		case *syntax.AndFilter:
			anchor(f.Left)
			anchor(f.Right)
		case *syntax.OrFilter:
			anchor(f.Left)
			anchor(f.Right)
		case *syntax.StringFilter:
			m := f.Matcher
			if m.Type != labels.MatchRegexp && m.Type != labels.MatchNotRegexp {
				return
			}
			if anchored, err := labels.NewMatcher(m.Type, m.Name, `^(?s:`+m.Value+`)$`+neverMatches); err == nil {
				f.Matcher = anchored
			}
		}
	}

	for _, stage := range stagesOf(part) {
		if s, ok := stage.(*syntax.LabelFilterStage); ok {
			anchor(s.Filter)
		}
	}
}

func spellOutLineFilters(part syntax.Expr) {
	for _, stage := range stagesOf(part) {
		f, ok := stage.(*syntax.LineFilter)
		if !ok || (f.Op != syntax.LineMatches && f.Op != syntax.LineNotMatches) {
			continue
		}
		for i, alternative := range f.Alternatives {
			f.Alternatives[i].Text = `(?s:` + alternative.Text + `)` + neverMatches
		}
	}
}

func requireUnwrappedLabel(part syntax.Expr) {
	e, ok := part.(*syntax.RangeAggregation)
	if !ok || e.Op != syntax.OpAvgOverTime {
		return
	}
	present := &syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchNotEqual, e.Unwrap.Label, "")}
	e.Query.Stages = append(e.Query.Stages, &syntax.LabelFilterStage{Filter: present})
}

func stagesOf(part syntax.Expr) []syntax.Stage {
	if q, ok := part.(*syntax.LogQuery); ok {
		return q.Stages
	}
	return nil
}
