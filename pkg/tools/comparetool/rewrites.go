package comparetool

import (
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// neverMatches is an alternative that changes no result, and keeps Loki from simplifying a regular expression.
const neverMatches = `|\b\B`

// anchorLabelFilters writes out the anchors that label filters imply.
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

// spellOutLineFilters writes out that a dot matches a newline.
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

// requireUnwrappedLabel drops the lines that have no value for an average.
func requireUnwrappedLabel(part syntax.Expr) {
	e, ok := part.(*syntax.RangeAggregation)
	if !ok || e.Unwrap == nil || e.Properties().Parts != syntax.PartsAverage {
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
