package comparetool

import (
	"context"
	"fmt"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/client"
)

// This file finds out how much two equal answers prove.

// noStream is a matcher that no stream passes. It has a regular expression, which absent_over_time does not turn into
// a label.
var noStream = labels.MustNewMatcher(labels.MatchRegexp, "logstore_compare", "no such stream.+")

// checkLinesMatter withdraws the verdict if a store without any line gives the same answer, as it can with
// `or vector(0)` and absent_over_time. Such an answer is equal for a wrong tenant, too.
func (j *judge) checkLinesMatter(ctx context.Context, q query, logstore answer, r *Result) {
	expr, err := syntax.Parse(q.text)
	if err != nil || !answersWithoutLines(expr) {
		return
	}

	syntax.Walk(expr, func(part syntax.Expr) {
		if selector, ok := part.(*syntax.LogQuery); ok {
			selector.Matchers = append(selector.Matchers, noStream)
		}
	})
	q.text = expr.String()
	switch blank := j.ask(ctx, j.logstore, q); {
	case blank.err != nil:
		r.Verdict = Untested
		r.addNote("cannot tell whether any line has affected the answers: " + blank.err.Error())
	case firstDifference(blank, logstore) == nil:
		r.Verdict, r.vacuous = Untested, true
		r.addNote("an empty store would give the same result")
	}
}

// answersWithoutLines reports whether a query can have a result although it selects no line.
func answersWithoutLines(expr syntax.Expr) bool {
	selects, invents := false, false
	syntax.Walk(expr, func(part syntax.Expr) {
		switch part := part.(type) {
		case *syntax.LogQuery:
			selects = true
		case *syntax.Call:
			invents = invents || part.Properties().Value == nil || len(part.Args) == 0
		case *syntax.RangeAggregation:
			invents = invents || part.Properties().Absence
		}
	})
	return invents || !selects
}

// checkOlderLines says that the limit has cut two lists of lines, and compares the numbers of all lines instead.
func (j *judge) checkOlderLines(ctx context.Context, q query, r *Result) {
	r.Limited = true
	r.addNote(fmt.Sprintf("only the newest %d lines were compared (-limit)", j.limit))
	expr, _ := syntax.Parse(q.text)
	lines, ok := expr.(*syntax.LogQuery)
	if !ok || r.Verdict != Equal {
		return
	}

	// A log query returns lines with errors, whereas a metric query fails on them.
	errorLabels := []syntax.LabelItem{{Name: "__error__"}, {Name: "__error_details__"}}
	if len(lines.Stages) > 0 {
		lines.Stages = append(lines.Stages, &syntax.Drop{Items: errorLabels})
	}
	count := &syntax.VectorAggregation{
		Op: syntax.OpSum,
		Expr: &syntax.RangeAggregation{
			Op:    syntax.OpCountOverTime,
			Query: lines,
			Range: max(j.window.End.Sub(j.window.Start).Truncate(time.Second), time.Second),
		},
	}
	q.text, q.kind = count.String(), instantQuery

	loki, logstore := j.ask(ctx, j.loki, q), j.ask(ctx, j.logstore, q)
	isCount := func(a answer) bool { return a.complete() && a.resultType == client.Vector && len(a.items) == 1 }
	if !isCount(loki) || !isCount(logstore) {
		r.addNote("the older ones could not be counted")
		return
	}
	r.Difference = firstDifference(loki, logstore)
	if r.Difference == nil {
		r.addNote(fmt.Sprintf("both stores count %.0f lines in total", loki.items[0].value))
		return
	}
	r.addNote("they are equal, but the total line counts differ")
	j.explain(ctx, q, loki, logstore, r)
}
