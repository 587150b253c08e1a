package client

import (
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/push/writeapi"
)

// The answer to a push names each reason for a refusal once, with the first entry or stream and with their number.
var (
	reasonCount = regexp.MustCompile(`(?:^|; )(\d+) errors like: `)
	maxLineSize = regexp.MustCompile(`[Mm]ax entry size '(\d+)' bytes exceeded`)
	tooNew      = regexp.MustCompile(`has timestamp too new: ([\dTZ:+-]+)`)
	tooOld      = regexp.MustCompile(`(?:too old: \S+ oldest acceptable timestamp is: |` +
		regexp.QuoteMeta(writeapi.FirstPeriodMark) + `)([\dTZ:+-]+)`)
)

// DefersStreams reports whether the store refuses some streams of a push for now, and would take other streams.
func (e *StatusError) DefersStreams() bool {
	limited := e.Status == http.StatusTooManyRequests && strings.Contains(e.Message, "stream") &&
		!strings.Contains(e.Message, "ingestion rate limit exceeded")
	blocked := strings.Contains(e.Message, "ingestion blocked") && strings.Contains(e.Message, "(policy: ")
	return limited || blocked && !e.RejectsLines()
}

// RefusesAll reports whether the answer shows that each of a number of streams was refused, for the same reason.
func (e *StatusError) RefusesAll(streams int) bool {
	counts := reasonCount.FindAllStringSubmatch(e.Message, 2)
	return e.Stored <= 0 && len(counts) == 1 && counts[0][1] == strconv.Itoa(streams)
}

// DisallowsMetadata reports whether the store has refused lines because it takes no structured metadata.
func (e *StatusError) DisallowsMetadata() bool {
	return e.RejectsLines() && strings.Contains(e.Message, "structured metadata, but this feature is disallowed")
}

// MaxLineSize returns the size of the longest line that the store takes, if it has refused a longer one.
func (e *StatusError) MaxLineSize() (size int, ok bool) {
	m := maxLineSize.FindStringSubmatch(e.Message)
	if m == nil || !e.RejectsLines() {
		return 0, false
	}
	size, err := strconv.Atoi(m[1])
	return size, err == nil
}

// OldestAccepted returns the oldest time that the store takes, rounded down to a second, if it has refused older lines.
func (e *StatusError) OldestAccepted() (oldest time.Time, ok bool) {
	for _, m := range tooOld.FindAllStringSubmatch(e.Message, -1) {
		if at, err := time.Parse(time.RFC3339, m[1]); err == nil && at.After(oldest) {
			oldest = at
		}
	}
	return oldest, !oldest.IsZero()
}

// TooNew returns the number of lines that the store has refused as too new, and the time of one of them, rounded down
// to a second.
func (e *StatusError) TooNew() (lines int, example time.Time) {
	m := tooNew.FindStringSubmatchIndex(e.Message)
	if m == nil {
		return 0, time.Time{}
	}
	example, err := time.Parse(time.RFC3339, e.Message[m[2]:m[3]])
	if err != nil {
		return 0, time.Time{}
	}

	if counts := reasonCount.FindAllStringSubmatch(e.Message[:m[0]], -1); counts != nil {
		lines, _ = strconv.Atoi(counts[len(counts)-1][1]) // A number that is too high becomes the highest one.
	}
	return max(lines, 1), example
}
