package rules

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/pipeline"
)

// Snapshot is the state of a group.
type Snapshot struct {
	// Last is the timestamp of the last evaluation.
	Last  time.Time      `json:"last"`
	Rules []RuleSnapshot `json:"rules,omitempty"`
}

// RuleSnapshot is the state of a rule. Its ID finds the rule even after the group has changed.
type RuleSnapshot struct {
	ruleID
	Alerts  []AlertSnapshot `json:"alerts,omitempty"`
	Series  []labels.Labels `json:"series,omitempty"`
	History []Incident      `json:"history,omitempty"`
	// Error is why the last evaluation has failed, and FailedExpr the expression that the rule had then.
	Error      string `json:"error,omitempty"`
	FailedExpr string `json:"failedExpr,omitempty"`
}

// AlertSnapshot is an alert; its value is text, since JSON has no NaN.
type AlertSnapshot struct {
	Alert
	Value string `json:"value"`
}

// maxSnapshotSeries bounds the recorded series of a rule in a snapshot. They are needed only for staleness markers after
// a restart. Without these, receivers end the series by themselves, minutes later.
const maxSnapshotSeries = 1000

// Snapshot returns the state of the group.
func (e *Evaluator) Snapshot() Snapshot {
	e.mu.Lock()
	defer e.mu.Unlock()
	out := Snapshot{Last: e.last}
	namesakes := map[string]int{}
	for _, st := range e.rules {
		namesakes[st.id.name()]++
	}
	for _, st := range e.rules {
		// The next owner of the group cannot know what this member has delivered since the last evaluation.
		st.active.trackDelivery(e.opts.DeliveredSince)
		rs := RuleSnapshot{ruleID: st.id, History: st.history}
		if st.err != nil {
			rs.Error, rs.FailedExpr = withoutValues(st.err), st.rule.Expr
		}
		for _, h := range slices.Sorted(maps.Keys(st.active)) {
			a := st.active[h]
			if a.resolutionDelivered {
				continue
			}
			rs.Alerts = append(rs.Alerts, AlertSnapshot{Alert: *a, Value: strconv.FormatFloat(a.Value, 'g', -1, 64)})
		}
		if len(st.series) <= maxSnapshotSeries {
			for _, key := range slices.Sorted(maps.Keys(st.series)) {
				rs.Series = append(rs.Series, st.series[key])
			}
		}
		// A quiet namesake is listed, too, or Restore would take it for an edit of another.
		if len(rs.Alerts) > 0 || len(rs.Series) > 0 || len(rs.History) > 0 || rs.Error != "" || namesakes[st.id.name()] > 1 {
			out.Rules = append(out.Rules, rs)
		}
	}
	return out
}

// HasAlerts reports whether any rule has an alert.
func (s Snapshot) HasAlerts() bool {
	return slices.ContainsFunc(s.Rules, func(rule RuleSnapshot) bool { return len(rule.Alerts) > 0 })
}

// HistoryOnly returns the snapshot without alerts, series and errors, all of which may contain text of lines.
func (s Snapshot) HistoryOnly() Snapshot {
	out := Snapshot{Last: s.Last}
	for _, rule := range s.Rules {
		if len(rule.History) > 0 {
			out.Rules = append(out.Rules, RuleSnapshot{ruleID: rule.ruleID, History: rule.History})
		}
	}
	return out
}

// Progress returns the timestamp of the last evaluation, and whether Restore and the catch-up depend on it: the group
// records samples, or has an alert that is pending or that keep_firing_for holds.
func (e *Evaluator) Progress() (last time.Time, counts bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, st := range e.rules {
		counts = counts || st.rule.Alert == ""
		for _, a := range st.active {
			counts = counts || a.State == Pending || a.State == Firing && !a.KeepFiringSince.IsZero()
		}
	}
	return e.last, counts
}

