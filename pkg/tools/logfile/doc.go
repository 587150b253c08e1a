// Package logfile parses log files: it finds the entries of a file and their timestamps.
//
// It reads the formats of servers, syslog, journald, containers and logging libraries, JSON, logfmt and tables,
// compressed or not, in UTF-8, UTF-16 or a Western code page. Package logline reads the timestamps. Their position is
// detected in a sample of the file, and a line that has none there may still have one in its header.
//
// A line without a timestamp joins the entry before it if it looks like a continuation, as in a stack trace. Otherwise
// it is an entry of its own with the time of the entry before it. What a timestamp lacks (the zone, the year, the day)
// is inferred from the other lines, from the machine and from the last change of the file. Guesses reports all that was
// inferred. If a date is ambiguous, the caller must decide.
package logfile
