package distributor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
)

// TestWhoseClock pushes entries that are rejected for their time. The error says whose clock is wrong if the object store's
// time is known.
func TestWhoseClock(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.RejectOldSamples = true
	d, _, _, _ := newTestDistributor(t, lim)
	for _, test := range []struct {
		known    bool
		off      time.Duration
		old, new string
	}{
		{false, 0, "", ""},
		{true, time.Second, "", "the clock of the sender is ahead: the clock of this server agrees with its object store"},
		{true, 40 * 24 * time.Hour, "the clock of this server is 960h0m0s ahead of that of its object store", "the clock of the sender is ahead"},
		{true, -time.Hour, "", "the clock of this server is 1h0m0s behind that of its object store"},
	} {
		d.clockSkew = func() (time.Duration, bool) { return test.off, test.known }
		for ago, want := range map[time.Duration]string{30 * 24 * time.Hour: test.old, -time.Hour: test.new} {
			status, text := pushTo(d, "u", stream(`{a="b"}`, at(time.Now().Add(-ago).UnixNano(), "x")))
			require.Equal(t, 400, status)
			if want == "" {
				require.NotContains(t, text, "clock")
			}
			require.Contains(t, text, want)
		}
	}
}
