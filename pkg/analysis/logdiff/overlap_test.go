package logdiff

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOverlappingBaseline(t *testing.T) {
	start := time.Date(2026, 3, 14, 8, 0, 0, 0, time.UTC)
	hourFrom := func(d time.Duration) TimeRange {
		return TimeRange{start.Add(d).UnixNano(), start.Add(d + time.Hour).UnixNano()}
	}
	f := func(shift, passed time.Duration) error {
		return Request{Now: hourFrom(0), Other: hourFrom(shift)}.checkOverlap(start.Add(passed))
	}
	for _, shift := range []time.Duration{-time.Hour, -time.Hour + time.Second, -24 * time.Hour, time.Hour} {
		require.NoError(t, f(shift, 3*time.Hour), shift)
	}
	for _, shift := range []time.Duration{-time.Hour + 2*time.Second, 0, 30 * time.Minute} {
		require.ErrorIs(t, f(shift, 3*time.Hour), ErrOverlap, shift)
	}
	require.NoError(t, f(30*time.Minute, 20*time.Minute), "the future has no lines")

	req := Request{Now: hourFrom(0), Other: hourFrom(-30 * time.Minute)}
	require.ErrorContains(t, req.checkOverlap(start.Add(time.Hour)),
		"use -before=1h or more, or a baseline whose other_end is 2026-03-14T08:00:00Z or earlier")
	req.Patterns = true
	require.NoError(t, req.checkOverlap(start.Add(time.Hour)))
}
