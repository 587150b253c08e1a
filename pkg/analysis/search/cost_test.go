package search

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
)

// TestCountsReadNoLines has the searches that labels, Bloom filters, columns and outlines answer.
func TestCountsReadNoLines(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 240 {
		status := 200 + 302*(i%2)
		for name, line := range map[string]string{
			"json":   fmt.Sprintf(`{"user":"u%d","method":"GET","url":"/","http":{"status":%d}}`, i%4, status),
			"logfmt": fmt.Sprintf(`user=u%d wait=%dms`, i%4, i%10),
			"text":   fmt.Sprintf(`GET /cart %d 3ms`, status),
		} {
			s.add(serviceStream(name, "env", name), line, detectedLevel, "info")
		}
	}

	for text, want := range map[string]int{
		"user:u1": 120, "wait>7": 48, "user:u1 OR http.status:200": 240, "status:5xx": 240, "level:error": 240,
		"service:text": 240, "env:json -user:u1": 180, "deadlock": 0, "reason:quota": 0,
		"env:logfmt duration>1s": 0,
	} {
		query := s.translate(text).LogQL
		require.Equal(t, want, s.count(query), text)
		require.Zero(t, s.instant("sum(count_over_time("+query+" [1h]))").Stats.BytesProcessed, text)
	}
}

// TestWordsAmongTraceIDs requires that a word reads only the block that has it, although no attribute has a column.
func TestWordsAmongTraceIDs(t *testing.T) {
	const blocks, entries = 20, 300
	described := &skipindex.Options{BitsPerKey: 16, MaxBytes: 1 << 20, FieldBytes: 1 << 20, AttributeShare: 1}
	s := newStore(t, enginetest.Options{BlockEntries: entries, Described: described})
	id := func(of string, i int) string { return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, of, i))) }
	s.interval.End = s.interval.Start + int64(2*time.Hour)
	for i := range blocks * entries {
		s.add(serviceStream("shop"), "shipped order "+id("order", i)[:32],
			"trace_id", id("trace", i)[:32], "span_id", id("span", i)[:16], "url", "/carts/"+id("cart", i)[:24]+"/pay")
	}

	for name, text := range map[string]string{
		"in the line":        id("order", 77)[:32],
		"a trace ID":         id("trace", 1077)[:32],
		"in capitals":        strings.ToUpper(id("trace", 1077)[:32]),
		"the end of an ID":   id("trace", 1077)[12:32],
		"a span ID":          id("span", 2077)[:16],
		"a part of a value":  id("cart", 3077)[:24],
		"one of two IDs":     id("trace", 77)[:32] + " OR " + id("absent", 0)[:32],
		"with a common word": "carts " + id("trace", 77)[:32],
	} {
		query := s.translate(text).LogQL
		require.Equal(t, 1, s.count(query), name)
		res := s.run(difftest.Params{Text: query, Start: s.interval.Start, End: s.interval.End, Limit: 100})
		require.EqualValues(t, 1, res.Stats.BlocksDecompressed, name)
	}
}

// TestShortValuesSkipBlocks requires that a value which a color code could precede keeps the use of its whole word.
func TestShortValuesSkipBlocks(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 800 {
		s.add(serviceStream("shop"), fmt.Sprintf("INFO login user=u%04d", i))
	}

	query := s.translate("user:u0077").LogQL
	res := s.run(difftest.Params{Text: query, Start: s.interval.Start, End: s.interval.End, Limit: 100})
	require.Len(t, res.Value, 1)
	require.Less(t, res.Stats.BlocksDecompressed, int64(5), "of 20")
}
