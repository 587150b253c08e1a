package deletes

import (
	"fmt"
	"sync/atomic"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// Filter is a compiled part of a request. It is immutable and safe for concurrent use.
type Filter struct {
	Part Part
	// First and Last are the bounds of the deleted span in nanoseconds, both inclusive.
	First, Last int64

	matchers labels.Selector
	// pipe is nil if all lines of the streams are deleted.
	pipe *pipeline.Pipeline
	// pipeID identifies pipe in this process. It is 0 without one.
	pipeID uint64
}

var lastPipeID atomic.Uint64

// NewFilter compiles a part that sees only the levels that are stored. A Store also gives its filters the others.
func NewFilter(p Part) (*Filter, error) { return newFilter(p, storedLevels) }

// FiltersOf compiles the parts of a request that the store need not have. It leaves out a query that it cannot read.
func (s *Store) FiltersOf(r *Request) (filters []*Filter) {
	for _, p := range r.Parts {
		if f, err := newFilter(p, s.Levels); err == nil {
			filters = append(filters, f)
		}
	}
	return filters
}

// levelRules is Store.Levels, or storedLevels.
type levelRules = func(tenant string, q *syntax.LogQuery) pipeline.Levels

func storedLevels(string, *syntax.LogQuery) pipeline.Levels { return pipeline.Levels{} }

func newFilter(p Part, levels levelRules) (*Filter, error) {
	q, err := parseQuery(p)
	if err != nil {
		return nil, err
	}
	return compileFilter(p, q, levels)
}

func parseQuery(p Part) (*syntax.LogQuery, error) {
	q, err := syntax.ParseStoredLog(p.Query)
	if err != nil {
		return nil, unreadableQuery(p)
	}
	return q, nil
}

// unreadableQuery omits the cause, which may quote the query, because the error is logged.
func unreadableQuery(p Part) error {
	return fmt.Errorf("cannot read the query of delete request %s: run it as a query to see why", p.Name())
}

// compileFilter compiles a part whose query is q.
func compileFilter(p Part, q *syntax.LogQuery, levels levelRules) (*Filter, error) {
	f := &Filter{Part: p, matchers: q.Selection()}
	f.First, f.Last = p.Bounds()
	if len(q.Stages) > 0 {
		var err error
		if f.pipe, err = pipeline.Build(q.Stages); err != nil {
			return nil, unreadableQuery(p)
		}
		f.pipeID = lastPipeID.Add(1)
		f.pipe = f.pipe.WithLevels(levels(p.Tenant, q))
	}
	return f, nil
}

// WholeStreams reports whether the filter matches all lines within its span.
func (f *Filter) WholeStreams() bool { return f.pipe == nil }

// MatchStream reports whether the filter selects a stream.
func (f *Filter) MatchStream(lbls labels.Labels) bool { return f.matchers.Matches(lbls) }

// Overlaps reports whether the closed span overlaps the filter's.
func (f *Filter) Overlaps(first, last int64) bool { return first <= f.Last && last >= f.First }

// Covers reports whether the filter deletes all lines of the closed span.
func (f *Filter) Covers(first, last int64) bool {
	return f.pipe == nil && f.First <= first && last <= f.Last
}
