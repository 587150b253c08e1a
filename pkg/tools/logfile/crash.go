package logfile

import (
	"bytes"

	"logstore/pkg/format/logline"
)

// A runtime writes its report of a crash without a header, to the same file as the program's log. The usual rule, that
// such lines continue the entry before them, would hide the crash in the last info line. And in a text without headers,
// each frame would be an entry. So a report has rules of its own:
//
//   - A line that only a runtime writes begins an entry.
//   - A trace may also be a logger's. It stays with a warning or an error before it, and else begins an entry.
//   - The frames, causes and last words of a report continue it.

// maxPreamble is the number of lines after a preamble's first one within which the crash is named.
const maxPreamble = 5

// report is the state of the trace or the crash report in the pending entry. The zero value stands for none.
type report struct {
	begun bool
	// own is set if the entry begins with the report, and not with a logger's message.
	own bool
	// preamble is the number of lines that may still precede the line that names the crash.
	preamble int
	// awaitsException is set within Python's frames, which the exception follows.
	awaitsException bool
	// awaitsFrames is set within the message of an exception whose frames follow it, as in Java.
	awaitsFrames bool
	// takesErrors is set once it is known that errors may continue the entry, so that it is not scanned for each line.
	takesErrors bool
	// refused says what would show that the error which this warning has just refused is its own (logged_trace.go).
	refused proof
	// last is the kind of the last line.
	last logline.ReportLine
}

// newReport returns the state after the first line of an entry.
func newReport(line []byte, kind logline.ReportLine) report {
	var p report
	p.add(line, kind)
	p.own = p.begun
	if kind == logline.Preamble {
		p.preamble = maxPreamble
	}
	return p
}

// add notes a line that has joined the entry.
func (p *report) add(line []byte, kind logline.ReportLine) {
	p.begun = p.begun || kind > logline.Detail
	p.last = kind
	beginsMessage := isClass(kind) && !p.awaitsException || p.begun && logline.IsCause(line)
	p.awaitsFrames = beginsMessage || p.awaitsFrames && !logline.IsFrame(line)
	p.awaitsException = hasPrefix(line, "Traceback ") || p.awaitsException && beginsWithBlank(line)
	quotesSource := p.preamble == maxPreamble // The source may look like a frame.
	p.preamble = max(0, p.preamble-1)
	isLaterDetail := kind == logline.Detail && !quotesSource
	if kind > logline.Preamble || isLaterDetail {
		p.preamble = 0
	}
}

// placement says where a line belongs.
type placement uint8

const (
	// undecided leaves the line to the rules for all other lines.
	undecided placement = iota
	inEntry
	newEntry
	// unlessError keeps the line in the entry, unless that would hide an error.
	unlessError
)

func inEntryIf(belongs bool) placement {
	if belongs {
		return inEntry
	}
	return newEntry
}

// place says whether a line belongs to an entry that has this state. headed is set if the text has headers.
func (p *report) place(entry, line []byte, kind logline.ReportLine, headed bool) placement {
	if p.begun && p.isContinuedBy(entry, line, kind) {
		return inEntry
	}

	switch kind {
	case logline.OrdinaryLine, logline.Detail:
		return undecided
	case logline.Traceback, logline.ErrorClass, logline.ExceptionClass:
		return p.placeTrace(entry, kind, headed)
	}
	// A warning or an error may quote the crash of another process.
	level := levelOfEntry(entry)
	return inEntryIf(!p.own && endsWithColon(entry) && (level == logline.Warn || level.IsError()))
}

// isContinuedBy reports whether a line is one that a report can have next.
func (p *report) isContinuedBy(entry, line []byte, kind logline.ReportLine) bool {
	switch {
	case beginsWithBlank(line):
		return isIndented(line) || !hasLevel(bytes.TrimLeft(line, " "), false)
	case kind == logline.OrdinaryLine:
		// Headings such as "goroutine 1 [running]:" end with a colon.
		expected := p.preamble > 0 || p.awaitsException || endsWithColon(entry) || endsWithColon(line)
		return expected && !hasHeader(line)
	case kind == logline.Preamble:
		return false
	case kind == logline.Detail, p.preamble > 0:
		return true
	case kind == logline.LastWords:
		return p.own && p.last != logline.LastWords
	case kind == logline.ErrorClass, kind == logline.ExceptionClass:
		return p.awaitsException || p.last == logline.Announcement
	}
	return false
}

// placeTrace places the first line of a trace.
func (p *report) placeTrace(entry []byte, kind logline.ReportLine, headed bool) placement {
	switch {
	case endsWithColon(entry): // as "During handling of the above exception, another exception occurred:" does
		return inEntry
	case p.own, p.begun && !headed, isRequest(entry):
		return newEntry
	}

	switch level := levelOfEntry(entry); {
	case level.IsError():
		return inEntry
	case level == logline.Warn && isClass(kind) && !p.mayEndWithClass(entry): // A handler may have printed it.
		return unlessError
	case level == logline.Warn: // A second traceback is the crash that follows the warning.
		return inEntryIf(!p.begun || kind != logline.Traceback)
	case level == logline.Unknown: // The trace makes the entry an error.
		return undecided
	case kind == logline.Traceback:
		return newEntry
	case kind == logline.ErrorClass && bytes.IndexByte(entry, '\n') < 0:
		return newEntry // The next line shows whether a logger has written the trace (logged_trace.go).
	}
	return undecided
}

// mayEndWithClass reports whether an entry may have a traceback that still lacks its exception. Libraries such as
// loguru and rich write tracebacks in forms of their own.
func (p *report) mayEndWithClass(entry []byte) bool {
	last := bytes.LastIndexByte(entry, '\n') + 1
	return last > 0 && (!p.begun || beginsWithBlank(entry[last:]))
}

// levelOfEntry returns the level of an entry's first line.
func levelOfEntry(entry []byte) logline.Level {
	first, _, _ := bytes.Cut(entry, []byte{'\n'})
	return logline.ApparentLevel(first)
}

func beginsWithBlank(line []byte) bool { return hasPrefix(line, " ") || hasPrefix(line, "\t") }

func endsWithColon(text []byte) bool {
	return bytes.HasSuffix(bytes.TrimRight(text, " \t"), []byte{':'})
}

// hasHeader reports whether a line begins with a time or a level, or is a JSON object.
func hasHeader(line []byte) bool {
	return hasPrefix(line, `{"`) || hasLevel(line, false) || logline.Parse(line).Time != nil
}

// nextRawOrCrash is nextRaw, but returns all lines of a crash report together. No other line waits for the next one.
func (r *Reader) nextRawOrCrash() (Entry, error) {
	begin := r.lines.offset
	e, err := r.nextRaw()
	if err != nil {
		return e, err
	}

	crash := newReport(e.Text, logline.ReportLineOf(e.Text))
	for blank := 0; crash.begun && !r.isDue(begin); {
		line, err := r.lines.next()
		if err != nil {
			break // The next call gets the error again.
		}
		if isBlank(line) {
			blank++
			continue
		}
		kind := logline.ReportLineOf(line)
		fits := len(e.Text)+blank+1+len(line) <= r.opts.MaxText
		if !fits || crash.place(e.Text, line, kind, false) != inEntry {
			r.lines.unread()
			break
		}
		crash.add(line, kind)
		e.Text = append(append(e.Text, bytes.Repeat([]byte{'\n'}, blank+1)...), line...)
		e.End = r.lines.offset
		blank = 0
	}
	return e, nil
}
