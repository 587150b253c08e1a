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
	whole := r.messageWithPending()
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

func (r *Reader) messageWithPending() Entry {
	whole := r.message
	whole.Text = bytes.Join([][]byte{whole.Text, r.pending.Text}, bytes.Repeat([]byte{'\n'}, r.blankBeforeTrace+1))
	whole.End = r.pending.End
	return whole
}

// proof is the later line which shows that an error below a warning is the text of the warning's own exception. The
// error begins an entry, and the warning waits in Reader.message for that line.
type proof uint8

const (
	noProof proof = iota
	// byChain is the sentence with which Python chains another traceback to the exception.
	byChain
	// byFrame is that sentence or a frame.
	byFrame
)

// proofFor returns what would show that an error belongs to the warning that has this state.
func (p *report) proofFor(warning, line []byte, kind logline.ReportLine) proof {
	first, _, _ := bytes.Cut(warning, []byte{'\n'})
	switch {
	case isClass(kind):
		return byFrame
	case p.begun:
		return byChain
	case quotesException(first) && !quotesException(line): // Node.js begins a trace in the line of the message.
		return byFrame
	}
	return noProof
}

// joinIfProved makes one pending entry of the waiting warning and the error, if the error's latest line is the proof.
func (r *Reader) joinIfProved(line []byte, kind logline.ReportLine) {
	if r.awaited == noProof {
		return
	}
	isChain := logline.IsCause(line) && bytes.Contains(line, []byte(" above exception"))
	isProof := isChain || r.awaited == byFrame && logline.IsFrame(line)
	fits := len(r.message.Text)+r.blankBeforeTrace+1+len(r.pending.Text) <= r.opts.MaxText
	switch {
	case isProof && fits:
		if r.pending.Time != 0 {
			r.guesses.Untimed--
		}
		r.guesses.Joined++
		r.pending, r.report = r.messageWithPending(), report{begun: true}
	case kind > logline.Detail: // Later frames belong to this line.
		r.complete = append(r.complete, r.message)
	default:
		return
	}
	r.message, r.awaited = Entry{}, noProof
}
