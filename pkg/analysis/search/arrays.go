package search

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// LogQL takes one number from a line, and stored rules rely on its being the first. An aggregate that leaves out the
// other elements of an array would look right and be wrong, so it fails. The count of the units finds such lines, so
// the check needs no query of its own.

// withUnitOrArray adds the stages that set unitLabel for checkArrays.
func withUnitOrArray(lines *syntax.LogQuery, field string) *syntax.LogQuery {
	return withField(lines, unitLabel, field, syntax.ToUnit, syntax.FindArrays)
}

// checkArrays returns an error if a count by unitLabel has lines with several values of the field in an array.
func (r *run) checkArrays(field string, counts engine.Vector) error {
	if linesByUnit(counts)[syntax.SeveralValues] == 0 {
		return nil
	}
	text := r.parsed.search.Text
	return syntax.NewError(text, max(0, strings.LastIndex(text, field)),
		fmt.Sprintf("cannot aggregate %q, because some lines have several values for it in an array", field),
		"use a field with one number in each line, or list all values with | fields "+searchexpr.Quote(field))
}

// checkArraysOfRule is checkArrays for a new rule. Other errors are left to its preview, which reads the same lines.
func (q *Query) checkArraysOfRule(ctx context.Context, s Runner, interval model.Interval) error {
	if !slices.ContainsFunc(q.Pipes().Columns, func(c searchexpr.Column) bool { return c.ReadsNumbers() }) {
		return nil
	}
	r, err := q.begin(ctx, s, Request{Interval: interval}, q.outer(), &Advice{})
	if err == nil {
		_, figures, _ := q.figuresOf(&r.part, r.window()) // The rule was made of them.
		for _, f := range figures {
			if f.ReadsNumbers() && err == nil {
				counts, _ := r.count(withUnitOrArray(f.lines, f.Field), unitLabel)
				err = r.checkArrays(f.Field, counts)
			}
		}
	}
	if problem, ok := errors.AsType[*syntax.ParseError](err); ok {
		return problem
	}
	return nil
}
