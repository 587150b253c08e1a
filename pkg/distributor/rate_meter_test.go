package distributor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRateMeter(t *testing.T) {
	var m rateMeter
	now := time.Unix(1e9, 0)
	require.Zero(t, m.perSecond(now))
	for range 200 {
		m.add(now, 500)
		now = now.Add(time.Second)
		require.InDelta(t, 500, m.perSecond(now), 1e-9)
	}
	require.Zero(t, m.perSecond(now.Add(2*meterWindow)), "the pushes have stopped")
}
