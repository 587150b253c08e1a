package rules

import (
	"slices"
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
		for h, a := range st.active {
			if !a.needsSending(now, e.opts.ResendDelay) || a.State == Inactive && e.firesLocked(h) {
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

// firesLocked reports whether any rule fires the alert with a hash, or may take it over. No other rule may then resolve
// it, because Alertmanager knows an alert only by its labels.
func (e *Evaluator) firesLocked(h uint64) bool {
	fires := func(a *Alert) bool { return a != nil && a.State == Firing }
	return slices.ContainsFunc(e.rules, func(st *ruleState) bool { return fires(st.active[h]) || fires(st.offered[h]) })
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

// Resolutions returns the alerts that Alertmanager may still have as firing, resolved at now. It is called when the
// evaluations have ended for good, and changes no state. It leaves out a rule with a namesake in one of the other
// groups: that one may renew the alerts, which expire if it does not.
func (e *Evaluator) Resolutions(now time.Time, others []*Group) []DueAlert {
	offset := e.offset()
	e.mu.Lock()
	defer e.mu.Unlock()

	var out []DueAlert
	for _, st := range e.rules {
		if len(st.active) == 0 || slices.ContainsFunc(others, st.hasNamesakeIn) {
			continue
		}
		for _, a := range st.active {
			if a.State == Firing {
				ended := *a
				ended.resolve(now)
				out = append(out, DueAlert{Alert: ended, Link: st.link(&ended, now, offset)})
			}
		}
	}
	return out
}
