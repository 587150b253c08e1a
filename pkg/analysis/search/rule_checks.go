package search

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Three checks of a search apply to the queries of a rule, too: CheckUnits, CheckHiddenFields and CheckComparisons.

// Findings is what a check of a rule's query has found before any lookup failed.
type Findings struct {
	Facts    []string
	Warnings []string
}

// ruleCheck collects the findings of one check.
type ruleCheck struct {
	lookups
	found Findings
}

func newRuleCheck(ctx context.Context, store Querier, interval model.Interval) *ruleCheck {
	return &ruleCheck{lookups: lookups{ctx: ctx, querier: store, interval: interval}}
}

// add appends a text to the facts or the warnings, unless it may rest on a lookup that has failed.
func (a *ruleCheck) add(list *[]string, text string) {
	if a.err == nil {
		*list = append(*list, text)
	}
}

func (a *ruleCheck) warn(format string, args ...any) {
	a.add(&a.found.Warnings, fmt.Sprintf(format, args...))
}

// within returns the lookups for terms that continue a query.
func (a *ruleCheck) within(query *syntax.LogQuery) *lookups {
	a.selector = query.String()
	return &a.lookups
}

// CheckUnits warns of the comparisons and measurements of a query that rest on a guessed unit.
func CheckUnits(ctx context.Context, store Querier, interval model.Interval, query *syntax.LogQuery) (Findings, error) {
	a := newRuleCheck(ctx, store, interval)
	for at, stage := range query.Stages {
		before := queryOf(query.Matchers, nil, query.Stages[:at]...)
		if x, ok := stage.(*syntax.Extract); ok && x.ReadsUnit() {
			a.checkDurations(before, nil)
		}
		s := syntax.SearchIn(stage)
		for i := 0; s != nil && i < len(s.Nodes); i++ {
			others := slices.Delete(s.Texts(s.Nodes), i, i+1)
			for _, leaf := range distinctLeaves(s.Nodes[i]) {
				if !leaf.Term.IsField() {
					continue
				}
				switch k := slices.IndexFunc(leaf.Term.Tests, hasUnit); {
				case k >= 0 && leaf.Term.IsDuration():
					a.checkDurations(before, others)
				case k >= 0:
					c := check{adviser: a.adviser(before), term: leaf.Term, test: &leaf.Term.Tests[k], others: others}
					c.parsed = &Query{search: s}
					c.checkNumbers()
					for _, note := range c.advice.Notes {
						a.warn("%s To rule out a guess, compare with a number without a unit.", note)
					}
				}
			}
		}
	}
	return a.found, a.err
}

func hasUnit(t searchexpr.Test) bool {
	return len(t.Bounds) > 0 && t.Bounds[len(t.Bounds)-1].Unit != searchexpr.Plain
}

// adviser returns an adviser for terms that continue a query.
func (a *ruleCheck) adviser(query *syntax.LogQuery) *adviser {
	return &adviser{
		lookups: *a.within(query),
		advice:  &Advice{},
		first:   firstLines{searched: a.interval},
		samples: map[string][]serviceSample{},
	}
}

func (a *ruleCheck) checkDurations(query *syntax.LogQuery, terms []string) {
	check := a.adviser(query)
	samples, err := check.sampleServices(check.lookups, terms) // The check finds them in its cache.
	a.err = cmp.Or(a.err, err)
	check.checkDurations(check.lookups, terms, true)
	for _, note := range check.advice.Notes {
		if note == partlyCheckedNote(len(samples)) { // It is no evidence against the rule.
			a.add(&a.found.Facts, note)
		} else {
			a.warn("%s", note)
		}
	}
}
