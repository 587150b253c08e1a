package logfile

import (
	"bytes"

	"logstore/pkg/format/logline"
)

// In a plain file, a trace after an info or debug line begins an entry, since it may be a crash (crash.go). Only the
// line after the trace can show that the logger has written it. So the logger's message waits in Reader.message until
// then, and the rule of evidence.go decides, by the times that the program has written.

// mayHaveLogged reports whether a logger may have written the trace that begins with a line, after a message.
func mayHaveLogged(message *Entry, line []byte, kind logline.ReportLine) bool {
	if message.Text == nil || message.borrowed || message.Object {
		return false
	}
	if kind == logline.ErrorClass && !hasQualifiedClass(line) {
		// The loggers of Node.js begin a trace in the line of the message. So this one was rather printed to stderr,
		// between the info lines of a busy server.
		return levelOfEntry(message.Text) < logline.Info
	}
	return kind == logline.Traceback || kind == logline.ErrorClass
}

// joinLoggedTrace makes one pending entry of the message and the trace, if the next line shows that they are one.
func (r *Reader) joinLoggedTrace(next *Entry) {
	whole := r.message
	whole.Text = bytes.Join([][]byte{whole.Text, r.pending.Text}, bytes.Repeat([]byte{'\n'}, r.blankBeforeTrace+1))
	whole.End = r.pending.End

	var lines []*sourceLine
	for text := range bytes.SplitSeq(whole.Text, []byte{'\n'}) {
		lines = append(lines, r.joiner.newLine(&Entry{Time: whole.Time, Text: text}, 0, 0))
	}
	lines = append(lines, r.joiner.newLine(next, 0, 0))
	var e evidence
	e.examine(lines, r.opts.MaxText)
	if e.length(lines) == len(lines)-1 {
		r.message, r.pending = Entry{}, whole
		r.guesses.Untimed--
		r.guesses.Joined++
	}
}
