package distributor

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
	"unsafe"

	"github.com/stretchr/testify/require"

	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/discards"
	"logstore/pkg/push/writeapi"
)

func numbered(format string, n int, value string) object {
	attributes := object{}
	for i := range n {
		attributes[fmt.Sprintf(format, i)] = value
	}
	return attributes
}

func TestShortenedRecordsKeepTheirMeaning(t *testing.T) {
	lim := conformanceLimits()
	lim.DiscoverLogLevels = true
	f := func(extra object, wantNote string) map[string]string {
		t.Helper()
		d, m := withRules(t, lim, maskRule(webStream, `(?s)BEGIN(.*)END`))
		stored := map[string]string{}
		m.refuse = func(_ string, streams []writeapi.Stream) error {
			e := streams[0].Entries[0]
			require.LessOrEqual(t, e.Size(), lim.MaxStructuredMetadataSize)
			require.LessOrEqual(t, len(e.Metadata), lim.MaxStructuredMetadataEntriesCount)
			for i, p := range e.Metadata {
				require.True(t, i == 0 || e.Metadata[i-1].Name < p.Name)
				require.True(t, utf8.ValidString(p.Value))
				stored[strings.Clone(p.Name)] = strings.Clone(p.Value)
			}
			return nil
		}
		small := object{
			"exception_type":            "Error",
			"exception_message":         strings.Repeat("why ", 2000),
			"level":                     "error",
			"trace_id":                  "ab",
			"span_id":                   "cd",
			"http_response_status_code": "500",
			"url_path":                  "/cart",
			"zone":                      "a",
		}
		attributes := maps.Clone(small)
		maps.Copy(attributes, extra)
		for range 2 {
			export(t, d, 204, oneScope(logRecord(1, "", attributes)))
		}
		require.Len(t, storedLines(m), 1)
		for name, value := range small {
			if extra[name] == nil {
				require.Equal(t, value, stored[name], name)
			}
		}
		require.Equal(t, "error", stored[detectedLevel])
		note, _, _ := strings.Cut(stored[shortenedName], " (")
		require.Equal(t, wantNote, note)
		return stored
	}

	frames := strings.Repeat("\tat shop.Tree.parents(Tree.java:88)\n", 2000)
	java := "java.lang.IllegalStateException: outer\n" + frames + "Caused by: java.io.IOException: root\n" + frames
	python := "Traceback (most recent call last):\n" +
		strings.Repeat("  File \"a.py\", line 1, in f\n    f()\n", 2000) + "KeyError: root"
	large := strings.Repeat("€", 25_000)
	for _, trace := range []string{java, python} {
		stored := f(object{stackTraceName: trace}, "1 value truncated")
		require.Contains(t, stored[stackTraceName], ": root")
		require.InDelta(t, maxCutValue, len(stored[stackTraceName]), 500)
		stored = f(object{stackTraceName: trace, "exception_message": large}, "2 values truncated")
		require.InDelta(t, maxCutValue, len(stored["exception_message"]), 500)
		require.Contains(t, stored[stackTraceName], ": root")
	}
	f(numbered("http.request.header.h%d", 200, "v"), "82 attributes removed")
	f(numbered("a%d.error", 200, strings.Repeat("v", 600)), "118 values truncated, 82 attributes removed")
	f(object{strings.Repeat("n", 70_000): "v", shortenedName: "sent"}, "2 attributes removed")
	require.Equal(t, "BEGIN[masked]END", f(object{"key": "BEGIN" + large + "END"}, "")["key"])
}

func TestRecordsThatDifferOnlyInWhatIsCut(t *testing.T) {
	d, m := withRules(t, conformanceLimits())
	d.metrics.recent = &discards.Counter{}
	for _, last := range []string{"a", "b"} {
		many := numbered("n%03d", 200, "v")
		many["n199"] = last
		large := object{"text": strings.Repeat("x", 70_000) + last}
		export(t, d, 204, oneScope(logRecord(1, "", many), logRecord(1, "", large)))
	}
	require.Len(t, storedLines(m), 4)
	counts := map[string]int64{}
	for _, c := range d.metrics.recent.Counts(everyTenant) {
		require.Equal(t, discards.Shortened, c.Outcome)
		counts[c.Reason] = c.Lines
	}
	require.Equal(t, map[string]int64{reasonMetadataTooLarge: 2, reasonMetadataTooMany: 2}, counts)
}

func TestRecordsShareTheCutOfTheirResource(t *testing.T) {
	d, m := withRules(t, conformanceLimits())
	copies := map[*byte]bool{}
	m.refuse = func(_ string, streams []writeapi.Stream) error {
		for _, e := range streams[0].Entries {
			copies[unsafe.StringData(e.Metadata[0].Value)] = true
		}
		return nil
	}
	records := scopeLogs(nil, logRecord(1, "", object{"n": 1}), logRecord(2, "", object{"n": 1000}))
	export(t, d, 204, resourceLogs(object{"args": strings.Repeat("x", 70_000)}, records))
	require.Len(t, copies, 1)
}

func TestGivenLimitsOfMetadataRefuse(t *testing.T) {
	f := func(lim limits.Limits, attributes object, wantStatus int, wantText string) {
		t.Helper()
		d, _ := withRules(t, lim)
		require.Contains(t, export(t, d, wantStatus, oneScope(logRecord(1, "", attributes))), wantText)
	}
	text := strings.Repeat("x", 70_000)
	large, many, both := object{"a": text}, numbered("n%d", 129, "v"), numbered("n%d", 129, text[:600])
	size, count, forbidden := conformanceLimits(), conformanceLimits(), conformanceLimits()
	size.MetadataSizeGiven, count.MetadataCountGiven, forbidden.AllowStructuredMetadata = true, true, false
	f(size, large, 400, "too large")
	f(size, both, 400, "too large")
	f(size, many, 204, "")
	f(count, many, 400, "too many")
	f(count, both, 400, "too many")
	f(count, large, 204, "")
	f(forbidden, large, 400, "disallowed")
	size.MaxStructuredMetadataSize = 0
	f(size, both, 204, "")

	d, _ := withRules(t, conformanceLimits())
	_, answer := pushTo(d, "u", stream(webStream, at(1, "pushed", model.Pair{Name: "a", Value: text})))
	require.Contains(t, answer, "too large")
}

func TestBatchOfOverflowsPassesTheDefaultRateLimit(t *testing.T) {
	lim := limits.DefaultLimits()
	lim.RejectOldSamples = false
	d, m := withRules(t, lim)
	records := slices.Repeat([]object{logRecord(1, "failed", nil)}, 512)
	export(t, d, 204, resourceLogs(nil, scopeLogs(object{stackTraceName: strings.Repeat("x", 70_000)}, records...)))
	require.Len(t, m.streams["u "+webStream], len(records))
}
