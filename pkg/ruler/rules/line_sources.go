package rules

import (
	"slices"
	"strings"

	"github.com/grafana/regexp"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// origin says what the labels of a result tell about the labels of the lines below a node of the expression.
type origin struct {
	result labels.Labels
	// names are the labels that have the same value in the lines as in the result. The value is empty for a label that
	// an aggregation groups by, and that the result lacks.
	names []string
	// lost reports whether a node above has removed or rewritten a label.
	lost func(name string) bool
}

// lineSources returns the log queries that find the lines behind one sample of an expression.
func lineSources(expr syntax.Expr, result labels.Labels) []lineSource {
	o := origin{result: result, lost: func(string) bool { return false }}
	result.Range(func(l labels.Label) { o.names = append(o.names, l.Name) })
	return o.sources(expr)
}

func (o origin) sources(expr syntax.Expr) []lineSource {
	switch e := expr.(type) {
	case *syntax.RangeAggregation:
		if e.Op == syntax.OpAbsentOverTime {
			return nil
		}
		return []lineSource{{query: o.grouped(e.Grouping).query(e), window: e.Range, offset: e.Offset}}
	case *syntax.VectorAggregation:
		switch e.Op {
		case syntax.OpTopK, syntax.OpBottomK, syntax.OpApproxTopK, syntax.OpSort, syntax.OpSortDesc:
			return o.sources(e.Expr) // they choose series, and keep their labels
		}
		if e.Grouping == nil {
			return o.grouped(&syntax.Grouping{}).sources(e.Expr)
		}
		return o.grouped(e.Grouping).sources(e.Expr)
	case *syntax.LabelReplace:
		return o.losing(e.Dst).sources(e.Expr)
	case *syntax.BinaryExpr:
		return o.binarySources(e)
	}
	return nil
}

// binarySources returns the lines of both sides of a union or a sum. Of other operators it returns those of the first
// side that reads lines: of errors / requests, the errors.
func (o origin) binarySources(e *syntax.BinaryExpr) []lineSource {
	left, right := o, o
	if m := e.Matching; m != nil && e.Op != "or" {
		matched := o.grouped(&syntax.Grouping{Without: !m.On, Labels: m.Labels})
		switch {
		case syntax.IsSetOperator(e.Op), m.Card == syntax.ManyToOne:
			left, right = o.losing(m.Include...), matched
		case m.Card == syntax.OneToMany:
			left, right = matched, o.losing(m.Include...)
		default:
			left, right = matched, matched
		}
	}
	found := left.sources(e.Left)
	if e.Op == "or" || e.Op == "+" || len(found) == 0 && e.Op != "unless" {
		found = append(found, right.sources(e.Right)...)
	}
	return found
}

// grouped returns the origin below a grouping.
func (o origin) grouped(g *syntax.Grouping) origin {
	switch {
	case g == nil:
		return o
	case g.Without:
		return o.losing(g.Labels...)
	}
	above := o.lost
	o.names = slices.Concat(o.names, g.Labels)
	o.lost = func(name string) bool { return above(name) || !slices.Contains(g.Labels, name) }
	return o
}

func (o origin) losing(names ...string) origin {
	above := o.lost
	o.lost = func(name string) bool { return above(name) || slices.Contains(names, name) }
	return o
}

// query returns the log query of an aggregation, with a label filter for each label that is known.
func (o origin) query(agg *syntax.RangeAggregation) *syntax.LogQuery {
	q := &syntax.LogQuery{Matchers: slices.Clone(agg.Query.Matchers), Stages: slices.Clone(agg.Query.Stages)}
	filter := func(f syntax.LabelFilter) { q.Stages = append(q.Stages, &syntax.LabelFilterStage{Filter: f}) }
	if u := agg.Unwrap; u != nil {
		filter(&syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchNotEqual, u.Label, "")})
		for _, f := range u.Filters {
			filter(f)
		}
	}
	keepsStreamLabels := !slices.ContainsFunc(q.Stages, rewritesLabels)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(o.names))) {
		if o.lost(name) {
			continue
		}
		value := o.result.Get(name)
		filter(&syntax.StringFilter{Matcher: labels.MustNewMatcher(labels.MatchEqual, name, value)})
		if m := valueOrNone(name, value); m != nil && keepsStreamLabels {
			q.Matchers = append(q.Matchers, m)
		}
	}
	return q
}

func rewritesLabels(s syntax.Stage) bool {
	switch s.(type) {
	case *syntax.LabelFormat, *syntax.Drop, *syntax.Keep:
		return true
	}
	return false
}

// valueOrNone returns a matcher that spares the streams with another value of a label. A stream without the label may
// have it in its lines. It returns nil for a label that may replace that of a stream.
func valueOrNone(name, value string) *labels.Matcher {
	if strings.HasSuffix(name, "_extracted") || strings.HasPrefix(name, "__") {
		return nil
	}
	m, _ := labels.NewMatcher(labels.MatchRegexp, name, regexp.QuoteMeta(value)+"|") // nil for invalid UTF-8
	return m
}
