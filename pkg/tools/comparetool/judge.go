package comparetool

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/client"
)

// Verdict is the outcome for one query.
type Verdict string

// The verdicts.
const (
	Equal      Verdict = "equal"
	Known      Verdict = "known"      // documented differences explain all that differs
	Different  Verdict = "different"  // the answers differ in another way
	Failed     Verdict = "failed"     // a store has given no answer
	Incomplete Verdict = "incomplete" // an answer has a warning
	Untested   Verdict = "untested"   // the answers prove nothing
	Skipped    Verdict = "skipped"    // the query could not be read
)

// judge compares the answers of two stores.
type judge struct {
	loki     *client.Client
	logstore *client.Client
	window   window
	limit    int
}

func (j *judge) ask(ctx context.Context, store *client.Client, q query) (a answer) {
	store = store.WithDefaultTenant(q.tenant).OnWarning(func(w string) { a.warnings = append(a.warnings, w) })
	request := client.Range{Query: q.text, Limit: j.limit, Direction: client.Backward}
	expr, _ := syntax.Parse(q.text) // The stores say what is wrong with a query.
	_, isLog := expr.(*syntax.LogQuery)

	var result *client.Result
	began := time.Now()
	switch {
	case isLog:
		request.Start, request.End = j.window.Start, j.window.End
		result, a.err = store.QueryRange(ctx, request)
	case q.kind == instantQuery:
		result, a.err = store.Query(ctx, q.text, j.window.End.Truncate(time.Second), j.limit, false)
	default:
		request.Start, request.End = j.window.aligned()
		request.Step = j.window.step
		result, a.err = store.QueryRange(ctx, request)
	}
	a.took = time.Since(began)

	if a.err == nil {
		a.resultType, a.items = result.Type, itemsOf(result)
		a.limited = result.Type == client.Streams && len(a.items) == j.limit
	}
	return a
}

func (a answer) complete() bool { return a.err == nil && len(a.warnings) == 0 }

func (a answer) rejected() bool {
	var refused *client.StatusError
	return errors.As(a.err, &refused) && refused.Status == http.StatusBadRequest
}

// compare asks the stores one after the other, so that they do not compete for a machine or a bucket.
func (j *judge) compare(ctx context.Context, q query) Result {
	r := Result{Source: q.source, Query: q.text}
	if q.problem != "" {
		r.Verdict, r.Note = Skipped, q.problem
		return r
	}

	loki, logstore := j.ask(ctx, j.loki, q), j.ask(ctx, j.logstore, q)
	r.Loki, r.Logstore = sideOf(loki), sideOf(logstore)
	switch {
	case loki.rejected() && logstore.rejected():
		r.Verdict, r.Note = Untested, "both stores reject the query"
	case loki.err != nil || logstore.err != nil:
		r.Verdict = Failed
	case !loki.complete() || !logstore.complete():
		r.Verdict, r.Difference = Incomplete, firstDifference(loki, logstore)
	case len(loki.items) == 0 && len(logstore.items) == 0:
		r.Verdict, r.Note = Untested, "both answers are empty"
	default:
		j.compareAnswers(ctx, q, loki, logstore, &r)
	}
	return r
}

// compareAnswers gives the verdict on two complete answers, of which at least one has items.
func (j *judge) compareAnswers(ctx context.Context, q query, loki, logstore answer, r *Result) {
	// Without structured metadata, Loki's lines have no level. A further label on a line takes nothing away, whereas
	// a further label on a series splits the series.
	if loki.resultType == client.Streams && !loki.hasLabel(levelLabel) {
		logstore = logstore.withoutLabels(isLevel)
	}

	r.Difference = firstDifference(loki, logstore)
	switch {
	case r.Difference == nil && onlyTies(loki) && !slices.EqualFunc(loki.items, logstore.items, equalItems):
		r.Verdict, r.Note = Untested, "all lines have one timestamp, and the limit cuts through them: raise -limit"
	case r.Difference == nil:
		r.Verdict = Equal
	case j.differInTies(ctx, q, loki, logstore):
		r.Verdict, r.Difference, r.Note = Equal, nil, "the stores choose different series among those with equal values"
	default:
		j.explain(ctx, q, loki, logstore, r)
	}
}

func onlyTies(a answer) bool { return a.limited && a.items[0].nanos == a.items[len(a.items)-1].nanos }

// differInTies reports whether two answers of topk or bottomk are both right. They are if they have the same values at
// each time, the stores agree on the series to choose from, and each chosen point is one of those series' points.
func (j *judge) differInTies(ctx context.Context, q query, loki, logstore answer) bool {
	expr, _ := syntax.Parse(q.text)
	ranking, _ := expr.(*syntax.VectorAggregation)
	for ranking != nil && (ranking.Op == syntax.OpSort || ranking.Op == syntax.OpSortDesc) {
		ranking, _ = ranking.Expr.(*syntax.VectorAggregation)
	}
	if !isRanking(ranking) || !slices.EqualFunc(valuesOf(loki), valuesOf(logstore), equalItems) {
		return false
	}

	q.text = ranking.Expr.String()
	candidates, others := j.ask(ctx, j.loki, q), j.ask(ctx, j.logstore, q)
	if !candidates.complete() || !others.complete() || firstDifference(candidates, others) != nil {
		return false
	}
	return !slices.ContainsFunc(slices.Concat(loki.items, logstore.items), func(it item) bool {
		i, found := slices.BinarySearchFunc(candidates.items, it, compareItems)
		return !found || !equalItems(candidates.items[i], it)
	})
}

func isRanking(e *syntax.VectorAggregation) bool {
	return e != nil && (e.Op == syntax.OpTopK || e.Op == syntax.OpBottomK)
}

// valuesOf returns the points without their labels, sorted by time and value.
func valuesOf(a answer) []item {
	points := make([]item, len(a.items))
	for i, it := range a.items {
		points[i] = item{nanos: it.nanos, value: it.value}
	}
	slices.SortFunc(points, func(a, b item) int { return cmp.Or(compareItems(a, b), cmp.Compare(a.value, b.value)) })
	return points
}

// withoutThreshold returns the operand that a rule compares with a number. Most alerts do not fire in a given time
// range, but their operands show whether they would fire alike.
func withoutThreshold(q query) (query, bool) {
	expr, _ := syntax.Parse(q.text)
	comparison, ok := expr.(*syntax.BinaryExpr)
	if q.kind != ruleQuery || !ok || !syntax.IsComparison(comparison.Op) {
		return q, false
	}

	operand, threshold := comparison.Left, comparison.Right
	if _, reversed := operand.(*syntax.Literal); reversed {
		operand, threshold = threshold, operand
	}
	_, ok = threshold.(*syntax.Literal)
	q.text, q.source = operand.String(), q.source+", without its threshold"
	return q, ok
}
