package logfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"time"

	"logstore/pkg/format/logline"
)

// lineRole says what a line is to the entries of a text.
type lineRole uint8

const (
	// timedLine begins an entry.
	timedLine lineRole = iota
	// untimedLine continues the entry before it unless it has another header.
	untimedLine
	// continuingLine continues the entry before it.
	continuingLine
	// wholeLine is an entry that nothing continues.
	wholeLine
	// lastPart is a line of a container, or its last part, and partialLine is another part.
	lastPart
	partialLine
	// journalLine is an entry of the journal.
	journalLine
)

// nextText returns a line, together with the lines that continue it.
func (r *Reader) nextText() (Entry, error) {
	for {
		if e, ok := r.nextOverdue(); ok {
			return e, nil
		}
		if len(r.complete) > 0 || r.joiner.isReady() || r.hasPending() && r.isDue(r.oldestOffset()) {
			e, _ := r.flush()
			return e, nil
		}
		err := r.readLine()
		if err == nil {
			continue
		}

		quiet, end := errors.Is(err, errQuiet), errors.Is(err, io.EOF)
		r.completeAll()
		if quiet || len(r.complete) > 0 {
			continue // The next read gets an error again.
		}
		if e, ok := r.parts.pop(r.lines.offset); ok && end {
			return e, nil
		}
		return Entry{}, err
	}
}

// readLine reads a line, and passes it to the joiner if it has a source, or else to the pending entry.
func (r *Reader) readLine() error {
	begin := r.lines.offset
	if r.format == formatJournal {
		if r.journalErr != nil {
			return r.journalErr
		}
		e, err := r.nextOfJournal()
		if err == nil {
			e.begin = begin
			r.joiner.addOfJournal(&e)
		} else if !errors.Is(err, errQuiet) {
			r.journalErr = err
		}
		return err
	}

	line, number, err := r.nextRecord()
	if err != nil {
		return err
	}
	if r.format != formatCRI && !r.opts.Raw { // Its parts may end within a character.
		line = r.decodeLine(line)
	}
	if isBlank(line) {
		if r.opts.FirstLine != nil && !r.joiner.firstLines.continues("", line, 0) {
			r.endPending(nil)
		}
		r.blank++
		return nil
	}

	e, role := r.parseLine(line)
	e.Line, e.begin, e.End = number, begin, r.lines.offset
	prefix := r.prefixes.find(line)
	switch {
	case role == lastPart || role == partialLine:
		r.endPending(&e)
		r.addPart(e, role)
	case role == journalLine:
		r.endPending(&e)
		r.joiner.addOfJournal(&e)
	case prefix.length > 0:
		r.endPending(&e)
		r.addPrefixed(&e, prefix)
	default:
		r.takeBack(line)
		if r.opts.FirstLine != nil {
			r.joinByFirstLine(&e, role)
		} else {
			r.join(&e, role)
		}
	}
	return nil
}

func isBlank(line []byte) bool { return len(bytes.TrimSpace(line)) == 0 }

// join adds a line of a plain text to the pending entry, or makes it the pending entry.
func (r *Reader) join(line *Entry, role lineRole) {
	var begun report
	if role == untimedLine || role == continuingLine {
		text := plain(line.Text, &r.plain)
		kind := logline.ReportLineOf(text)
		if r.appendToPending(line, role == continuingLine || r.belongsToPending(text, kind)) {
			r.joinIfProved(text, kind)
			r.report.add(text, kind)
			return
		}
		begun = newReport(text, kind)
		line.Text = bytes.Clone(line.Text)
		mayBelong := r.report.refused != noProof || mayHaveLogged(&r.pending, text, kind)
		if mayBelong && !r.opts.SingleLines && r.message.Text == nil {
			r.message, r.blankBeforeTrace, r.awaited = r.pending, r.blank, r.report.refused
			r.pending, r.sealed, r.report, r.blank = *line, false, begun, 0
			return
		}
	}

	r.endPending(line)
	r.pending, r.sealed, r.report = *line, role == wholeLine, begun
}

// endPending completes the pending entry, if there is one. next is the line after it, or nil.
func (r *Reader) endPending(next *Entry) {
	if r.message.Text != nil && next != nil && r.awaited == noProof {
		r.joinLoggedTrace(next)
	}
	if r.message.Text != nil {
		r.complete, r.message = append(r.complete, r.message), Entry{}
	}
	if r.pending.Text != nil {
		r.complete, r.pending = append(r.complete, r.pending), Entry{}
	}
	r.blank, r.report, r.awaited = 0, report{}, noProof
}

