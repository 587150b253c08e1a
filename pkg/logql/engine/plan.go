package engine

import (
	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// rangePlan is a range aggregation ready to run.
type rangePlan struct {
	agg  *syntax.RangeAggregation
	pipe *pipeline.Pipeline
	// group selects the labels of the series: those of the aggregation's own grouping, or of a sum around it. nil keeps
	// all.
	group *syntax.Grouping
	// summed is set if the series are those of the sum around the aggregation, see sumInScan.
	summed bool
	// absent plans need no labels.
	absent bool
	// newAccumulator returns the accumulator of a series.
	newAccumulator func(b *buckets) accumulator
	// additive plans count entries or bytes: their accumulators are windowAccumulator[float64] of sums.
	additive bool
	// extreme plans want the least or the greatest sample, for which a repeated value changes nothing.
	extreme bool
	// timed plans need the exact times of their samples, not just the bucket.
	timed bool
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
	pushed := map[*syntax.RangeAggregation]*syntax.Grouping{}
	all := map[*syntax.RangeAggregation]*rangePlan{}
	var failed error
	syntax.Walk(expr, func(e syntax.Expr) {
		switch e := e.(type) {
		case *syntax.VectorAggregation:
			if agg, ok := sumInScan(e); ok {
				pushed[agg] = e.Grouping
				if e.Grouping == nil {
					pushed[agg] = &syntax.Grouping{}
				}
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

func newRangePlan(agg *syntax.RangeAggregation, pushed *syntax.Grouping, levels pipeline.Levels) (*rangePlan, error) {
	p := &rangePlan{agg: agg, group: agg.Grouping, per: 1, absent: agg.Op == syntax.OpAbsentOverTime}
	if pushed != nil {
		p.group, p.summed = pushed, true
	}
	if p.absent {
		p.group = &syntax.Grouping{}
	}
	pipe, err := pipeline.BuildSample(agg, p.group)
	if err != nil {
		return nil, buildError(err)
	}
	p.pipe = pipe.WithLevels(levels)
	p.key = agg.String()
	if p.group != nil {
		p.key += " " + p.group.String()
	}
	switch agg.Op {
	case syntax.OpRate, syntax.OpBytesRate:
		p.per = agg.Range.Seconds()
		p.useSums()
	case syntax.OpMinOverTime:
		p.newAccumulator, p.extreme = cells(&minima), true
	case syntax.OpMaxOverTime:
		p.newAccumulator, p.extreme = cells(&maxima), true
	case syntax.OpAvgOverTime:
		p.newAccumulator = cells(&means)
	case syntax.OpStddevOverTime:
		p.newAccumulator = cells(&deviations)
	case syntax.OpStdvarOverTime:
		p.newAccumulator = cells(&variances)
	case syntax.OpFirstOverTime:
		p.newAccumulator, p.timed = cells(&earliest), true
	case syntax.OpLastOverTime:
		p.newAccumulator, p.timed = cells(&latest), true
	case syntax.OpQuantileOverTime:
		q := *agg.Param
		p.newAccumulator = func(b *buckets) accumulator { return newQuantileAccumulator(q, b) }
	case syntax.OpApproxCountDistinct:
		p.newAccumulator = func(*buckets) accumulator { return &distinctAccumulator{room: &p.exact} }
	case syntax.OpRateCounter:
		p.newAccumulator, p.timed = func(*buckets) accumulator { return &sampleAccumulator{value: counterRate} }, true
	default:
		p.useSums()
	}
	return p, nil
}

func (p *rangePlan) useSums() {
	if p.agg.Unwrap != nil {
		p.newAccumulator = cells(&totals)
		return
	}
	p.additive = true
	p.newAccumulator = cells(&sums)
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
func (p *rangePlan) keyed() bool { return p.pipe.Grouped() && !p.pipe.Trivial() }
