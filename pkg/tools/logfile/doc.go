// Package logfile parses log files: it finds the entries of a file and their timestamps.
//
// It reads the formats of servers, syslog, journald, containers and logging libraries, JSON, logfmt and tables,
// compressed or not, in UTF-8, UTF-16 or a code page. Package logline reads the timestamps. Their position is
// detected in a sample of the file, and a line that has none there may still have one in its header.
//
// In a text whose entries begin with a header (a timestamp or a level), a line without a header belongs to the entry
// before it. A runtime's report of a crash is an entry in any text (crash.go). The lines of containers and of the
// journal have times of their own. They are joined only on evidence (evidence.go), for each source (joiner.go).
// Options.FirstLine replaces all these rules (first_line.go). The rules are frozen: an unusual format is a job for
// Options.FirstLine, and not for another rule.
//
// An entry without a timestamp has the time of the entry before it. What a timestamp lacks (the zone, the year, the
// day) is inferred from the other lines, from the machine, and from the name and the last change of the file. Guesses
// reports all that was inferred. If a date is ambiguous, the caller must decide.
//
// A Follower reads files while they are written and rotated, from positions that its user saves. A JournalFollower
// does the same for the journal of systemd. follow_state.go has the states of a followed file, and links.go the rule
// for the links of other users.
//
// A text is read whole, or reading fails: binary data, and compressed data that are cut short or damaged, are errors.
package logfile
