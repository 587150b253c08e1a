package rules

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

const (
	// linkMargin is the time that a link shows before an incident, and at most after it.
	linkMargin = 15 * time.Minute
	// maxLinkedIncident is how much of a long incident a link shows, so that the query stays cheap and allowed.
	maxLinkedIncident = 24 * time.Hour
)

// Link says what shows the incident of an alert, also long after the notification.
type Link struct {
	// Expr is the expression of the rule. If that fails on some lines, Expr skips them, as the rule has done.
	Expr string `json:"expr"`
	// Group has the labels of the alert's series, as in {route="/pay"}. It is empty if Lines is set.
	Group string `json:"group,omitempty"`
	// Lines is the log query for the lines that the alert has counted. It is empty if the chart of Expr says more, as
	// for a latency or for absent lines.
	Lines string    `json:"lines,omitempty"`
	From  time.Time `json:"from"`
	To    time.Time `json:"to"`
}

// link returns the link of an alert. offset is the query offset of the group.
func (st *ruleState) link(a *Alert, now time.Time, offset time.Duration) Link {
	// The end advances in steps, so that the link does not change each time that the alert is sent.
	began := cmp.Or(a.FiredAt, a.ActiveAt)
	lasted := cmp.Or(a.ResolvedAt, now).Sub(began)
	to := began.Add(lasted.Truncate(linkMargin) + linkMargin)
	span := min(to.Sub(a.ActiveAt), maxLinkedIncident) + linkMargin

	link := Link{Expr: cmp.Or(st.skipping, st.rule.Expr)}
	if source, ok := countedSource(st.expr, a.Series); ok {
		// A label that the alert lacks must be empty in its lines, too.
		key := source.selected.sortedKeys()[0]
		for _, name := range slices.Compact(slices.Sorted(slices.Values(source.labelNames()))) {
			filter := &syntax.LabelFilterStage{Filter: equals(name, key.Get(name))}
			source.query.Stages = append(source.query.Stages, filter)
		}
		link.Lines = source.query.String()
		span += source.window
		offset += source.offset
	} else {
		link.Group = a.Series.String()
	}
	link.To = to.Add(-offset)
	link.From = link.To.Add(-span)
	return link
}

// countedSource returns the source of the lines that a series of an expression counts, if there is a single source
// that can be derived without a query.
func countedSource(expr syntax.Expr, series labels.Labels) (lineSource, bool) {
	d := derivation{evaluate: func(syntax.SampleExpr) ([]labels.Labels, error) { return nil, errors.ErrUnsupported }}
	sources, err := d.sources(expr, selectLike(allLabels, series))
	if err != nil || len(sources) != 1 || sources[0].unwraps {
		return lineSource{}, false
	}
	return sources[0], true
}
