package search

import (
	"context"
	"slices"
	"strings"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

// This file decides whether a figure depends on a unit of durations that looks wrong. Unlike the notes, this check
// cannot be turned off, because scripts and rules rely on the figure.

// CheckUnits warns if the figures of a result of Run depend on a unit that looks wrong.
func (q *Query) CheckUnits(ctx context.Context, store Querier, interval model.Interval, result *Result) {
	if pipes := q.Pipes(); !pipes.IsTable() {
		return
	}
	if note := q.doubtOfUnits(ctx, store, interval, result.converted); note != "" {
		querier.Warn(ctx, warn.DoubtedUnit, "%s", note)
	}
}

// checkUnitsOfRule refuses a rule that depends on a unit that looks wrong.
func (q *Query) checkUnitsOfRule(ctx context.Context, store Querier, interval model.Interval, rule syntax.Expr) error {
	converts := slices.ContainsFunc(syntax.RangesIn(rule), func(r *syntax.RangeAggregation) bool {
		return slices.ContainsFunc(r.Query.Stages, func(stage syntax.Stage) bool {
			x, ok := stage.(*syntax.Extract)
			return ok && x.ReadsUnit()
		})
	})
	if note := q.doubtOfUnits(ctx, store, interval, converts); note != "" {
		return refusal("an alert needs to know the unit of its durations. %s", note)
	}
	return nil
}

// doubtOfUnits returns the note on the durations that a search compares or converts, if their unit looks wrong, and
// else "". converts is set if the columns of the search are converted to seconds.
func (q *Query) doubtOfUnits(ctx context.Context, store Querier, interval model.Interval, converts bool) string {
	ctx, _ = querier.WithWarnings(ctx) // The warnings of the lookups are not about the result.
	a, cancel := q.newAdviser(ctx, store, interval, &Advice{})
	defer cancel()
	a.first.searched = interval
	for _, sub := range q.search.Subsearches {
		a.checkUnitsOf(q.inner(sub), false)
	}
	a.checkUnitsOf(q.outer(), converts)
	return a.unitDoubt
}

// checkUnitsOf checks the lines that reach each comparison of durations in a part.
func (a *adviser) checkUnitsOf(p part, converts bool) {
	// A statement acts only on the comparisons after it, so each run of terms between two stages is checked by itself.
	a.part, a.selector = &p, p.selector
	nodes := p.nodes
	for _, f := range p.filters {
		if nodes = slices.Concat(nodes, f.Where); f.Where == nil {
			stages, _ := a.parsed.stagesOf(f) // Parse has checked them.
			a.selector, nodes = continued(a.query(a.checkUnitsIn(nodes, false)...), stages), nil
		}
	}
	a.checkUnitsIn(nodes, converts || comparesColumnWithUnit(&p.pipes))
	for i := range p.pipes.Columns {
		if condition := p.pipes.Columns[i].If; slices.ContainsFunc(condition, comparesDuration) {
			a.checkUnitsIn(slices.Concat(nodes, condition), false)
		}
	}
}

// checkUnitsIn checks the lines of some nodes, if these compare durations or usesUnits is set. It returns the terms
// for those lines, which accept any duration.
func (a *adviser) checkUnitsIn(nodes []*searchexpr.Node, usesUnits bool) (terms []string) {
	compares := false
	for _, n := range slices.DeleteFunc(slices.Clone(nodes), hasSubsearch) {
		terms = append(terms, a.withAnyDuration(n))
	}
	for leaf := range searchexpr.Leaves(nodes...) {
		if t := leaf.Term; t != nil && t.IsDuration() {
			compares = compares || slices.ContainsFunc(t.Tests, func(t searchexpr.Test) bool { return t.Bounds != nil })
			usesUnits = usesUnits || slices.ContainsFunc(t.Tests, hasUnit)
		}
	}
	if compares || usesUnits {
		a.checkedDurations = false
		a.checkDurations(a.lookups, terms, usesUnits)
	}
	return terms
}

// withAnyDuration returns the text of a node without its terms about durations. Among alternatives, the other terms
// still say which services are meant.
func (a *adviser) withAnyDuration(n *searchexpr.Node) string {
	switch {
	case !comparesDuration(n):
		return a.text(n.Span)
	case n.Not || len(distinctLeaves(n)) == 1:
		return "*"
	}
	var texts []string
	for _, child := range n.Children {
		texts = append(texts, a.withAnyDuration(child))
	}
	if n.Or {
		return "(" + strings.Join(texts, " OR ") + ")"
	}
	return "(" + conjunction(texts) + ")"
}

// comparesColumnWithUnit reports whether a where compares a column of durations with a length of time.
func comparesColumnWithUnit(p *searchexpr.Pipes) bool {
	return slices.ContainsFunc(p.Steps, func(step searchexpr.Step) bool {
		return slices.ContainsFunc(step.Where, func(c searchexpr.Comparison) bool {
			i := c.Column - len(p.By)
			isOfDurations := isDuration(p.Histogram) || i >= 0 && i < len(p.Columns) && isDuration(p.Columns[i].Field)
			return isOfDurations && c.Bound != nil && c.Bound.Unit == searchexpr.Duration
		})
	})
}
