package logfile

import (
	"bytes"
	"slices"

	"logstore/pkg/format/logline"
)

// The slow query log of MySQL and MariaDB has an entry of several lines for each statement:
//
//	# Time: 2025-03-14T08:15:01.123456Z
//	# User@Host: shop[shop] @ localhost []  Id: 8
//	# Query_time: 2.000213  Lock_time: 0.000000 Rows_sent: 1  Rows_examined: 0
//	SET timestamp=1741940099;
//	SELECT SLEEP(2);
//
// Some versions omit the first line if the statement before has the same second.
const (
	slowTime      = "# Time: "
	slowUser      = "# User@Host: "
	slowTimestamp = "SET timestamp="
)

func hasPrefix(line []byte, prefix string) bool { return bytes.HasPrefix(line, []byte(prefix)) }

func isSlowLog(lines [][]byte) bool {
	head := lines[:min(len(lines), 100)]
	return slices.ContainsFunc(head, func(line []byte) bool { return hasPrefix(line, slowUser) }) &&
		slices.ContainsFunc(head, func(line []byte) bool { return hasPrefix(line, "# Query_time: ") })
}

// slowLogStamp reads the time of a line that has one.
func slowLogStamp(line []byte, s *logline.Stamp) bool {
	for _, prefix := range []string{slowTime, slowTimestamp} {
		if hasPrefix(line, prefix) {
			return s.Scan(line[len(prefix):], OrderUnknown) > 0 && s.Dated()
		}
	}
	return false
}

// slowLogLine returns the role of a line of a slow log. It dates the pending entry if that has no time of its own.
func (r *Reader) slowLogLine(line []byte) lineRole {
	var s logline.Stamp
	pending := r.pending.Text
	switch {
	case hasPrefix(line, slowTime) && slowLogStamp(line, &s):
		r.last = r.clock.timestamp(&s)
		return timedLine
	case hasPrefix(line, slowUser) && (!hasPrefix(pending, slowTime) || bytes.IndexByte(pending, '\n') >= 0):
		return timedLine
	case bytes.HasSuffix(line, []byte("started with:")): // The server has opened the log again.
		return timedLine
	case hasPrefix(pending, slowUser) && slowLogStamp(line, &s):
		r.last = r.clock.timestamp(&s)
		r.pending.Time = r.last
	}
	return continuingLine
}
