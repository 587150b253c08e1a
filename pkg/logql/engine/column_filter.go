package engine

import (
	"context"
	"runtime"
	"slices"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/syntax"
)

// columnFilter evaluates the filters of a log query on columns, so that only entries that may pass are read. It uses
// the plan of a count over the same stages. It is not safe for concurrent use, except for ask.
type columnFilter struct {
	w     *worker
	bound bindings[*binding]
}

// newColumnFilter returns nil if the query drops nothing, or columns do not suffice to evaluate its filters.
func (q *query) newColumnFilter(ctx context.Context, expr *syntax.LogQuery) *columnFilter {
	if q.columns == nil || !filters(expr.Stages) {
		return nil
	}
	plan, err := columnFilterPlan(expr)
	if err != nil {
		return nil // running the query returns the error
	}
	s := &scan{q: q, plan: plan, buckets: newBuckets(steps{start: q.p.End, step: 1, n: 1}, 1, 0)}
	if s.fields = q.newColumnScan(ctx, plan); s.fields == nil {
		return nil
	}
	return &columnFilter{w: newWorker(ctx, s), bound: bindings[*binding]{}}
}

// columnFilterPlan is the count over the stages of a log query.
func columnFilterPlan(expr *syntax.LogQuery) (*rangePlan, error) {
	return newRangePlan(&syntax.RangeAggregation{Op: syntax.OpCountOverTime, Query: expr, Range: 1}, &syntax.Grouping{})
}

// parts returns the parts of skip indexes that the filter needs, none if it cannot be used. f may be nil.
func (f *columnFilter) parts() skipindex.Parts {
	if f == nil {
		return 0
	}
	return f.w.fields.parts
}

// entrySet is a set of entries of a block. nil has all of them.
type entrySet []uint64

func (s entrySet) has(i int) bool { return s == nil || s[i/64]>>(i%64)&1 != 0 }

// kept returns the entries of a block that may pass. ok is false if columns are missing or do not suffice.
func (f *columnFilter) kept(st *stream, a *blockRead) (kept entrySet, ok bool) {
	fields, d := f.w.fields, a.described
	if d.Entries == 0 || d.MetaBytes > 0 && !d.HasColumns(f.w.plan.pipe.WantsMetadata) {
		return nil, false
	}
	if a.columns, ok = fields.find(st, a); !ok {
		return nil, false
	}
	defer runtime.KeepAlive(a)
	defer f.w.slot.Release()
	b := f.bound.get(st, func() *binding { return &binding{stream: st} })
	r := &f.w.columns
	kept = make(entrySet, (d.Entries+63)/64)
	if f.w.refusesAll(st, a) {
		return kept, f.w.slot.Err() == nil
	}
	if !f.w.combine(a) {
		return nil, false
	}
	for i, number := range r.numbers {
		k := r.outcome(number)
		if k == 0 {
			r.valuesOf(f.w, i)
			k = r.remember(number, f.w.decide(b))
		}
		if o := &r.outcomes[k]; o.line || o.err != nil || o.series != nil {
			kept[i/64] |= 1 << (i % 64)
		}
	}
	return kept, f.w.slot.Err() == nil
}

// filterBlocks removes the blocks none of whose entries can pass, and returns those that may pass of the others.
func (r *logRun) filterBlocks(o *logOutcome, numbers []int) (left []int, kept map[int]entrySet) {
	if r.columns.parts() == 0 {
		return numbers, nil
	}
	kept = map[int]entrySet{}
	blocks := o.blockIndex.Blocks()
	left = slices.DeleteFunc(numbers, func(i int) bool {
		if masked(o.item.lc.Mask(), &blocks[i]) {
			return false
		}
		set, ok := r.columns.kept(o.item.stream, &blockRead{described: &blocks[i], blockIndex: o.blockIndex, number: i})
		if !ok {
			return false
		}
		r.q.acct.columnar.Add(1)
		kept[i] = set
		return !slices.ContainsFunc(set, func(word uint64) bool { return word != 0 })
	})
	return left, kept
}
