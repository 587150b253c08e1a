package engine

import (
	"fmt"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// rangePlan is a range aggregation ready to run.
type rangePlan struct {
	agg  *syntax.RangeAggregation
	pipe *pipeline.Pipeline
	// The group of pushdown selects the labels of the series: those of the aggregation's own grouping, or of the vector
	// aggregation around it. nil keeps all.
	pushdown
	// absent plans need no labels.
	absent bool
	// newAccumulator returns the accumulator of a series.
	newAccumulator func(b *buckets) accumulator
	// newCells returns a cellStore, which replaces the accumulators of one bucket. It is nil if they need more than a
	// cell.
	newCells func() seriesStore
	// nesting is nil unless the accumulators are nestedAccumulators.
	nesting *nesting
	// additive plans count entries or bytes: their cells are sums.
	additive bool
	// extreme plans want the least or the greatest sample, for which a repeated value changes nothing.
	extreme bool
	// timed plans need the exact times of their samples, not just the bucket.
	timed bool
	// readsLevel is set if the stages may drop one copy of an entry and keep another one, whose level differs.
	readsLevel bool
	// per is what window values are divided by: a product with its inverse differs in the last digit.
	per float64
	// exact is the memory for the exact sets of a count of distinct values.
	exact exactRoom
	// key is equal for plans with the same result.
	key string
}

// plans compiles all range aggregations of an expression, so that what is wrong with any of them is found before the
// first one runs.
func plans(expr syntax.SampleExpr, levels pipeline.Levels) (map[*syntax.RangeAggregation]*rangePlan, error) {
	pushed := map[*syntax.RangeAggregation]pushdown{}
	counted := map[syntax.SampleExpr]bool{}
	all := map[*syntax.RangeAggregation]*rangePlan{}
	var failed error
	syntax.Walk(expr, func(e syntax.Expr) {
		switch e := e.(type) {
		case *syntax.VectorAggregation:
			counted[e.Expr] = e.Op == syntax.OpCount
			if agg, ok := e.Expr.(*syntax.RangeAggregation); ok {
				decided := pushdownOf(e, counted[e])
				decided.around = e
				pushed[agg] = decided
			}
		case *syntax.RangeAggregation:
			if failed != nil {
				return
			}
			all[e], failed = newRangePlan(e, pushed[e], levels)
		}
	})
	return all, failed
}

func newRangePlan(agg *syntax.RangeAggregation, pushed pushdown, levels pipeline.Levels) (*rangePlan, error) {
	setAccumulator, ok := rangeAccumulators[agg.Op]
	if !ok {
		return nil, fmt.Errorf("cannot evaluate %s: this range aggregation is not implemented", agg.Op)
	}
	op := agg.Properties()
	p := &rangePlan{agg: agg, pushdown: pushed, per: 1, absent: op.Absence, timed: !op.IgnoresTimes}
	if op.PerSecond {
		p.per = agg.Range.Seconds()
	}
	if p.placement == afterScan {
		p.group = agg.Grouping
	}
	if p.absent {
		p.group = &syntax.Grouping{}
	}
	pipe, err := p.buildPipeline()
	if err != nil {
		return nil, buildError(err)
	}
	p.pipe, p.readsLevel = pipe.WithLevels(levels), pipeline.NamesLevel(agg.Query)
	p.key = fmt.Sprint(agg, " ", p.placement, " ", p.outer)
	if p.group != nil {
		p.key += " " + p.group.String()
	}
	p.countRewrites()
	setAccumulator(p)
	if p.placement == nestedInScan {
		p.nesting = &nesting{inner: p.newAccumulator, per: p.per, timed: p.timed, outer: vectorAccumulators[p.outer]}
		p.newAccumulator, p.per = p.nesting.newAccumulator, 1
		p.additive, p.extreme = false, false
		p.newCells = nil
	}
	return p, nil
}

func (p *rangePlan) buildPipeline() (*pipeline.Pipeline, error) {
	switch p.placement {
	case mergedInScan:
		return pipeline.BuildMerged(p.agg, p.group)
	case nestedInScan:
		return pipeline.BuildIdentified(p.agg, p.group.Labels)
	}
	return pipeline.BuildSample(p.agg, p.group)
}

// vectorAccumulators has the accumulators of the vector aggregations that yield one value for each group.
var vectorAccumulators = map[string]func(b *buckets) accumulator{
	syntax.OpSum:    cells(&totals),
	syntax.OpCount:  cells(&counts),
	syntax.OpMin:    cells(&minima),
	syntax.OpMax:    cells(&maxima),
	syntax.OpAvg:    cells(&means),
	syntax.OpStddev: cells(&deviations),
	syntax.OpStdvar: cells(&variances),
}

func cells[C any](kind *cellKind[C]) func(b *buckets) accumulator {
	return func(b *buckets) accumulator { return newWindowAccumulator(kind, b.len()) }
}

// fixed reports whether all entries of a stream that pass have the same labels, whatever their metadata.
func (p *rangePlan) fixed(stream labels.Labels, metadata bool) bool {
	if !p.pipe.Trivial() || !p.additive {
		return false
	}
	if !metadata {
		return true
	}
	if p.group == nil || p.group.Without {
		return false
	}
	for _, name := range p.group.Labels {
		if !pipeline.KeepsStreamLabel(stream, name) {
			return false
		}
	}
	return true
}

// keyed reports whether the series of the plan are found by the keys of their groups, whatever streams entries come
// from.
func (p *rangePlan) keyed() bool {
	return p.placement == nestedInScan || (p.pipe.Grouped() && !p.pipe.Trivial())
}
