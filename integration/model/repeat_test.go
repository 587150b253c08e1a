//go:build linux

package model

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"

	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/querier"
)

// untilCached is the variant of opAsk that goes on until columns and the results cache have answered.
const untilCached = "until cached"

// maxAsks bounds the repetitions for either. Two queries must read a block before its columns are built. Some columns
// are never built, and some results are never cached.
const maxAsks = 3

// repetition is a query that is asked several times. It has what the last complete answer said.
type repetition struct {
	explanation querier.Explanation
	// result is the last result that was judged as right, for these lines and this time range.
	result     json.RawMessage
	lines      []*line
	start, end int64
}

// askAs asks a query as often as an operation says.
func (w *world) askAs(m *member, q *Query, op Op) {
	if op.Fault == untilCached {
		w.askUntilCached(m, q, op.N)
	} else {
		w.ask(m, q, op.N)
	}
}

// askUntilCached asks a query at least so many times, and until it is answered by the columns that are built on demand
// and then by the results cache. Meanwhile it changes the selectors, or that cache would keep the query from columns.
func (w *world) askUntilCached(m *member, q *Query, times int) {
	var last repetition
	ask := func(q *Query) {
		w.askOnce(m, q, &last)
		times--
	}

	ask(q)
	for i := 0; i < maxAsks && last.lackedColumns(); i++ {
		ask(w.uncached(q))
	}
	for i := 0; times > 0 || (i < maxAsks && last.lackedResults(i == 0)); i++ {
		ask(q)
	}
}

func (r *repetition) lackedColumns() bool {
	isMissing := func(reason querier.ExplainedReason) bool { return reason.Reason == blockplan.ColumnMissing.String() }
	return slices.ContainsFunc(r.explanation.Parts, func(part querier.ExplainedPart) bool {
		return slices.ContainsFunc(part.Reasons, isMissing)
	})
}

// lackedResults reports whether the query has looked for cached results in vain. With anyOfThem, one miss suffices.
func (r *repetition) lackedResults(anyOfThem bool) bool {
	e := &r.explanation
	return e.CachedResults < e.RequestedCached && (anyOfThem || e.CachedResults == 0)
}

// selectorPattern matches the stream selectors of all queries that are drawn.
var selectorPattern = regexp.MustCompile("\\{(app|i|source)=~?`[^}]*\\}")

// uncached returns a query with the same answer that no results cache has seen.
func (w *world) uncached(q *Query) *Query {
	w.nonce++
	other := *q
	other.Text = selectorPattern.ReplaceAllStringFunc(q.Text, func(selector string) string {
		return fmt.Sprintf("{nonce!=`%d`, %s", w.nonce, selector[1:])
	})
	return &other
}

// explained is the data of an answer to a query with explain=true.
type explained struct {
	Result  json.RawMessage
	Explain querier.Explanation
}

// explainedOf decodes an answer, and counts the shortcuts that it reports. The result is empty for an error.
func (w *world) explainedOf(r response) explained {
	var body struct{ Data explained }
	if r.status == http.StatusOK {
		w.must(json.Unmarshal(r.body, &body))
	}
	for _, part := range body.Data.Explain.Parts {
		w.countBlocks(part.Blocks)
	}
	return body.Data
}

// judge returns how a result differs from the right one. reference compares it with that of the reference evaluator,
// which is slow, and which has no answer if it must parse truncated JSON. Then the counts of the same lines must at
// least stay the same.
func (r *repetition) judge(p difftest.Params, lines []*line, result json.RawMessage, reference func() string) string {
	isRepeated := r.result != nil && result != nil && r.start == p.Start && r.end == p.End &&
		slices.Equal(r.lines, lines)
	if isRepeated && bytes.Equal(r.result, result) {
		return ""
	}
	if diff := reference(); diff != "" {
		return diff
	}
	if isRepeated && isCount(p.Expr) {
		return fmt.Sprintf("the result was %.700s\n and now is %.700s", r.result, result)
	}
	r.result, r.lines, r.start, r.end = result, lines, p.Start, p.End
	return ""
}
