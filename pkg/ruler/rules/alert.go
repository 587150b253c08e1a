package rules

import (
	"maps"
	"time"

	"github.com/prometheus/prometheus/model/labels"
)

// State is the state of an alert.
type State uint8

// The states of an alert; the state of a rule is the greatest of its alerts.
const (
	Inactive State = iota
	Pending
	Firing
)

// String returns the state as in Prometheus' API.
func (s State) String() string { return [...]string{"inactive", "pending", "firing"}[s] }

// Alert is one label set for which the expression of an alerting rule has a result, or had one until recently. Times of
// events that have not happened are zero.
type Alert struct {
	Labels      labels.Labels `json:"labels"`
	Annotations labels.Labels `json:"annotations"`
	State       State         `json:"state"`
	// WithoutLines has the annotations that ask for lines, expanded as if there were none. They replace those of
	// Annotations when the alert is resolved, which may happen because its lines were deleted.
	WithoutLines map[string]string `json:"withoutLines,omitempty"`
	// Series has the labels of the expression's result, without those of the rule.
	Series labels.Labels `json:"series,omitzero"`
	// Value is the last result of the expression.
	Value float64 `json:"-"`
	// ActiveAt is when the alert became pending, FiredAt when it began to fire, ResolvedAt when it was resolved.
	ActiveAt   time.Time `json:"activeAt"`
	FiredAt    time.Time `json:"firedAt,omitzero"`
	ResolvedAt time.Time `json:"resolvedAt,omitzero"`
	// LastSentAt is when the alert was last sent in its state, ValidUntil when it then ends unless it is sent again.
	LastSentAt time.Time `json:"lastSentAt,omitzero"`
	ValidUntil time.Time `json:"validUntil,omitzero"`
	// KeepFiringSince is since when the alert fires only because of keep_firing_for.
	KeepFiringSince time.Time `json:"keepFiringSince,omitzero"`
	// UndeliveredSince is when the alert began to fire, by the clock. It is zero once a notification has arrived.
	UndeliveredSince time.Time `json:"undeliveredSince,omitzero"`

	// resolutionDelivered is set once every Alertmanager knows that the alert has ended.
	resolutionDelivered bool
}

// resolvedRetention is how long a resolved alert is kept and sent again, for an Alertmanager that was unavailable.
const resolvedRetention = 15 * time.Minute

// needsSending reports whether the alert must be sent at ts.
func (a *Alert) needsSending(ts time.Time, resendDelay time.Duration) bool {
	switch {
	case a.State == Pending:
		return false
	case a.LastSentAt.IsZero():
		return true
	case a.State == Inactive && ts.Sub(a.ResolvedAt) > resolvedRetention:
		return false // A slow or failing rule removes it late.
	}
	return a.LastSentAt.Add(resendDelay).Before(ts)
}

// alerts are the alerts of one rule by the hash of their labels.
type alerts map[uint64]*Alert

// advance updates the state of every alert from the result of an evaluation at ts. It reports whether any alert has
// changed its state.
func (as alerts) advance(found alerts, r *Rule, ts time.Time) (changed bool) {
	for h, f := range found {
		if a, ok := as[h]; ok && a.State != Inactive {
			a.Value, a.Annotations, a.Series = f.Value, f.Annotations, f.Series
			a.WithoutLines = f.WithoutLines
			continue
		}
		as[h], changed = f, true
	}
	for h, a := range as {
		if _, ok := found[h]; ok {
			a.KeepFiringSince = time.Time{}
		} else if !a.keepsFiring(r, ts) {
			if a.State == Pending || !a.ResolvedAt.IsZero() && ts.Sub(a.ResolvedAt) > resolvedRetention {
				delete(as, h)
				changed = true
			}
			if a.State != Inactive {
				a.resolve(ts)
				changed = true
			}
			continue
		}
		before := a.State
		a.applyFor(r, ts)
		changed = changed || a.State != before
	}
	return changed
}

func (a *Alert) resolve(ts time.Time) {
	a.State, a.ResolvedAt = Inactive, ts
	// The resolution is due at once, even if the alert was sent between ts and this late evaluation.
	a.LastSentAt = time.Time{}
	a.forgetLines()
}

// forgetLines removes the quoted lines from the annotations.
func (a *Alert) forgetLines() {
	if len(a.WithoutLines) > 0 {
		annotations := a.Annotations.Map()
		maps.Copy(annotations, a.WithoutLines)
		a.Annotations, a.WithoutLines = labels.FromMap(annotations), nil
	}
}

// trackDelivery notes which alerts have been delivered since they began to fire. It returns the number of those that
// have ended without that: Alertmanager will get only their resolution, and notify nobody.
func (as alerts) trackDelivery(deliveredSince func(labels.Labels, time.Time) bool) (undelivered int, changed bool) {
	for _, a := range as {
		switch {
		case a.UndeliveredSince.IsZero():
			continue
		case deliveredSince == nil || deliveredSince(a.Labels, a.UndeliveredSince):
		case a.State == Inactive:
			undelivered++
		default:
			continue
		}
		a.UndeliveredSince, changed = time.Time{}, true
	}
	return undelivered, changed
}

// keepsFiring reports whether an alert without a result still fires because of keep_firing_for.
func (a *Alert) keepsFiring(r *Rule, ts time.Time) bool {
	if a.State != Firing || r.KeepFiringFor <= 0 {
		return false
	}
	if a.KeepFiringSince.IsZero() {
		a.KeepFiringSince = ts
	}
	return ts.Sub(a.KeepFiringSince) < time.Duration(r.KeepFiringFor)
}

// applyFor fires an alert that was pending for the rule's `for`. A firing one is pending again if `for` was extended.
func (a *Alert) applyFor(r *Rule, ts time.Time) {
	waited := ts.Sub(a.ActiveAt) >= time.Duration(r.For)
	switch {
	case a.State == Pending && waited:
		a.State, a.FiredAt = Firing, ts
		a.UndeliveredSince = time.Now() // An evaluation may run long after its timestamp.
	case a.State == Firing && !waited:
		a.State, a.FiredAt, a.LastSentAt, a.KeepFiringSince = Pending, time.Time{}, time.Time{}, time.Time{}
		a.UndeliveredSince = time.Time{}
	}
}
