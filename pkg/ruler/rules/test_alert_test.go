package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTestAlert(t *testing.T) {
	b := newBench(t, alertText)
	first := b.e.TestAlert(t.Context(), 0, epoch)
	require.Subset(t, first.Labels.Map(), map[string]string{"test_of": "A", "team": "a", "test": "true"})
	require.Contains(t, first.Annotations.Get("summary"), "[TEST]")
	require.Equal(t, epoch.Add(linkMargin), first.To)
	require.Equal(t, "inactive", b.state())

	// Alertmanager groups and inhibits by name.
	name := first.Labels.Get("alertname")
	require.Equal(t, "A (test at 22:13:20 UTC)", name)
	require.NotEqual(t, name, b.e.TestAlert(t.Context(), 0, epoch.Add(time.Second)).Labels.Get("alertname"))

	const groupWait = 30 * time.Second
	require.Greater(t, epoch.Sub(first.FiredAt), groupWait, "it is notified at once")
	require.Less(t, first.ValidUntil.Sub(epoch), groupWait, "it has ended before a real alert is notified")
}

func TestLinkOfATestAlertShowsAllGroups(t *testing.T) {
	link := func(expr string) Link {
		g := Group{Rules: []Rule{{Alert: "A", Expr: expr}}}
		return NewEvaluator(g, watch(t, Group{}, 0).e.opts).TestAlert(t.Context(), 0, epoch).Link
	}
	counted := link(`sum by (service_name) (count_over_time({env="prod"} |= "error" [5m])) > 0`)
	require.Equal(t, `{env="prod"} |= "error"`, counted.Lines)

	measured := link(`max_over_time({env="prod"} | unwrap took [5m]) by (route) > 1`)
	require.Empty(t, measured.Lines)
	require.Empty(t, measured.Group)
}