// completeAll completes all entries that wait for more lines.
func (r *Reader) completeAll() {
	r.endPending(nil)
	for !r.joiner.isEmpty() {
		r.complete = append(r.complete, r.popJoined())
	}
}

func (r *Reader) popJoined() Entry {
	e := r.joiner.pop()
	if r.prefixes != noPrefix && e.borrowed && e.Time != 0 {
		r.guesses.Untimed++
	}
	return e
}

// flush returns the oldest entry as it is, even if it waits for more lines.
func (r *Reader) flush() (Entry, bool) {
	if len(r.complete) == 0 && !r.joiner.isEmpty() {
		return r.popJoined(), true
	}
	if len(r.complete) == 0 {
		r.endPending(nil)
	}
	if len(r.complete) == 0 {
		return Entry{}, false
	}

	e := r.complete[0]
	if len(r.complete) == 1 {
		r.complete = r.complete[:0] // The usual case needs no allocation.
	} else {
		r.complete = r.complete[1:]
	}
	return e, true
}

func (r *Reader) hasPending() bool {
	return r.pending.Text != nil || len(r.complete) > 0 || !r.joiner.isEmpty()
}

// oldestOffset returns the offset from which the entries that have not been returned can be read again. There must be
// such an entry.
func (r *Reader) oldestOffset() int64 {
	switch {
	case len(r.complete) > 0:
		return r.complete[0].begin
	case !r.joiner.isEmpty():
		return r.joiner.resumeOffset()
	case r.message.Text != nil:
		return r.message.begin
	}
	return r.pending.begin
}

// expectsMore reports whether more lines of the oldest waiting entry are likely. In a plain text without headers, only
// a crash has several lines.
func (r *Reader) expectsMore() bool {
	switch {
	case len(r.complete) > 0:
		return false
	case !r.joiner.isEmpty():
		return !r.joiner.isReady()
	}
	hasHeaders := r.format != formatText || r.last != 0 || r.headed
	return !r.sealed && (hasHeaders || r.report.begun || r.opts.FirstLine != nil)
}

// parseLine returns a line as an entry, and its role. The text of a line that may continue another is not copied.
func (r *Reader) parseLine(line []byte) (Entry, lineRole) {
	var s logline.Stamp
	role := untimedLine
	switch {
	case r.opts.Raw:
		return Entry{Text: line}, untimedLine
	case r.format == formatSlowLog:
		role = r.slowLogLine(line)
	case r.format == formatCMTrace:
		role = r.cmTraceLine(line)
	case r.format == formatW3C:
		role = r.w3cLine(line)
	case r.isInObject() && beginsInsideJSON(line):
		role = continuingLine
	case r.report.preamble > 0 && hasPrefix(line, "{ "): // Node.js prints the object that was thrown.
	case line[0] == '{' && (r.format == formatObjects || r.isOwnObject(line)):
		if e, role, ok := r.object(line); ok {
			return e, role
		}
		if r.objectStamp(line, &s) { // The object goes on in the next line, or is cut short.
			r.last, role = r.clock.timestamp(&s), timedLine
		}
	case r.format == formatCRI:
		if c, ok := cutCRI(line); ok && s.Scan(c.time, r.order) > 0 {
			r.last = r.clock.timestamp(&s)
			e := Entry{Time: r.last, Text: append([]byte{}, c.text...), Metadata: streamMetadata(c.stream)}
			if c.partial {
				return e, partialLine
			}
			return e, lastPart
		}
	}
	if role == untimedLine && !r.endsRecord(line) && r.findStamp(line, &s) {
		r.last, role = r.clock.timestamp(&s), timedLine
	}
	if role == timedLine {
		line = bytes.Clone(line)
	}
	return Entry{Time: r.neighborTime(), Text: line, borrowed: role != timedLine, wall: r.clock.wall}, role
}

// endsRecord reports whether a line is a marker such as "End-Date: TIME", whose time begins no entry.
func (r *Reader) endsRecord(line []byte) bool {
	return r.headed && r.layout.place == atMarker && hasPrefix(line, "End") && r.pending.Text != nil
}

// isOwnObject reports whether a JSON object between lines of text is an entry, and not a part of the entry before it.
func (r *Reader) isOwnObject(line []byte) bool {
	var s logline.Stamp
	return hasPrefix(line, `{"`) && !announcesMore(r.pending.Text) && (!r.headed || r.objectStamp(line, &s))
}

// neighborTime returns the time of the last line that had one, or else of the first.
func (r *Reader) neighborTime() int64 {
	if r.last == 0 {
		return r.first
	}
	return r.last
}

