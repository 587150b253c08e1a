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
