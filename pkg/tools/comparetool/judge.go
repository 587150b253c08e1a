package comparetool

import (
	"context"
	"errors"
	"net/http"
	"time"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/client"
)

// Verdict is the outcome for one query.
type Verdict string

// The verdicts.
const (
	Equal      Verdict = "equal"
	Known      Verdict = "known"      // documented differences explain all that differs, now or after the move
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
	if lacked := lackedByLoki(q, loki, logstore); lacked != "" {
		r.Verdict, r.Note = Untested, "Loki lacks "+lacked
		return r
	}
	switch {
	case loki.rejected() && logstore.rejected():
		r.Verdict, r.Note = Untested, "both stores reject the query"
	case loki.err != nil || logstore.err != nil:
		r.Verdict = Failed
	case !loki.complete() || !logstore.complete():
		r.Verdict, r.Difference = Incomplete, firstDifference(loki, logstore)
	case len(loki.items) == 0 && len(logstore.items) == 0:
		r.Verdict, r.Note, r.vacuous = Untested, "both answers are empty", true
	default:
		j.compareAnswers(ctx, q, loki, logstore, &r)
	}

	if r.Verdict == Equal {
		j.checkLinesMatter(ctx, q, logstore, &r)
	}
	if r.agrees() && (loki.limited || logstore.limited) {
		j.checkOlderLines(ctx, q, &r)
	}
	if r.agrees() || r.vacuous {
		j.checkLevels(ctx, q, &r)
	}
	return r
}

// compareAnswers gives the verdict on two complete answers, of which at least one has items.
func (j *judge) compareAnswers(ctx context.Context, q query, loki, logstore answer, r *Result) {
	r.Difference = firstDifference(loki, logstore)
	compared, _ := comparableItems(loki, logstore)
	switch {
	case r.Difference == nil && len(compared) == 0:
		r.Verdict, r.Note = Untested, "all lines have the same timestamp, and only some fit within the "+
			"limit: raise -limit"
	case r.Difference == nil:
		r.Verdict = Equal
	default:
		j.compareRankings(ctx, q, loki, logstore, r)
	}
}

// followUp returns a query that may test what a query with vacuous answers has left untested.
func followUp(q query) (query, bool) {
	expr, _ := syntax.Parse(q.text)
	if _, isMetric := expr.(syntax.SampleExpr); isMetric && q.kind == instantQuery {
		q.kind, q.source = rangeQuery, q.source+", over the whole time range"
		return q, true
	}

	// Most alerts do not fire in a given time range, but their operands show whether they would fire alike.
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
