package rules

import (
	"context"
	"time"

	"github.com/prometheus/prometheus/model/labels"
)

// testAlertLifetime outlasts Alertmanager's default group_interval. An alert that ends sooner may never be notified.
const testAlertLifetime = 10 * time.Minute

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

// ResendPeriod is the longest time that may pass between two calls of Due. It is short for slow groups, too, because an
// Alertmanager forgets its alerts when it restarts.
func (e *Evaluator) ResendPeriod() time.Duration {
	return min(e.interval, max(e.opts.ResendDelay, time.Second))
}

// TestAlert returns an alert of the rule at an index that is marked as a test. It has the labels of the rule, so that
// Alertmanager routes it like a real alert. It runs no query and changes no state.
func (e *Evaluator) TestAlert(ctx context.Context, index int, now time.Time) DueAlert {
	st := e.rules[index]
	noResult := func(context.Context, string, time.Time) ([]Sample, error) { return nil, nil }
	x := newExpander(st.rule.Alert, Sample{}, &e.opts, now, noResult)
	x.lines = alertLines{finder: newLineFinder(nil, noResult, e.interval), expr: st.expr, at: now}

	b := labels.NewBuilder(labels.EmptyLabels())
	for name, text := range st.labels {
		if value, err := x.expand(ctx, text); err == nil { // A template may need a real sample.
			b.Set(name, value)
		}
	}
	b.Set(labels.AlertName, st.rule.Alert)
	b.Set("test", "true")
	// Alertmanager would take a second test with the same labels for a repetition, and stay silent.
	b.Set("test_sent_at", now.UTC().Format(time.RFC3339))

	a := Alert{
		Labels:      b.Labels(),
		Annotations: labels.FromStrings("summary", "[TEST] "+st.rule.Alert+": this is a test, no action is needed"),
		State:       Firing,
		ActiveAt:    now,
		FiredAt:     now,
		ValidUntil:  now.Add(testAlertLifetime),
	}
	return DueAlert{Alert: a, Link: st.link(&a, now, e.offset())}
}
