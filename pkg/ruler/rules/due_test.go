package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestResolutionOfALateEvaluationIsDueAtOnce(t *testing.T) {
	b := newBench(t, ruleWith(`count_over_time({app="web"}[1m]) > 0`, "x"))
	b.set(web(1))
	require.Len(t, b.at(0).Alerts, 1)
	// The alert is repeated while the next evaluation waits for its turn.
	require.Len(t, b.e.Due(epoch.Add(65*time.Second)), 1)

	b.set()
	due := b.at(time.Minute).Alerts
	require.Len(t, due, 1)
	require.Equal(t, epoch.Add(time.Minute), due[0].ResolvedAt)
	require.Empty(t, b.e.Due(epoch.Add(70*time.Second)))
}
