package syntax

import "github.com/prometheus/prometheus/model/labels"

// IgnoreEmptyFilters returns a query in which each label filter x=~"" keeps every line, as it does in Loki. Dashboards
// turn an empty text box into that filter. Stream selectors keep their meaning.
//
// The result is a copy, or expr itself if it has no such filter.
func IgnoreEmptyFilters(expr Expr) (Expr, error) {
	if len(emptyFilters(expr)) == 0 {
		return expr, nil
	}
	expr, err := parse(expr.String(), &Budget{unlimited: true})
	if err != nil {
		return nil, err
	}
	for _, f := range emptyFilters(expr) {
		// Pipelines drop this filter, and know what it leaves of an "and" or an "or".
		f.Matcher = labels.MustNewMatcher(labels.MatchRegexp, f.Matcher.Name, ".*")
	}
	return expr, nil
}

func emptyFilters(expr Expr) (found []*StringFilter) {
	var visit func(filters ...LabelFilter)
	visit = func(filters ...LabelFilter) {
		for _, filter := range filters {
			switch f := filter.(type) {
			case *StringFilter:
				if f.Matcher.Type == labels.MatchRegexp && f.Matcher.Value == "" {
					found = append(found, f)
				}
			case *AndFilter:
				visit(f.Left, f.Right)
			case *OrFilter:
				visit(f.Left, f.Right)
			}
		}
	}
	Walk(expr, func(e Expr) {
		switch e := e.(type) {
		case *LogQuery:
			for _, stage := range e.Stages {
				if s, ok := stage.(*LabelFilterStage); ok {
					visit(s.Filter)
				}
			}
		case *RangeAggregation:
			if e.Unwrap != nil {
				visit(e.Unwrap.Filters...)
			}
		}
	})
	return found
}
