package logcli

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

func TestTimesWithoutAZoneGetANote(t *testing.T) {
	note := func(zone *time.Location, from, to string) string {
		var out strings.Builder
		r := reading{RangeFlags: RangeFlags{from: from, to: to}, noteZone: zone}
		r.noteZoneOfRange(&cli.IO{Stderr: &out}, time.Now())
		return out.String()
	}
	odd := time.FixedZone("Odd", 7*60) // No machine has it as its own.
	require.Contains(t, note(odd, "2026-01-31", ""),
		"time zone Odd; for that zone, use -from=2026-01-31T00:00:00+00:07")
	require.Contains(t, note(odd, "2d", "yesterday"), "-to=yesterday is read as local time")
	require.Empty(t, note(odd, "2h", "now"))
	require.Empty(t, note(odd, "2026-01-31T00:00:00Z", "1769860800"))
	require.Empty(t, note(time.Local, "2026-01-31", "yesterday"))
}