// CopyState moves the state from another version of the group. It returns staleness markers for the series of removed
// rules.
func (e *Evaluator) CopyState(from *Evaluator, ts time.Time) []Sample {
	from.mu.Lock()
	defer from.mu.Unlock()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.last = from.last
	var former []ruleID
	for i, old := range from.rules {
		former = append(former, old.id)
		// Other labels make other alerts, but a rule whose severity was edited keeps its history.
		if len(e.rules) == len(from.rules) && e.rules[i].rule.Alert == old.rule.Alert && e.rules[i].id.name() != old.id.name() {
			e.rules[i].history = old.history
		}
	}
	for i, s := range e.successions(former) {
		st, old := s.successor, from.rules[i]
		for _, a := range old.offered {
			s.offer(a)
		}
		for _, a := range old.active {
			s.handOver(a)
		}
		if st == nil {
			continue
		}
		maps.Copy(st.series, old.series)
		st.history = old.history
		if st.rule.Expr == old.rule.Expr {
			st.err, st.evaluated, st.last, st.took = old.err, old.evaluated, old.last, old.took
		}
		old.active, old.series = alerts{}, nil
	}
	for _, old := range from.rules {
		maps.DeleteFunc(old.active, func(h uint64, _ *Alert) bool { return e.firesLocked(h) })
	}
	var out []Sample
	for _, st := range from.rules {
		out = append(out, staleMarkers(st.series, nil, ts.Add(-e.offset()))...)
		st.series = nil
	}
	return out
}

// Restore restores the state of a snapshot. ts is the time of the next evaluation. An outage of up to two intervals has
// no effect. A longer one does not count for pending alerts, and they stay pending for at least GracePeriod if their
// `for` is that long. After an outage beyond OutageTolerance, Restore restores only the history and returns false.
func (e *Evaluator) Restore(s Snapshot, ts time.Time) bool {
	down := ts.Sub(s.Last)
	// The outage begins when the next evaluation is due. That evaluation is made up for during a whole interval.
	tolerated := !s.Last.IsZero() && down-e.interval <= max(e.opts.OutageTolerance, e.interval)
	e.mu.Lock()
	defer e.mu.Unlock()
	var former []ruleID
	for i := range s.Rules {
		former = append(former, s.Rules[i].frozen())
	}
	e.last = s.Last
	for i, next := range e.successions(former) {
		st, rs := next.successor, &s.Rules[i]
		if tolerated && len(next.candidates) > 0 {
			for _, a := range rs.Alerts {
				rule := cmp.Or(st, next.candidates[0])
				alert := rule.restored(a, down, e.interval, e.opts.GracePeriod, s.Last, ts)
				e.addWithoutLines(alert, &rule.rule, s.Last)
				next.handOver(alert)
			}
		}
		if st == nil {
			continue
		}
		if st.history = rs.History; !tolerated {
			continue
		}
		if rs.Error != "" && rs.FailedExpr == st.rule.Expr {
			st.err, st.last = errors.New(rs.Error), s.Last
		}
		for _, set := range rs.Series {
			st.series[string(set.Bytes(nil))] = set
		}
	}
	if down < -e.interval {
		e.shiftLocked(down) // The clock was set back since the snapshot.
	}
	return tolerated
}

// addWithoutLines completes a firing alert that the last release has saved, and that may end before it is found again.
// It runs no query, because the evaluator is locked.
func (e *Evaluator) addWithoutLines(a *Alert, r *Rule, ts time.Time) {
	if a.State != Firing || a.WithoutLines != nil {
		return
	}
	noSamples := func(context.Context, string, time.Time) ([]Sample, error) { return nil, nil }
	x := newExpander(r.Alert, Sample{Labels: a.Series, Value: a.Value}, &e.opts, ts, noSamples)
	_, _ = annotationsOf(context.Background(), x, r.Annotations) // The next evaluation reports a faulty template.
	a.WithoutLines = x.withoutLines
}

func (st *ruleState) restored(saved AlertSnapshot, down, interval, grace time.Duration, last, ts time.Time) *Alert {
	a := saved.Alert
	a.Value = math.NaN()
	if v, err := strconv.ParseFloat(saved.Value, 64); err == nil {
		a.Value = v
	}
	// It is unknown whether the last notification was delivered, so it is sent again. Alertmanager deduplicates it.
	a.LastSentAt = time.Time{}
	if hold := time.Duration(st.rule.For); a.State == Pending && down > 2*interval {
		left := hold - last.Sub(a.ActiveAt)
		switch {
		case left <= 0: // it would have fired
		case hold >= grace && left < grace:
			a.ActiveAt = ts.Add(grace - hold)
		default:
			a.ActiveAt = a.ActiveAt.Add(down)
		}
	}
	// The state of an older release may quote a line here.
	if text := a.Annotations.Get(incompleteAnnotation); text != "" {
		a.Annotations = labels.NewBuilder(a.Annotations).Set(incompleteAnnotation, pipeline.WithoutValues(text)).Labels()
	}
	return &a
}
