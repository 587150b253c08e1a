package rules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	texttemplate "text/template"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/template"

	"logstore/pkg/logql/syntax"
)

// linesFunction is the template function that returns the lines behind an alert.
const linesFunction = "lines"

// defaultWindow is the time in which a log query of a template looks if its rule has no range.
const defaultWindow = 5 * time.Minute

var errNothingCounted = errors.New(
	"the alert has counted no lines: its value comes from a function such as absent_over_time(), time() or vector()")

// alertLines gives the templates of one alert their lines.
type alertLines struct {
	// finder is nil if the templates get no lines.
	finder *lineFinder
	// expr is that of the rule, at is the time for which it was evaluated, and result the labels of the alert's sample.
	expr   syntax.Expr
	at     time.Time
	result labels.Labels
	// behind has what was found for a number of lines, for the annotations that ask for the same.
	behind map[int][]Line
	// err is the first reason why a call has found no lines. The alert is sent without them.
	err error
	// asked is set when a template asks for lines.
	asked bool
}

// expandWithoutLines expands an annotation again, as if there were no lines. It is empty if it fails without them.
func (e *expander) expandWithoutLines(ctx context.Context, name, text string) {
	if e.withoutLines == nil {
		e.withoutLines = map[string]string{}
	}
	noLines := *e
	noLines.lines = alertLines{}
	out, err := noLines.expand(ctx, text)
	if err != nil {
		out = ""
	}
	e.withoutLines[name] = out
}

// newest returns the newest lines behind the alert.
func (a *alertLines) newest(ctx context.Context, n int) []Line {
	if a.asked = true; a.finder == nil {
		return nil
	}
	if lines, ok := a.behind[n]; ok {
		return lines
	}
	if a.behind == nil {
		a.behind = map[int][]Line{}
	}
	lines, err := a.counted(ctx, n)
	a.behind[n], a.err = lines, cmp.Or(a.err, err)
	return lines
}

// counted returns the newest lines that the alert's sample has counted.
func (a *alertLines) counted(ctx context.Context, n int) ([]Line, error) {
	d := derivation{evaluate: func(e syntax.SampleExpr) ([]labels.Labels, error) {
		return a.finder.series(ctx, e, a.at)
	}}
	// The derivation looks at all series of a subexpression for each alert, so its time counts, too.
	begin, left := time.Now(), a.finder.left
	if left <= 0 || a.finder.lookups >= maxLookups {
		return nil, errLookups
	}
	sources, err := d.sources(a.expr, selectLike(allLabels, a.result))
	a.finder.left = left - time.Since(begin)
	switch {
	case err != nil:
		return nil, err
	case len(sources) == 0:
		return nil, errNothingCounted
	}
	return a.finder.newest(ctx, sources, a.at, n)
}

// query returns the newest lines of a log query in the longest window of the rule.
func (a *alertLines) query(ctx context.Context, q *syntax.LogQuery) []Line {
	if a.asked = true; a.finder == nil {
		return nil
	}
	source := lineSource{query: q, selected: selectLike(syntax.Grouping{}, labels.EmptyLabels())}
	syntax.Walk(a.expr, func(e syntax.Expr) {
		if agg, ok := e.(*syntax.RangeAggregation); ok && agg.Range > source.window {
			source.window = agg.Range
		}
	})
	if source.window == 0 {
		source.window = defaultWindow
	}
	lines, err := a.finder.newest(ctx, []lineSource{source}, a.at, maxLines)
	a.err = cmp.Or(a.err, err)
	return lines
}

// lineFuncs returns the function lines, and versions of Prometheus' functions that take log queries and lines, too.
func (e *expander) lineFuncs(ctx context.Context) texttemplate.FuncMap {
	return texttemplate.FuncMap{
		linesFunction: func(n int) []Line { return e.lines.newest(ctx, n) },
		"query": func(text string) (any, error) {
			if q, err := syntax.ParseLog(text); err == nil {
				return e.lines.query(ctx, q), nil
			}
			return e.metricQuery(ctx, text)
		},
		"first": firstOf,
		"label": labelOf,
	}
}

// metricQuery returns the result of Prometheus' function query. Its other functions take only that result, whose type
// is not exported, so a template of its own has to call it.
func (e *expander) metricQuery(ctx context.Context, text string) (result any, err error) {
	var queryErr error
	query := func(ctx context.Context, text string, ts time.Time) (v promql.Vector, err error) {
		v, queryErr = e.query(ctx, text, ts)
		return v, queryErr
	}
	inner := template.NewTemplateExpander(ctx, "{{ query . | keep }}", e.name, text, e.now, query, e.external, nil)
	inner.Funcs(texttemplate.FuncMap{"keep": func(v any) string {
		result = v
		return ""
	}})
	_, err = inner.Expand()
	return result, cmp.Or(queryErr, err)
}

// firstOf returns the first sample or line of a result.
func firstOf(result any) (any, error) {
	list := reflect.ValueOf(result)
	switch {
	case list.Kind() != reflect.Slice:
		return nil, fmt.Errorf("first() takes the result of a query, not %T", result)
	case list.Len() == 0:
		return nil, errors.New("first() called on vector with no elements")
	}
	return list.Index(0).Interface(), nil
}

// labelOf returns the value of a label of a sample or a line.
func labelOf(name string, of any) (string, error) {
	if v := reflect.Indirect(reflect.ValueOf(of)); v.Kind() == reflect.Struct {
		if field := v.FieldByName("Labels"); field.IsValid() {
			if set, ok := field.Interface().(map[string]string); ok {
				return set[name], nil
			}
		}
	}
	return "", fmt.Errorf("label() takes a sample or a line, not %T", of)
}