// findStamp reads the time of a line of text: at the position of the layout, or else in its header, since programs with
// different formats may write to one file.
func (r *Reader) findStamp(line []byte, s *logline.Stamp) bool {
	if line = plain(line, &r.plain); len(line) == 0 {
		return false
	}
	if r.indented {
		line = bytes.TrimLeft(line, " \t")
	} else if isIndented(line) && r.table == nil {
		return false
	}
	if r.layout.find(line, r.order, s) {
		r.applyNamedZone(line, s)
		return true
	}
	if r.layout.kind == timeOfDay || r.layout.place == atCell || len(line) == 0 || line[0] == ' ' {
		return false
	}
	h := logline.Parse(line)
	if s.Scan(h.Time, r.order) > 0 && !s.Epoch {
		if s.Month == 0 {
			return h.Level != logline.NoLevel && r.clock.dateLikeLast(s)
		}
		return !s.Numbers.Open() || r.order != OrderUnknown || !r.sampled
	}
	if r.mostlyDated && r.layout.place != atStart && r.layout.kind == writtenDate {
		return (&layout{place: anywhere}).find(line, r.order, s)
	}
	return false
}

// applyNamedZone completes a timestamp from the name of its zone, as PHP writes it: [14-Mar-2025 08:15:01 Europe/Rome].
func (r *Reader) applyNamedZone(line []byte, s *logline.Stamp) {
	if s.Zoned || s.Year == 0 || !hasPrefix(line, "[") {
		return
	}
	bracket, _, _ := bytes.Cut(line[:min(len(line), searched)], []byte{']'})
	name := bracket[bytes.LastIndexByte(bracket, ' ')+1:]
	if bytes.IndexByte(name, '/') < 0 || !isLetter(name[0]) {
		return
	}
	if string(name) != r.zoneName {
		r.zoneName = string(name)
		r.namedZone, _ = time.LoadLocation(r.zoneName) // Another text is no zone.
	}
	if r.namedZone != nil {
		_, s.Offset = time.Date(s.Year, time.Month(s.Month), s.Day, s.Hour, s.Minute, 0, 0, r.namedZone).Zone()
		s.Zoned = true
	}
}

// belongsToPending reports whether a line without a time is a part of the pending entry.
func (r *Reader) belongsToPending(line []byte, kind logline.ReportLine) bool {
	if r.pending.Text == nil || r.sealed || r.opts.SingleLines && !r.isInObject() {
		return false
	}
	if len(line) > 0 && (r.table == nil || !r.table.isRow(line)) {
		if place := r.report.place(r.pending.Text, line, kind, r.headed); place != undecided {
			return place == inEntry || place == unlessError && !r.wouldHideError(line, kind)
		}
	}
	return r.continues(line) && !r.wouldHideError(line, kind)
}

// appendToPending appends a line without a time to the pending entry, if the line continues it and has room in it.
func (r *Reader) appendToPending(e *Entry, continues bool) bool {
	p := &r.pending
	joins := continues && p.Text != nil && !r.sealed
	if !joins || len(p.Text)+len(e.Text)+1+r.blank > r.opts.MaxText {
		if e.Time != 0 && (r.table == nil || r.last != 0) {
			r.guesses.Untimed++
		}
		return false
	}
	for range r.blank + 1 {
		p.Text = append(p.Text, '\n')
	}
	r.blank = 0
	r.guesses.Joined++
	p.Text = append(p.Text, e.Text...)
	p.End = e.End
	// Each attempt scans the whole entry, so a long one is tried only at a brace that is not indented.
	mayClose := len(p.Text) < 16<<10 && bytes.HasSuffix(bytes.TrimSpace(e.Text), []byte{'}'})
	if r.isInObject() && (mayClose || e.Text[0] == '}') {
		r.closeObject()
	}
	return true
}

// isInObject reports whether the pending entry is a JSON object that has not ended.
func (r *Reader) isInObject() bool {
	return r.format == formatObjects && !r.sealed && hasPrefix(r.pending.Text, "{")
}

// beginsInsideJSON reports whether a line begins as only the later lines of a JSON object do.
func beginsInsideJSON(line []byte) bool {
	line = bytes.TrimSpace(line)
	return len(line) > 0 && strings.IndexByte(`",}]`, line[0]) >= 0
}

// closeObject reads the pending entry as an object, if it is a JSON object of several lines.
func (r *Reader) closeObject() {
	var line bytes.Buffer
	if json.Compact(&line, r.pending.Text) != nil {
		return
	}
	if r.pending.borrowed {
		r.guesses.Untimed = max(0, r.guesses.Untimed-1) // Its first line was counted.
	}
	e, _, _ := r.object(line.Bytes())
	e.Line, e.begin, e.End = r.pending.Line, r.pending.begin, r.pending.End
	r.pending, r.sealed = e, true
}
