package deletes

import (
	"logstore/internal/regexpcost"
	"logstore/pkg/logql/syntax"
)

// partBytes is for the row of a part, its filter and its places in the indexes.
const partBytes = 512

// compiledParts holds the filters of parts, and counts the memory of the pending ones. The parts of a request share one
// compiled query, because Loki and earlier releases store 20,000 of them for a request from 1970 on.
type compiledParts struct {
	parts   map[string]compiledPart
	queries map[requestKey]*compiledQuery
	// pendingBytes is by tenant.
	pendingBytes map[string]int64
}

type requestKey struct{ tenant, id, query string }

type compiledPart struct {
	// filter is nil if the query cannot be parsed.
	filter  *Filter
	query   *compiledQuery
	pending bool
}

type compiledQuery struct {
	key requestKey
	// first is the filter of the first part that was compiled.
	first *Filter
	// parts counts the compiled parts, and pending those of them that are not processed.
	parts   int
	pending int
	bytes   int64
}

func newCompiledParts() compiledParts {
	return compiledParts{
		parts:        map[string]compiledPart{},
		queries:      map[requestKey]*compiledQuery{},
		pendingBytes: map[string]int64{},
	}
}

// get returns the filter of a part. If its query cannot be parsed, the filter is nil, and the first call for its
// request returns the error.
func (c *compiledParts) get(name string, p Part, levels levelRules) (f *Filter, err error) {
	if known, ok := c.parts[name]; ok {
		c.setPending(name, p.State != Processed)
		return known.filter, nil
	}
	key := requestKey{p.Tenant, p.ID, p.Query}
	q := c.queries[key]
	if q == nil {
		var parsed *syntax.LogQuery
		parsed, err = parseQuery(p)
		q = &compiledQuery{key: key, bytes: queryMemory(p.Query, parsed)}
		if err == nil {
			q.first, err = compileFilter(p, parsed, levels)
		}
		c.queries[key] = q
	}
	if q.first != nil {
		f = &Filter{Part: p, matchers: q.first.matchers, pipe: q.first.pipe, pipeID: q.first.pipeID}
		f.First, f.Last = p.Bounds()
	}
	c.parts[name] = compiledPart{filter: f, query: q}
	q.parts++
	c.setPending(name, p.State != Processed)
	return f, err
}

// forget drops the filter of a part, and returns it if there was one.
func (c *compiledParts) forget(name string) *Filter {
	part, ok := c.parts[name]
	if !ok {
		return nil
	}
	c.setPending(name, false)
	delete(c.parts, name)
	q := part.query
	q.parts--
	if q.parts == 0 {
		delete(c.queries, q.key)
	}
	return part.filter
}

// setPending says whether a compiled part counts as pending.
func (c *compiledParts) setPending(name string, pending bool) {
	part := c.parts[name]
	if part.pending == pending {
		return
	}
	part.pending = pending
	c.parts[name] = part

	q := part.query
	before := q.pendingBytes()
	if pending {
		q.pending++
	} else {
		q.pending--
	}
	c.pendingBytes[q.key.tenant] += q.pendingBytes() - before
	if c.pendingBytes[q.key.tenant] == 0 {
		delete(c.pendingBytes, q.key.tenant)
	}
}

func (q *compiledQuery) pendingBytes() int64 {
	if q.pending == 0 {
		return 0
	}
	return q.bytes + int64(q.pending)*partMemory(q.key.query)
}

// partMemory counts the query, because each row of the table has a copy.
func partMemory(query string) int64 { return partBytes + int64(len(query)) }

// queryMemory estimates the memory of a compiled query. parsed is nil if the query is invalid.
func queryMemory(query string, parsed *syntax.LogQuery) int64 {
	var regexps regexpcost.Cost
	if parsed != nil {
		regexps = syntax.RegexpCost(parsed)
	}
	return syntax.QueryBytes(query, regexps)
}
