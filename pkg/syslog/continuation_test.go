package syslog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestContinuationLines(t *testing.T) {
	f := newFixture()
	f.header = &lastHeader{}
	unnamed := streamKey{"192.0.2.7", defaultService}
	key, _ := f.one("before any header")
	require.Equal(t, unnamed, key)

	cart, first := f.one("<11>Mar  1 08:15:01 web cart[12]: failed")
	for i, line := range []string{"Error: no stock", "\tat add", "\tat add", "<init>", "2025-03-01 08:15:01 db: gone"} {
		key, entry := f.one("%s", line)
		require.Equal(t, cart, key)
		require.Equal(t, line, string(entry.Line))
		require.Equal(t, first.Timestamp+int64(i+1), entry.Timestamp)
		require.Subset(t, entry.Metadata, first.Metadata)
	}

	f.now = f.now.Add(time.Minute)
	key, entry := f.one("late")
	require.Equal(t, cart, key)
	require.Equal(t, f.now.UnixNano(), entry.Timestamp)

	key, _ = f.one("Mar  1 08:15:01 nas cron[1]: no priority")
	require.Equal(t, streamKey{"nas", "cron"}, key)

	f.now = f.now.Add(2 * namePeriod)
	key, _ = f.one("much later")
	require.Equal(t, unnamed, key)
}
