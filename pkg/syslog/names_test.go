package syslog

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// flood converts messages with the numbers below n, each several times, and returns the number of their streams.
func (f *fixture) flood(t *testing.T, format string, n, times int) int {
	t.Helper()
	streams := map[streamKey]bool{}
	for i := range n * times {
		number := 10_000 + i/times
		key, entry := f.one(format, number)
		streams[key] = true
		names := valueOf(entry.Metadata, "syslog_host") + valueOf(entry.Metadata, "syslog_app")
		require.Contains(t, key.labels()+names, fmt.Sprint(number), "the name is a label or metadata")
	}
	return len(streams)
}

func TestNamesAreBounded(t *testing.T) {
	for format, want := range map[string][2]int{
		"<13>Mar  1 08:15:01 job%d has ended":         {51, 51},
		"<13>Mar  1 08:15:01 nas job%d: ended":        {101, 101},
		"<13>Mar  1 08:15:01 job%d says: ended":       {351, 1001},
		"<13>Mar  1 08:15:01 web%d nginx[7]: relayed": {351, 2251},
		"<13>Mar  1 08:15:01 nas job%d[7]: ended":     {101, 401},
		"<13>1 - nas app%d - - - text":                {101, 401},
		"<13>1 - nas %d - - - text":                   {4, 101},
		"<13>1 - web%[1]d app%[1]d - - - text":        {451, 2251},
	} {
		for repeats, streams := range want {
			f := newFixture()
			require.Equal(t, streams, f.flood(t, format, 2500, 1+repeats), format)
			key, _ := f.one(format, 10_001)
			require.Contains(t, key.labels(), "10001", "a known name stays a label")

			f.now = f.now.Add(2 * namePeriod)
			key, _ = f.one(format, 99_999)
			require.Contains(t, key.labels(), "99999")
			require.Equal(t, 1, f.names.allStreams)
			require.Len(t, f.names.used, 2)
		}
	}
}

func TestRefusedNames(t *testing.T) {
	f := newFixture()
	f.flood(t, "<13>1 - id%d ios - - - text", 400, 1)
	key, entry := f.one("<13>1 - gate sshd 7 - - first")
	require.Equal(t, streamKey{"192.0.2.7", "sshd"}, key)
	require.Equal(t, "first", string(entry.Line))
	require.Equal(t, "gate", valueOf(entry.Metadata, "syslog_host"))
	require.Equal(t, 51, count(f.metrics.refusedNames))

	key, _ = f.one("<13>1 - gate sshd 7 - - second")
	require.Equal(t, streamKey{"gate", "sshd"}, key, "a counter does not crowd out the names that repeat")

	f.flood(t, "<13>job%d: ended", 100, 1)
	_, entry = f.one("<13>note: a word of the text")
	require.Equal(t, "<13>note: a word of the text", string(entry.Line))
}

func TestSendersShareTheStreams(t *testing.T) {
	const format = "<13>1 - web%d app - - - text"
	f := newFixture()
	f.limits.MaxLocalStreamsPerUser = 200
	for _, want := range []int{90, 45, 23} {
		f.sender = f.sender.Next()
		require.Equal(t, want+1, f.flood(t, format, 300, 1))
	}

	// Streams that stay in use keep counting.
	f = newFixture()
	f.limits.MaxGlobalStreamsPerUser = 200
	for range 5 {
		require.Equal(t, 91, f.flood(t, format, 300, 1))
		f.now = f.now.Add(40 * time.Minute)
		require.Equal(t, 1, f.flood(t, "<13>1 - new%d app - - - text", 10, 2))
	}
}
