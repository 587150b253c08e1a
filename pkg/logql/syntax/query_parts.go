package syntax

import (
	"cmp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
)

// This file puts queries together, and finds their parts.

// QueryOf returns a query for some matchers, which need not select anything by themselves.
func QueryOf(matchers []*labels.Matcher, stages ...Stage) *LogQuery {
	if !slices.ContainsFunc(matchers, IsSelective) {
		matchers = slices.Insert(matchers, 0, AllStreams())
	}
	return &LogQuery{Matchers: matchers, Stages: stages}
}

// WithStages returns a copy of a query with more stages.
func WithStages(query *LogQuery, stages ...Stage) *LogQuery {
	return &LogQuery{Matchers: query.Matchers, Stages: slices.Concat(query.Stages, stages)}
}

// LabelIs returns a filter that compares the text of a label. A regular expression must be valid.
func LabelIs(op labels.MatchType, name, value string) Stage {
	return &LabelFilterStage{Filter: &StringFilter{Matcher: labels.MustNewMatcher(op, name, value)}}
}

// FiltersIn returns the conditions of one type that a label filter combines.
func FiltersIn[T LabelFilter](filter LabelFilter) []T {
	if f, ok := filter.(T); ok {
		return []T{f}
	}
	switch f := filter.(type) {
	case *AndFilter:
		return append(FiltersIn[T](f.Left), FiltersIn[T](f.Right)...)
	case *OrFilter:
		return append(FiltersIn[T](f.Left), FiltersIn[T](f.Right)...)
	}
	return nil
}

// RangesIn returns the range aggregations of an expression, in the order of Walk.
func RangesIn(expr Expr) (ranges []*RangeAggregation) {
	Walk(expr, func(e Expr) {
		if r, ok := e.(*RangeAggregation); ok {
			ranges = append(ranges, r)
		}
	})
	return ranges
}

// FieldOf returns the field of the lines from which the stages take a label, and the stage that names the label.
func (q *LogQuery) FieldOf(label string) (field string, by Stage) {
	field = label
	for _, stage := range slices.Backward(q.Stages) {
		copies := ExtractionsOf(stage)
		switch s := stage.(type) {
		case *Extract:
			copies = []Extraction{{Name: s.Label, Expression: s.Name}}
		case *LabelFormat:
			for _, op := range s.Ops {
				if op.Name == field && !op.Rename {
					return field, stage
				}
				copies = append(copies, Extraction{Name: op.Name, Expression: op.Value})
			}
		case *RegexpParser, *PatternParser:
			if strings.Contains(stage.String(), "<"+field+">") {
				return field, stage
			}
		}
		if i := slices.IndexFunc(copies, func(e Extraction) bool { return e.Name == field }); i >= 0 {
			field = cmp.Or(copies[i].Expression, field)
		}
	}
	return field, nil
}
