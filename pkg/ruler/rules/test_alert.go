package rules

import (
	"context"
	"time"

	"github.com/prometheus/prometheus/model/labels"
)

const (
	// testAlertAge is how long ago a test alert claims to have started. Alertmanager notifies a new group at once if
	// its alert is older than group_wait.
	testAlertAge = time.Hour
	// testAlertLifetime only has to allow for clocks that differ. While a test alert lasts, it can inhibit real alerts,
	// so it ends before their group_wait does, which is 30 seconds by default.
	testAlertLifetime = 10 * time.Second
)

// TestAlert returns an alert of the rule at an index that is marked as a test. It runs no query and changes no state.
//
// The alert has the labels of the rule, so that Alertmanager routes it like a real alert. But it has a name of its own,
// because Alertmanager usually groups and inhibits alerts by their name: a real alert would wait for the group_interval
// of the test's group, and so would a second test.
func (e *Evaluator) TestAlert(ctx context.Context, index int, now time.Time) DueAlert {
	st := e.rules[index]
	name := st.rule.Alert
	noResult := func(context.Context, string, time.Time) ([]Sample, error) { return nil, nil }
	x := newExpander(name, Sample{}, &e.opts, now, noResult)
	x.lines = alertLines{finder: newLineFinder(nil, noResult, e.interval), expr: st.expr, at: now}

	b := labels.NewBuilder(labels.EmptyLabels())
	for label, text := range st.labels {
		if value, err := x.expand(ctx, text); err == nil { // A template may need a real sample.
			b.Set(label, value)
		}
	}
	b.Set(labels.AlertName, name+" (test at "+now.UTC().Format(time.TimeOnly)+" UTC)")
	b.Set("test", "true")
	b.Set("test_of", name)
	b.Set("test_sent_at", now.UTC().Format(time.RFC3339))

	a := Alert{
		Labels:      b.Labels(),
		Annotations: labels.FromStrings("summary", "[TEST] "+name+": this is a test, no action is needed"),
		State:       Firing,
		ActiveAt:    now,
		FiredAt:     now.Add(-testAlertAge),
		ValidUntil:  now.Add(testAlertLifetime),
	}
	// The alert has no series, so its link shows all of the rule, and not the group that lacks every label.
	link := st.link(&Alert{ActiveAt: now}, now, e.offset())
	link.Group = ""
	if source, ok := countedSource(st.expr, labels.EmptyLabels()); ok {
		link.Lines = source.query.String()
	}
	return DueAlert{Alert: a, Link: link}
}
