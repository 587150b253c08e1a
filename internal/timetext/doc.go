// Package timetext reads times as people write them or copy them from a log: "yesterday", "2 hours ago", "now-1d/d",
// "14:00", "31/Jan/2026:12:00:00 +0100". The forms and their meanings are those of the web page (ui/src/when.ts).
package timetext

import (
	"strings"
	"time"
)

// Parse returns the time that a text means, and whether the text is a time. A text without a zone is read in the zone
// of now. If the text names a whole day or another unit, Parse returns its start, or its end if end is true.
func Parse(text string, now time.Time, end bool) (time.Time, bool) {
	text = strings.TrimSpace(text)
	if t, ok := relative(text, now, end); ok {
		return t, true
	}
	return absolute(text, now, end)
}
