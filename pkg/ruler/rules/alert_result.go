package rules

import (
	"context"
	"fmt"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// incompleteAnnotation is the annotation in which an alert says what the result of its rule lacks.
const incompleteAnnotation = "incomplete"

type allSeriesKey struct{}

func withAllSeries(ctx context.Context) context.Context {
	return context.WithValue(ctx, allSeriesKey{}, true)
}

// WantsAllSeries reports whether a QueryFunc must lift max_query_series, because its caller chooses among the series.
func WantsAllSeries(ctx context.Context) bool { return ctx.Value(allSeriesKey{}) != nil }

// alertResult is the result of the query of an alerting rule.
type alertResult struct {
	samples []Sample
	// expr is the expression that has returned the samples. It is the rule's own unless skipped is set.
	expr syntax.Expr
	// skipped is set if lines that cannot be parsed were left out, and cut if series were.
	skipped, cut bool
	// warnings say what the result lacks.
	warnings []string
}

func (r *alertResult) warn(warnings ...string) {
	for _, w := range warnings {
		if !slices.Contains(r.warnings, w) {
			r.warnings = append(r.warnings, w)
		}
	}
}

// cutTo keeps at most limit samples, unless that is 0. Series that have an alert come first, so that a new series
// cannot restart the wait of a pending one. The others follow in the order of their labels.
func (r *alertResult) cutTo(limit int, active alerts) {
	if limit <= 0 || len(r.samples) <= limit {
		return
	}
	hasAlert := map[uint64]bool{}
	for _, a := range active {
		if a.State != Inactive {
			hasAlert[a.Series.Hash()] = true
		}
	}
	slices.SortFunc(r.samples, func(a, b Sample) int { return labels.Compare(a.Labels, b.Labels) })
	var known, others []Sample
	for _, s := range r.samples {
		if hasAlert[s.Labels.Hash()] {
			known = append(known, s)
		} else if len(others) < limit {
			others = append(others, s)
		}
	}
	r.warn(fmt.Sprintf("%d of %d series were skipped, because max_query_series is %d: group the rule by fewer labels, "+
		"or raise its threshold or that limit", len(r.samples)-limit, len(r.samples), limit))
	r.samples = append(known, others...)[:limit]
	r.cut = true
}

// applyGaps returns nil if the result is complete. Otherwise it adds the firing alerts to those that were found, tells
// all of them what the result lacks, and returns that as an *IncompleteError. order has the keys of found, in the order
// of the samples.
func (r *alertResult) applyGaps(active, found alerts, order []uint64, maxSeries, groupLimit int) error {
	if len(r.warnings) == 0 {
		return nil
	}
	active.keepFiring(found)
	limit, setting := maxSeries, "max_query_series"
	if groupLimit > 0 && (limit <= 0 || groupLimit < limit) {
		limit, setting = groupLimit, "the limit of its group"
	}
	// Lines and series may be skipped for ever, and no alert is resolved meanwhile. So the newest ones have to wait.
	if (r.skipped || r.cut) && limit > 0 && len(found) > limit {
		for _, h := range slices.Backward(order) {
			if a := active[h]; len(found) > limit && (a == nil || a.State != Firing) {
				delete(found, h)
			}
		}
		r.warn(fmt.Sprintf("further alerts were skipped, because the rule has %d (%s)", limit, setting))
	}

	err := &IncompleteError{Warnings: r.warnings}
	text := plainText(err.Error())
	for _, a := range found {
		a.Annotations = labels.NewBuilder(a.Annotations).Set(incompleteAnnotation, text).Labels()
	}
	return err
}
