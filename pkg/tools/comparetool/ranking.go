package comparetool

import (
	"context"
	"maps"
	"slices"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/client"
)

// compareRankings gives the verdict on two answers that differ. Among series with equal values, topk and bottomk may
// choose any. So if each store has chosen rightly from its own candidates, the verdict is that on the candidates.
func (j *judge) compareRankings(ctx context.Context, q query, loki, logstore answer, r *Result) {
	ranking := rankingOf(q.text)
	if ranking == nil {
		j.explain(ctx, q, loki, logstore, r)
		return
	}

	operand := q
	operand.text = ranking.Expr.String()
	lokiAll, logstoreAll := j.ask(ctx, j.loki, operand), j.ask(ctx, j.logstore, operand)
	if !isChoiceOf(ranking, loki, lokiAll) || !isChoiceOf(ranking, logstore, logstoreAll) {
		j.explain(ctx, q, loki, logstore, r)
		return
	}

	r.Difference = firstDifference(lokiAll, logstoreAll)
	if r.Difference == nil {
		r.Verdict, r.Note = Equal, "the stores choose different series among those with equal values"
		return
	}
	r.Note = "the series that " + ranking.Op + " chooses from differ"
	j.explain(ctx, operand, lokiAll, logstoreAll, r)
}

// rankingOf returns the topk or bottomk that makes the answer of a query, or nil.
func rankingOf(text string) *syntax.VectorAggregation {
	expr, _ := syntax.Parse(text)
	e, _ := expr.(*syntax.VectorAggregation)
	for e != nil && (e.Op == syntax.OpSort || e.Op == syntax.OpSortDesc) {
		e, _ = e.Expr.(*syntax.VectorAggregation)
	}
	if e == nil || (e.Op != syntax.OpTopK && e.Op != syntax.OpBottomK) {
		return nil
	}
	return e
}

// isChoiceOf reports whether chosen has, of each time and group, candidates with the k best values.
func isChoiceOf(ranking *syntax.VectorAggregation, chosen, candidates answer) bool {
	isForeign := func(it item) bool {
		i, found := slices.BinarySearchFunc(candidates.items, it, compareItems)
		return !found || !equalItems(candidates.items[i], it)
	}
	if !candidates.complete() || slices.ContainsFunc(chosen.items, isForeign) {
		return false
	}

	got := rankedValues(ranking, chosen)
	for group, values := range rankedValues(ranking, candidates) {
		best := values[:int(min(float64(len(values)), max(*ranking.Param, 0)))]
		if !slices.EqualFunc(best, got[group], equalValues) {
			return false
		}
	}
	return true
}

type rankingGroup struct {
	nanos  int64
	labels string
}

// rankedValues returns the values of each time and group, the best first.
func rankedValues(ranking *syntax.VectorAggregation, a answer) map[rankingGroup][]float64 {
	groups := map[rankingGroup][]float64{}
	for _, it := range a.items {
		labels := maps.Clone(it.labels)
		maps.DeleteFunc(labels, func(name, _ string) bool {
			g := ranking.Grouping
			return g == nil || slices.Contains(g.Labels, name) == g.Without
		})
		group := rankingGroup{it.nanos, client.FormatLabels(labels)}
		groups[group] = append(groups[group], it.value)
	}

	for _, values := range groups {
		slices.Sort(values)
		if ranking.Op == syntax.OpTopK {
			slices.Reverse(values)
		}
	}
	return groups
}
