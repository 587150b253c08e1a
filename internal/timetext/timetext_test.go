package timetext

import (
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/stretchr/testify/require"
)

// testNow is a Tuesday, two days after the clocks of Berlin were put forward.
func testNow(t testing.TB) time.Time {
	zone, err := time.LoadLocation("Europe/Berlin")
	require.NoError(t, err)
	return time.Date(2026, 3, 31, 12, 34, 56, 0, zone)
}

func TestParse(t *testing.T) {
	now := testNow(t)
	// The end is empty if it is the start.
	for _, c := range []struct{ text, start, end string }{
		{"now", "2026-03-31 12:34:56", ""},
		{"-2h", "2026-03-31 10:34:56", ""},
		{"2 hours ago", "2026-03-31 10:34:56", ""},
		{"1 day 30 mins", "2026-03-30 12:04:56", ""},
		{"now-1h30m+5s", "2026-03-31 11:05:01", ""},
		{"now-3d", "2026-03-28 12:34:56", ""},
		{"1.5d", "2026-03-30 00:34:56", ""},
		{"now-1M", "2026-02-28 12:34:56", ""},
		{"now-1d/d", "2026-03-30 00:00:00", "2026-03-31 00:00:00"},
		{"now/h", "2026-03-31 12:00:00", "2026-03-31 13:00:00"},
		{"now/w", "2026-03-30 00:00:00", "2026-04-06 00:00:00"},
		{"now/M", "2026-03-01 00:00:00", "2026-04-01 00:00:00"},
		{"now/y", "2026-01-01 00:00:00", "2027-01-01 00:00:00"},
		{"today", "2026-03-31 00:00:00", "2026-04-01 00:00:00"},
		{"Yesterday", "2026-03-30 00:00:00", "2026-03-31 00:00:00"},
		{"sunday", "2026-03-29 00:00:00", "2026-03-30 00:00:00"},
		{"yesterday 2:05pm", "2026-03-30 14:05:00", ""},
		{"14:00", "2026-03-31 14:00:00", ""},
		{"14:00 UTC", "2026-03-31 16:00:00", ""},
		{"2026/01/31", "2026-01-31 00:00:00", "2026-02-01 00:00:00"},
		{"2026-01-31 12:00:00,25", "2026-01-31 12:00:00.25", ""},
		{`ts="2026-01-31T12:00:00.123Z"`, "2026-01-31 13:00:00.123", ""},
		{"[31/Jan/2026:12:00:00 -0330]", "2026-01-31 16:30:00", ""},
		{"Sat, 31 Jan 2026 12:00:00 GMT", "2026-01-31 13:00:00", ""},
		{"Sat Jan 31 12:00:00 2026", "2026-01-31 12:00:00", ""},
		{"2026-01-31 12:00:00 +0100 CET", "2026-01-31 12:00:00", ""},
		{"Mar  3 09:00:00", "2026-03-03 09:00:00", ""},
		{"Dec 24 18:00:00", "2025-12-24 18:00:00", ""},
		{"1769860800.5", "2026-01-31 13:00:00.5", ""},
		{"ts=1769860800123", "2026-01-31 13:00:00.123", ""},
	} {
		if c.end == "" {
			c.end = c.start
		}
		for end, want := range map[bool]string{false: c.start, true: c.end} {
			got, ok := Parse(c.text, now, end)
			require.True(t, ok, c.text)
			require.Equal(t, want, got.In(now.Location()).Format("2006-01-02 15:04:05.999"), "%s, end: %t", c.text, end)
		}
	}
	for _, text := range []string{
		"", "soon", "-5", "1h30", "2 fortnights", "999y", "2026-13-01", "2026-02-30", "25:00", "14:00 mars", "today x",
	} {
		_, ok := Parse(text, now, false)
		require.False(t, ok, text)
	}
}
