package syslog

import (
	"fmt"
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

var (
	testSender = netip.MustParseAddr("192.0.2.7")
	testNow    = time.Date(2025, 3, 1, 8, 15, 30, 0, time.FixedZone("", 3600))
)

func valueOf(metadata []model.Pair, name string) string {
	for _, p := range metadata {
		if p.Name == name {
			return p.Value
		}
	}
	return ""
}

// fixture converts messages of one sender.
type fixture struct {
	*converter
	limits limits.Limits
	now    time.Time
	sender netip.Addr
	header *lastHeader
}

func newFixture() *fixture {
	quiet := &warnings{log: slog.New(slog.DiscardHandler), last: map[string]time.Time{}}
	c := newConverter(&Config{}, newMetrics(nil, nil), quiet)
	return &fixture{converter: c, limits: limits.DefaultLimits(), now: testNow, sender: testSender}
}

func (f *fixture) one(format string, args ...any) (streamKey, wire.PushEntry) {
	data := fmt.Appendf(nil, format, args...)
	return f.convert(&frame{data: data, sender: f.sender, arrival: f.now, header: f.header}, &f.limits)
}

func TestLabelsAndMetadata(t *testing.T) {
	f := newFixture()
	const full = `<163>1 2025-03-01T07:15:01Z gate sshd 812 LOGIN [origin ip="a"] refused`
	key, entry := f.one(full)
	require.Equal(t, `{host="gate", service_name="sshd"}`, key.labels())
	require.Equal(t, "refused", string(entry.Line))
	require.Equal(t, "[{detected_level error} {sd_origin_ip a} {syslog_facility local4} {syslog_msgid LOGIN} "+
		"{syslog_procid 812} {syslog_sender 192.0.2.7}]", fmt.Sprint(entry.Metadata))

	key, entry = f.one("fan 2 is slow")
	require.Equal(t, `{host="192.0.2.7", service_name="syslog"}`, key.labels())
	require.Equal(t, "[{syslog_sender 192.0.2.7} {syslog_unparsed true}]", fmt.Sprint(entry.Metadata))

	f.limits.MaxStructuredMetadataEntriesCount = 5
	key, entry = f.one(full)
	require.Equal(t, streamKey{"gate", "sshd"}, key)
	require.Equal(t, full, string(entry.Line))
	require.Equal(t, "true", valueOf(entry.Metadata, "syslog_unparsed"))

	f.limits.AllowStructuredMetadata = false
	_, entry = f.one(full)
	require.Equal(t, full, string(entry.Line))
	require.Empty(t, entry.Metadata)
}

func TestCrashIsAnError(t *testing.T) {
	for message, want := range map[string]string{
		"<30>Mar  1 08:15:01 web shop[7]: panic: no user":        "error",
		"<26>Mar  1 08:15:01 web shop[7]: panic: no user":        "critical",
		"<30>Mar  1 08:15:01 web shop[7]: no panic: all is well": "info",
	} {
		_, entry := newFixture().one("%s", message)
		require.Equal(t, want, valueOf(entry.Metadata, "detected_level"), message)
	}
}

func TestLevelOfTheTextAndOfThePriority(t *testing.T) {
	f := newFixture()
	level := func(priority int, text string) string {
		_, entry := f.one("<%d>Mar  1 08:15:01 web shop[7]: %s", priority, text)
		return valueOf(entry.Metadata, "detected_level")
	}
	require.Equal(t, "error", level(13, `{"level":50,"msg":"refused"}`))
	require.Equal(t, "error", level(13, "an error occurred"))
	require.Equal(t, "debug", level(14, "DEBUG cache hit"))
	require.Equal(t, "error", level(11, "INFO the disk is gone"))
	require.Equal(t, "warn", level(12, "retrying after an error"))

	f.limits.DiscoverLogLevels = false
	require.Equal(t, "notice", level(13, "ERROR refused"))
}

func TestTimestamps(t *testing.T) {
	f := newFixture()
	kept := func(stamp string, age time.Duration) {
		t.Helper()
		_, entry := f.one("<13>%s nas app: text", stamp)
		require.Equal(t, age, f.now.Sub(time.Unix(0, entry.Timestamp)))
		require.Empty(t, valueOf(entry.Metadata, "syslog_timestamp"))
	}
	replaced := func(stamp string) {
		t.Helper()
		_, entry := f.one("<13>%s nas app: text", stamp)
		require.WithinDuration(t, f.now, time.Unix(0, entry.Timestamp), time.Microsecond)
		require.Equal(t, stamp, valueOf(entry.Metadata, "syslog_timestamp"))
	}
	kept("Mar  1 08:15:01", 29*time.Second)
	kept("Mar  1 08:15:40.5", -10500*time.Millisecond)
	kept("2025-03-01T02:15:29.25-05:00", 750*time.Millisecond)
	kept("2025-02-26T07:15:30Z", 72*time.Hour)
	kept("Feb 28 07:15:30 UTC", 24*time.Hour)
	replaced("Mar  1 07:15:30") // The sender is in another zone.
	replaced("Mar  1 09:15:30")
	replaced("Jan  1 00:00:12")
	replaced("2025-03-01T07:20:30Z")
	replaced("1970-01-01T00:00:12Z")
	replaced("2025-02-01T07:15:30Z")

	f.limits.RetentionPeriod = 48 * time.Hour
	replaced("2025-02-26T07:15:30Z")
	f.limits.MaxQueryLookback = 12 * time.Hour
	replaced("Feb 28 07:15:30 UTC")
	f.limits.RejectOldSamplesMaxAge = time.Hour
	replaced("2025-03-01T06:15:31Z")
	f.oldest = f.now.Add(-time.Minute)
	replaced("2025-03-01T07:10:30Z")

	f.now = time.Date(2026, 1, 1, 0, 0, 5, 0, time.UTC)
	kept("Dec 31 23:59:58", 7*time.Second)
	f.now = time.Date(2025, 12, 31, 23, 59, 58, 0, time.UTC)
	kept("Jan  1 00:00:05", -7*time.Second)
}

func TestMessagesOfOneSecondKeepTheirOrder(t *testing.T) {
	f := newFixture()
	second := time.Date(2025, 3, 1, 7, 15, 1, 0, time.UTC).UnixNano()
	for i := range int64(3) {
		_, entry := f.one("<13>Mar  1 08:15:01 nas app%d: the same", i%2)
		require.Equal(t, second+i, entry.Timestamp)
		for other := range int64(tiesPerGeneration) {
			f.ties.unique("other", other+i*tiesPerGeneration)
		}
	}
	require.LessOrEqual(t, len(f.ties.recent)+len(f.ties.older), 2*tiesPerGeneration)
}
