package distributor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
)

// TestTimeUnitHint pushes the present time in other units. The error names the unit, whichever bound refuses the entry.
func TestTimeUnitHint(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.RejectOldSamples = true
	d, _, _, _ := newTestDistributor(t, lim)
	now := time.Now()
	for _, d.schema = range []int64{0, now.AddDate(-1, 0, 0).UnixNano()} {
		for unit, timestamp := range map[string]int64{
			"seconds": now.Unix(), "milliseconds": now.UnixMilli(), "microseconds": now.UnixMicro(),
		} {
			status, text := pushTo(d, "u", stream(`{a="b"}`, at(timestamp, "x")))
			require.Equal(t, 400, status)
			require.Contains(t, text, "looks like "+unit+", which would be "+now.UTC().Format(time.RFC3339))
		}
		_, text := pushTo(d, "u", stream(`{a="b"}`, at(now.AddDate(0, -1, 0).UnixNano(), "x")))
		require.Contains(t, text, "too old")
		require.NotContains(t, text, "looks like")
	}
}
