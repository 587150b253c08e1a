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
	// expr is the expression that has returned the samples. It is the rule's own unless skipsLines is set.
	expr syntax.Expr
	// skipsLines is set if lines that cannot be parsed were left out.
	skipsLines bool
	// unconfirmed has the series that were left out of the samples, because only skipping lines has produced them.
	unconfirmed seriesSet
	// lacksData is set if the store may have missed lines. Skipped lines and series do not count: it has seen them.
	lacksData bool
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

// cutTo keeps at most limit samples, unless that is 0. Series that have an alert always stay, so that no alert ends or
// restarts its wait to make room. The others follow in the order of their labels.
func (r *alertResult) cutTo(limit int, alerting seriesSet) {
	all := len(r.samples)
	if limit <= 0 || all <= limit {
		return
	}
	slices.SortFunc(r.samples, func(a, b Sample) int { return labels.Compare(a.Labels, b.Labels) })
	var known, others []Sample
	for _, s := range r.samples {
		if alerting.has(s) {
			known = append(known, s)
		} else if len(others) < limit {
			others = append(others, s)
		}
	}
	r.samples = append(known, others...)[:max(limit, len(known))]
	if skipped := all - len(r.samples); skipped > 0 {
		r.warn(fmt.Sprintf("%d of %d series were skipped, because max_query_series is %d: "+
			"group the rule by fewer labels, or raise its threshold or that limit", skipped, all, limit))
	}
}

// applyGaps returns nil if the result is complete. Otherwise it tells the alerts that were found what the result lacks,
// and returns that as an *IncompleteError. If data is missing, the firing alerts count as found.
func (r *alertResult) applyGaps(active, found alerts) error {
	if len(r.warnings) == 0 {
		return nil
	}
	if r.lacksData {
		active.keepFiring(found)
	}
	err := &IncompleteError{Warnings: r.warnings}
	text := plainText(err.Error())
	for _, a := range found {
		a.Annotations = labels.NewBuilder(a.Annotations).Set(incompleteAnnotation, text).Labels()
	}
	return err
}
