package querier

import (
	"logstore/internal/decbuf"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/logql/templatefunc"
)

// What an answer depends on besides the query, the limits and the data.

// hidden is a text that is equal as long as, and wherever, the same is hidden from queries of the tenants.
func (q *Querier) hidden(ids []string) []byte {
	var b []byte
	for _, id := range ids {
		b = decbuf.AppendString(b, id)
		b = decbuf.AppendString(b, q.deps.Limits.For(id).DeletionMode)
		if q.deps.Generation != nil {
			b = decbuf.AppendString(b, q.deps.Generation(id))
		}
	}
	return b
}

// cacheKey is equal on members that answer a part of a query alike: they hide the same and query the same members.
func (q *Querier) cacheKey(ids []string) string {
	b := q.hidden(ids)
	if asked := q.deps.Peers.Asked; asked != nil {
		b = decbuf.AppendString(b, asked())
	}
	if back := q.strictest(ids).MaxQueryLookback; back > 0 {
		b = decbuf.AppendString(b, back.String())
	}
	return string(b)
}

// partKey is the cacheKey for a part of a query that another member runs. A member whose release answers differently
// has another key. It refuses the part, which then runs elsewhere.
// p is nil for a part of a request for volumes.
func (q *Querier) partKey(ids []string, p engine.Request) string {
	var query engine.Query
	if p != nil {
		query = p.Common()
	}
	return logql.Meaning + q.cacheKey(ids) + levelsKey(ids, &query.Levels)
}

// readsClock reports whether the answer to an expression may be another one later, from the same data. Of a log query
// only whether there is a line counts: what comes after its last filter does not matter.
func readsClock(e syntax.Expr) bool {
	if q, ok := e.(*syntax.LogQuery); ok {
		last := 0
		for i, s := range q.Stages {
			if syntax.DropsEntries(s) {
				last = i
			}
		}
		return anyReadsClock(q.Stages[:last])
	}
	found := false
	syntax.Walk(e, func(e syntax.Expr) {
		if q, ok := e.(*syntax.LogQuery); ok {
			found = found || anyReadsClock(q.Stages)
		}
	})
	return found
}

func anyReadsClock(stages []syntax.Stage) bool {
	for _, s := range stages {
		switch s := s.(type) {
		case *syntax.LineFormat:
			if templatefunc.ReadsClock(s.Template) {
				return true
			}
		case *syntax.LabelFormat:
			for _, op := range s.Ops {
				if !op.Rename && templatefunc.ReadsClock(op.Value) {
					return true
				}
			}
		}
	}
	return false
}
