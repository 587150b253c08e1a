// Package logfile parses log files: it finds the entries of a file and their timestamps.
//
// It reads the formats of servers, syslog, journald, containers and logging libraries, JSON, logfmt and tables,
// compressed or not, in UTF-8, UTF-16 or a Western code page. The position of the timestamp is detected in a sample of
// the file. A line without a timestamp belongs to the entry before it (multiline entries), as in a stack trace. What a
// timestamp lacks (the zone, the year, the day) is inferred from the machine and from the last change of the file, and
// reported in Guesses. If a date is ambiguous, the caller must decide.
package logfile
