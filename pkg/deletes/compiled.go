package deletes

import (
	"logstore/internal/bytesize"
	"logstore/internal/regexpcost"
	"logstore/pkg/logql/syntax"
)

const (
	// maxPendingMemory bounds the memory of the pending requests of all tenants, in a member with ample memory.
	maxPendingMemory = 512 << 20
	// partBytes is for the row of a part, its filter and its places in the indexes.
	partBytes = 512
)

// compiledParts holds the filters of parts, and counts their memory. The parts of a request share one compiled query,
// because a request from 1970 on has 20,000 of them.
type compiledParts struct {
	parts   map[string]compiledPart
	queries map[requestKey]*compiledQuery
	bytes   int64
}

type requestKey struct{ tenant, id, query string }

type compiledPart struct {
	// filter is nil if the query cannot be parsed.
	filter *Filter
	query  *compiledQuery
}

type compiledQuery struct {
	key requestKey
	// first is the filter of the first part that was compiled.
	first *Filter
	parts int
	bytes int64
}

func newCompiledParts() compiledParts {
	return compiledParts{parts: map[string]compiledPart{}, queries: map[requestKey]*compiledQuery{}}
}

// get returns the filter of a part. If its query cannot be parsed, the filter is nil, and the first call for its
// request returns the error.
func (c *compiledParts) get(name string, p Part, levels levelRules) (f *Filter, err error) {
	if known, ok := c.parts[name]; ok {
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
		c.bytes += q.bytes
	}
	if q.first != nil {
		f = &Filter{Part: p, matchers: q.first.matchers, pipe: q.first.pipe}
		f.First, f.Last = p.Bounds()
	}
	c.parts[name] = compiledPart{filter: f, query: q}
	q.parts++
	c.bytes += partMemory(p.Query)
	return f, err
}

// forget drops the filter of a part, and returns it if there was one.
func (c *compiledParts) forget(name string) *Filter {
	part, ok := c.parts[name]
	if !ok {
		return nil
	}
	delete(c.parts, name)
	q := part.query
	q.parts--
	c.bytes -= partMemory(q.key.query)
	if q.parts == 0 {
		delete(c.queries, q.key)
		c.bytes -= q.bytes
	}
	return part.filter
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

// admit refuses a new request that does not fit into memory beside the pending ones. Stored requests are applied
// whatever they take.
func (s *Store) admit(query string, parts int) error {
	parsed, _ := syntax.ParseStoredLog(query) // Validation reports an invalid query.
	needed := queryMemory(query, parsed) + int64(parts)*partMemory(query)
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.compiled.bytes+needed <= s.maxMemory {
		return nil
	}
	return refuse("the request needs %s of memory, and pending delete requests take %s of the %s allowed: "+
		"choose a later start, wait until requests are processed, or give the members more memory",
		bytesize.FormatIEC(needed), bytesize.FormatIEC(s.compiled.bytes), bytesize.FormatIEC(s.maxMemory))
}
