package refeval

import (
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/model"
)

// MoveLabels turns labels of some entries into structured metadata, in place, in every second call on average. These
// entries then belong to other streams, but to the same series as before.
func (r Random) MoveLabels(entries []Entry) []Entry {
	if r.IntN(2) == 0 {
		return entries
	}
	for i := range entries {
		if r.IntN(2) == 0 {
			entries[i].MoveLabel(r.of("i", "i", "env", "level", "status"))
		}
	}
	return entries
}

// MoveLabel turns a label of the entry's stream into structured metadata, unless the metadata has that name already.
func (e *Entry) MoveLabel(name string) {
	byName := func(p model.Pair, name string) int { return strings.Compare(p.Name, name) }
	at, taken := slices.BinarySearchFunc(e.Metadata, name, byName)
	if value := e.Stream.Get(name); value != "" && !taken {
		e.Metadata = slices.Insert(slices.Clone(e.Metadata), at, model.Pair{Name: name, Value: value})
		e.Stream = labels.NewBuilder(e.Stream).Del(name).Labels()
	}
}

// OverSeries returns an aggregation whose value is wrong if a series is taken for two.
func (r Random) OverSeries() string {
	series := r.of("count", "bytes") + "_over_time(" + r.Selector() + r.some(3, " "+r.lineFilter()) + " [10m])"
	outer := r.of("count(%)", "max(%)", "min by (app) (%)", "count by (i) (% > 2)", "sum(% ^ 2)", "sum(topk(2, %))",
		"sum(bottomk by (app) (1, %))", "max without (i) (1 + %)", "avg(%)")
	return strings.Replace(outer, "%", series, 1)
}
