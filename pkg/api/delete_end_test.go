package api

import (
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDeleteUpToNowHasTheCurrentSecond(t *testing.T) {
	second := time.Date(2026, 1, 20, 0, 0, 0, 0, time.UTC)
	a := &API{deps: Deps{Now: func() time.Time { return second.Add(700*time.Millisecond + 1) }}}
	for end, want := range map[string]time.Duration{
		"":                          701 * time.Millisecond,
		"1768867200":                701 * time.Millisecond,
		"2026-01-20T00:00:00Z":      701 * time.Millisecond,
		"2026-01-20T01:00:00+01:00": 701 * time.Millisecond,
		"2026-01-20T00:00:00.000Z":  0,
		"2026-01-20T00:00:00.25Z":   250 * time.Millisecond,
		"1768867199":                -time.Second,
		"1768867201":                time.Second,
	} {
		p, _, err := a.deleteParams(url.Values{"query": {`{a="b"}`}, "start": {"1768860000"}, "end": {end}})
		require.NoError(t, err)
		require.Equal(t, want, time.Unix(0, p.End).Sub(second), "end=%s", end)
	}
}
