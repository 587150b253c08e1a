package logfile

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/logline"
)

// The directives of the W3C's extended log format.
const (
	w3cDate   = "#Date:"
	w3cFields = "#Fields:"
)

// isW3CWithoutDates reports whether a text is a W3C log whose rows have only a time of day, and get their day from the
// last #Date. A log whose rows have dates needs no format of its own.
func isW3CWithoutDates(lines [][]byte) bool {
	var dated, timeOnly bool
	for _, line := range lines {
		switch {
		case hasPrefix(line, w3cFields):
			names := strings.Fields(strings.ToLower(string(line[len(w3cFields):])))
			timeOnly = slices.Contains(names, "time") && !slices.Contains(names, "date")
		case len(line) > 0 && line[0] != '#':
			return dated && timeOnly
		default:
			dated = dated || w3cDateStamp(line, new(logline.Stamp))
		}
	}
	return dated && timeOnly
}

var (
	// w3cLocal matches a directive that declares local times, such as "#Time Format: Local" of the Windows firewall.
	w3cLocal  = regexp.MustCompile(`(?i)\blocal[ _-]?time|\btime[ _-]?(format|zone)?:? *local\b`)
	w3cOffset = regexp.MustCompile(
		`(?i)^#(?:GMT-Offset:|Time[ -]?zone:|Date:.*:[\d.]+) *(?:UTC|GMT)?([+-]\d\d):?(\d\d)`)
)

// w3cZone returns the zone of a W3C log, which is UTC unless its header has another offset. It returns nil for local
// times, and for any other text.
func w3cZone(lines [][]byte) *time.Location {
	zone, hasFields := time.UTC, false
	for _, line := range lines {
		if len(line) > 0 && line[0] != '#' {
			break
		}
		hasFields = hasFields || hasPrefix(line, w3cFields)
		if m := w3cOffset.FindSubmatch(line); m != nil {
			offset, _ := time.ParseDuration(fmt.Sprintf("%sh%sm", m[1], m[2])) // These are digits.
			zone = fixedZone(offset)
		} else if zone == time.UTC && w3cLocal.Match(line) {
			zone = nil
		}
	}
	if !hasFields {
		return nil
	}
	return zone
}

// w3cDateStamp reads the directive #Date.
func w3cDateStamp(line []byte, s *logline.Stamp) bool {
	if !hasPrefix(line, w3cDate) {
		return false
	}
	text := bytes.TrimSpace(line[len(w3cDate):])
	if bytes.IndexByte(text, ':') < 0 {
		text = slices.Concat(text, []byte(" 00:00:00"))
	}
	return s.Scan(text, OrderUnknown) > 0 && s.Year != 0
}

// w3cLine reads the time of a line. A line without one is left to the rules for all texts.
func (r *Reader) w3cLine(line []byte) lineRole {
	var s logline.Stamp
	switch {
	case w3cDateStamp(line, &s):
		r.clock.day = time.Date(s.Year, time.Month(s.Month), s.Day, s.Hour, s.Minute, s.Second, 0, time.UTC)
	case line[0] != '#' && w3cRowStamp(line, &s):
		s.Year, s.Month, s.Day = r.clock.dayOf(&s)
	default:
		return untimedLine
	}
	r.last = r.clock.timestamp(&s)
	return timedLine
}

// w3cRowStamp reads the first field that is a time of day. It does not count columns: #Fields may change them at any
// line, and a reader that resumes has not seen that line.
func w3cRowStamp(row []byte, s *logline.Stamp) bool {
	for field := range bytes.FieldsSeq(row) {
		form := time.TimeOnly
		if len(field) == len("15:04") {
			form = "15:04"
		}
		if at, err := time.Parse(form, string(field)); err == nil {
			*s = logline.Stamp{Hour: at.Hour(), Minute: at.Minute(), Second: at.Second(), Nanos: at.Nanosecond()}
			return true
		}
	}
	return false
}
