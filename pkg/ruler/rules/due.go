package rules

import (
	"maps"
	"time"
)

// DueAlert is an alert that must be sent, with the link to its incident.
type DueAlert struct {
	Alert
	Link
}

// Due returns the alerts that must be sent now, and marks them as sent.
//
// Alertmanager ends an alert that is not sent again in time. So the caller calls Due after each evaluation, and also
// every ResendPeriod, whether evaluations succeed, fail or hang.
func (e *Evaluator) Due(now time.Time) []DueAlert {
	offset := e.offset()
	e.mu.Lock()
	defer e.mu.Unlock()

	var out []DueAlert
	for _, st := range e.rules {
		for _, a := range st.active {
			if !a.needsSending(now, e.opts.ResendDelay) {
				continue
			}
			a.LastSentAt = now
			// Two notifications may fail before Alertmanager resolves the alert.
			a.ValidUntil = now.Add(4 * max(e.interval, e.opts.ResendDelay))
			out = append(out, DueAlert{Alert: *a, Link: st.link(a, now, offset)})
		}
	}
	return out
}

// ConfirmResolutions notes that the alerts which Due has returned so far have arrived. Snapshots then leave out the
// resolved ones, which may quote lines that are deleted. It reports whether that changes the snapshot.
func (e *Evaluator) ConfirmResolutions() (changed bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, st := range e.rules {
		for _, a := range st.active {
			if a.State == Inactive && !a.LastSentAt.IsZero() && !a.resolutionDelivered {
				a.resolutionDelivered = true
				changed = true
			}
		}
	}
	return changed
}

// ResendPeriod is the longest time that may pass between two calls of Due. It is short for slow groups, too, because an
// Alertmanager forgets its alerts when it restarts.
func (e *Evaluator) ResendPeriod() time.Duration {
	return min(e.interval, max(e.opts.ResendDelay, time.Second))
}

// Resolutions returns the alerts that Alertmanager may still have as firing, resolved at now. It leaves out the rules
// for which goesOn is true, and changes no state. It is called when the evaluations have ended for good.
func (e *Evaluator) Resolutions(now time.Time, goesOn func(*Rule) bool) []DueAlert {
	offset := e.offset()
	e.mu.Lock()
	defer e.mu.Unlock()

	var out []DueAlert
	for _, st := range e.rules {
		if len(st.active) == 0 || goesOn(&st.rule) {
			continue
		}
		for _, a := range st.active {
			if a.State == Firing {
				ended := *a
				ended.State, ended.ResolvedAt = Inactive, now
				out = append(out, DueAlert{Alert: ended, Link: st.link(&ended, now, offset)})
			}
		}
	}
	return out
}

// SameAlerts reports whether two rules make alerts with the same labels, if their groups add the same labels.
func (r *Rule) SameAlerts(other Rule) bool {
	return r.Alert == other.Alert && r.Expr == other.Expr && maps.Equal(r.Labels, other.Labels)
}
