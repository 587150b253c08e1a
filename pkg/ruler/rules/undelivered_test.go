package rules

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"
)

// deliveryBench is a bench whose alerts arrive while up is set.
func deliveryBench(t *testing.T, up *bool) *bench {
	t.Helper()
	b := newBench(t, `{groups: [{name: g, rules: [{alert: A, expr: 'count_over_time({app=~".+"}[1m]) > 0'}]}]}`)
	b.e.opts.DeliveredSince = func(labels.Labels, time.Time) bool { return *up }
	return b
}

func TestHistoryHasTheAlertsThatEndedUndelivered(t *testing.T) {
	up := true
	b := deliveryBench(t, &up)
	history := func() []Incident { return b.e.Status("").Rules[0].History }
	b.set(web(1))
	b.at(0)
	b.at(time.Minute)

	// A second alert fires and ends during the outage. The first one was delivered before it.
	up = false
	b.set(web(1), Sample{Labels: labels.FromStrings("app", "db"), Value: 1})
	b.at(2 * time.Minute)
	b.at(3 * time.Minute)
	require.Zero(t, history()[0].Undelivered, "it may still arrive")
	b.set()
	b.at(4 * time.Minute)

	up = true
	b.at(5 * time.Minute)
	ended := epoch.Add(4 * time.Minute)
	require.Equal(t, []Incident{{FiredAt: epoch, ResolvedAt: ended, Undelivered: 1, UndeliveredAt: ended}}, history())
}

func TestDeliveryOutlastsARestart(t *testing.T) {
	for delivered, want := range map[bool]int{true: 0, false: 1} {
		up := false
		before := deliveryBench(t, &up)
		before.set(web(1))
		before.at(0)
		up = delivered
		text, err := json.Marshal(before.e.Snapshot())
		require.NoError(t, err)

		var saved Snapshot
		require.NoError(t, json.Unmarshal(text, &saved))
		after := deliveryBench(t, new(bool))
		require.True(t, after.e.Restore(saved, epoch.Add(time.Minute)))
		after.at(time.Minute)
		require.Equal(t, want, after.e.Status("").Rules[0].History[0].Undelivered)
	}
}
