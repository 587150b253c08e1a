package logfile

import (
	"bytes"
	"regexp"
	"time"

	"logstore/pkg/format/logline"
)

// This file has the rule by which the lines of a source are joined. A wrong join hides an error and destroys a time, so
// a line continues an entry only if it follows within maxGap, and there is evidence:
//
//   - It has the form of a frame or a cause.
//   - It lies inside a report, or between brackets that the entry has opened.
//   - It came in one write with a warning, an error or a header without a message (evidence_write.go).
//
// Often only a later line shows that: the frames follow the message of an exception. Until then a line is in doubt.
// If the entry ends first, the lines in doubt are examined again, as the beginning of the next entry.
//
// What the lines cannot tell, the program does by logging on or falling silent (evidence_end.go).

// maxInDoubt bounds the lines in doubt, and so how often a line is examined.
const maxInDoubt = 200

var register = regexp.MustCompile(`^[a-z]\w{1,7} +0x[\da-f]+$`)

// finding is what a line is to an entry.
type finding uint8

const (
	outside finding = iota
	inDoubt
	// inside also holds for the lines in doubt before the line.
	inside
)

func findingIf(condition bool, f finding) finding {
	if condition {
		return f
	}
	return outside
}

// section is the part of a report that an entry has reached.
type section uint8

const (
	noReport section = iota
	// inPreamble precedes the line that names the crash.
	inPreamble
	// inMessage lies between the name of an exception or a crash and its frames.
	inMessage
	inFrames
	// inTraceback has the frames of Python, which precede the exception. inGroup has those of a group of exceptions.
	inTraceback
	inGroup
	afterTraceback
	// afterReport can have only the last words of a shell.
	afterReport
)

// evidence is what is known about the entry that the first waiting line of a source begins. The zero value has examined
// no line.
type evidence struct {
	// examined counts the lines that are inside or in doubt, and sure the first of them, which are inside.
	examined int
	sure     int
	size     int
	// complete is set if no further line can belong to the entry.
	complete bool
	// head is the line with the entry's message, and last is the last examined line that is not blank.
	head *sourceLine
	last *sourceLine
	// doubts is set while last is in doubt, and afterBlank if a blank line has followed it at once.
	doubts     bool
	afterBlank bool
	// longestGap is the longest gap between two adjacent lines since last.
	longestGap time.Duration

	section section
	// announced is set for a report that only a runtime writes.
	announced bool
	// awaitsException is set if the report has said that an exception follows.
	awaitsException bool
	// atTop is set if the last traceback begins at the top level of the program, as that of a crash does.
	atTop bool
	// loggerLines is the number of a logger's lines before the trace, if that could also be an entry of its own.
	// trace is then its first line.
	loggerLines int
	trace       *sourceLine
	// explained is the last frame or heading, if lines that are indented further explain it, as quoted source does.
	explained *sourceLine
	// brackets counts the open brackets.
	brackets int
}

// examine looks at the lines that are new since the last call.
func (e *evidence) examine(lines []*sourceLine, maxText int) {
	if e.examined == 0 {
		e.begin(lines[0])
	}
	for !e.complete && e.examined < len(lines) {
		line := lines[e.examined]
		e.size += 1 + len(line.Text) - line.prefix
		isBounded := e.size <= maxText && e.examined-e.sure < maxInDoubt && line.gapAfter(lines[0]) <= maxWait
		// Behind a prefix, a time that only some lines have is the program's own.
		hasOwnTime := line.seen != 0 && e.last.seen == 0
		isSeparate := line.beginsEntry || line.afterOtherSender || hasOwnTime && !line.continuesEntry
		if isSeparate || !isBounded || line.gapAfter(e.last) > maxGap {
			e.complete = true
			return
		}
		e.longestGap = max(e.longestGap, line.gapAfter(lines[e.examined-1]))
		if len(line.text) == 0 {
			e.examined++
			e.afterBlank = e.afterBlank || line.gapAfter(e.last) <= atOnce // A later one begins the next write.
			continue
		}

		if line.continuesEntry {
			e.record(line, inside)
			continue
		}
		found := e.judgeWithWrite(line)
		if found == outside || e.last == lines[0] && (e.last.isObject() || isRequest(e.last.text)) {
			e.complete = true
			return
		}
		e.record(line, found)
	}
}

func (e *evidence) begin(first *sourceLine) {
	e.head, e.size = first, len(first.Text)
	switch {
	case first.isFrame:
		e.enterFrame(first)
	case first.isCause:
		e.enterCause(first)
	default:
		e.enter(first)
	}
	e.record(first, inside)
	e.complete = e.complete || len(first.text) == 0
}

func (e *evidence) record(line *sourceLine, found finding) {
	e.examined++
	e.last, e.doubts, e.afterBlank, e.longestGap = line, found == inDoubt, false, 0
	e.complete = line.endsEntry || line.partial // The rest of a partial line must not follow a line feed.
	if found == inside {
		e.sure = e.examined
	}
	if !opensBracket(line.text) {
		return
	}
	quotesSource := e.section == inTraceback || e.section == inGroup
	isField := e.section == noReport && isIndented(line.text)
	if !quotesSource && (found == inside || e.brackets > 0 || isField) {
		e.brackets++
	}
}

// enter moves to the section that a line begins, if it begins one.
func (e *evidence) enter(line *sourceLine) {
	e.explained, e.awaitsException = nil, false
	switch kind := line.kind; {
	case bytes.HasSuffix(line.text, []byte("Exception Group Traceback (most recent call last):")):
		e.section = inGroup
	case bytes.HasSuffix(line.text, []byte("Traceback (most recent call last):")):
		e.section = inTraceback
	case kind == logline.Preamble && line.indent() > 0: // A syntax error of Python is a traceback without its heading.
		e.section = inTraceback
	case kind == logline.Preamble:
		e.section, e.announced = inPreamble, true
	case kind == logline.Announcement, kind == logline.FatalMessage:
		e.section, e.announced, e.awaitsException = inMessage, true, endsWithColon(line.text)
	case kind == logline.LastWords:
		e.section = afterReport
	case kind == logline.Traceback:
		e.section, e.explained = inMessage, line
	case isClass(kind):
		e.section = inMessage
	}
}

func (e *evidence) enterFrame(line *sourceLine) {
	isBelowHeading := e.section == inFrames && e.explained != nil &&
		(e.explained == e.head || endsWithColon(e.explained.text))
	e.section, e.awaitsException = inFrames, false
	switch {
	case isBelowHeading:
	case bytes.Contains(line.text, []byte(".rs:")): // A backtrace that Rust's programs log has no heading of its own.
		e.explained = e.head
	case hasPrefix(line.trimmed(), "at "), hasPrefix(line.trimmed(), "..."):
		e.explained = nil
	default:
		e.explained = line
	}
}

func (e *evidence) enterCause(line *sourceLine) {
	e.section, e.explained, e.awaitsException = inMessage, nil, endsWithColon(line.text)
	if e.awaitsException {
		e.explained = line
	}
}

// judge says what a line that is not blank is to the entry, and moves on to its section.
func (e *evidence) judge(line *sourceLine) finding {
	if e.brackets > 0 {
		if found := e.judgeInBrackets(line); found != outside {
			return found
		}
		e.brackets = 0
	}

	switch {
	case e.section == inTraceback:
		return e.judgeInTraceback(line)
	case e.section == inPreamble:
		return e.judgeInPreamble(line)
	case e.section == noReport && !line.isFrame && !line.isCause:
		return e.judgeAfterMessage(line)
	case line.kind == logline.LastWords:
		return findingIf(e.announced && e.last.kind != logline.LastWords, inside)
	case e.section == afterReport:
		return outside
	case line.isCause:
		e.enterCause(line)
		return inside
	case e.section == inGroup:
		e.noteOutermostFrame(line)
		return findingIf(line.indent() > 0 && bytes.ContainsAny(line.trimmed()[:1], "|+"), inside)
	case e.section == afterTraceback:
		return findingIf(!line.isFrame && e.mayBeMessage(line), inDoubt)
	case line.isFrame:
		e.enterFrame(line)
		return inside
	}
	return e.judgeInReport(line)
}

func (e *evidence) judgeInBrackets(line *sourceLine) finding {
	switch {
	case closesBracket(line.trimmed()):
		e.brackets--
		return inside
	case line.indent() == 0:
		return outside
	case line.isFrame:
		e.section = inFrames
		return inside
	}
	return inDoubt
}

func (e *evidence) judgeInTraceback(line *sourceLine) finding {
	e.noteOutermostFrame(line)
	if line.indent() > 1 || line.isFrame {
		return inside
	}
	e.section = afterTraceback
	return findingIf(isClass(line.kind) || leadingName(line.text) != nil && !hasLevel(line.text, true), inside)
}

// noteOutermostFrame sets atTop at the first frame of a traceback. The runtime's traceback has all frames, while a
// handler's begins in the handler's function.
func (e *evidence) noteOutermostFrame(line *sourceLine) {
	if e.last.kind == logline.Traceback {
		e.atTop = bytes.HasSuffix(line.text, []byte("<module>")) || bytes.HasSuffix(line.text, []byte("_as_main"))
	}
}

func (e *evidence) judgeInPreamble(line *sourceLine) finding {
	quotesSource := e.last.kind == logline.Preamble
	switch {
	case marksSource(line.text):
		e.section, e.awaitsException = inMessage, true
		return inside
	case e.doubts && !e.afterBlank && e.last.isOfLogger(), e.examined > 2*maxPreamble:
		return outside
	case line.kind == logline.FatalMessage, line.isFrame, e.afterBlank && isClass(line.kind):
		e.section = inFrames
		e.enter(line)
		return inside
	}
	return findingIf(quotesSource && line.kind < logline.Preamble || e.mayBeMessage(line), inDoubt)
}

// judgeAfterMessage judges a line other than a frame or a cause, while the entry has no report.
func (e *evidence) judgeAfterMessage(line *sourceLine) finding {
	text := line.trimmed()
	indented := len(text) < len(line.text)
	beginsTrace := line.kind == logline.Traceback || isClass(line.kind) || hasQualifiedClass(text) ||
		indented && isClass(logline.ReportLineOf(text))
	switch {
	case beginsTrace && line.gapAfter(e.last) <= atOnce:
		return e.judgeTrace(line)
	case line.gapAfter(e.last) > messageGap:
		return outside
	case line.kind >= logline.Preamble:
		// A warning or an error may quote the crash of another process.
		if e.doubts || !endsWithColon(e.head.text) || !e.head.isWarningOrError() {
			return outside
		}
		e.enter(line)
		return inside
	case e.examined == 1 && isHeaderOfTwoLines(e.head.text, line.text):
		e.head = line
		return inside
	case !e.doubts && logline.MayNameFunction(line.text):
		return inDoubt
	case isIndented(line.text) && opensBracket(line.text) && e.head.isOfLogger(): // A field below its message.
		return inDoubt
	}
	mayPrecedeTrace := quotesException(e.head.text) || indented && e.head.isWarningOrError()
	return findingIf(mayPrecedeTrace && e.mayBeMessage(line), inDoubt)
}

// judgeTrace judges the first line of a trace after a message. A frame must show that it is one.
func (e *evidence) judgeTrace(line *sourceLine) finding {
	followsMessage := !e.doubts || e.last.indent() > 0
	isLogged := (e.head.isOfLogger() || e.head.prefix > 0) && e.head.indent() < 2 && e.head.level() != logline.Unknown
	if !followsMessage || !isLogged {
		return outside
	}
	e.loggerLines, e.trace, e.section = e.sure, line, inMessage
	e.enter(line)
	return inDoubt
}

// judgeInReport judges a line other than a frame or a cause, in the message or among the frames of a report.
func (e *evidence) judgeInReport(line *sourceLine) finding {
	switch {
	case logline.EndsProcess(line.text):
		e.section, e.announced = afterReport, true
		return inside
	case e.awaitsException && (line.kind == logline.Traceback || line.kind == logline.Preamble || isClass(line.kind)):
		e.enter(line)
		return inside
	case e.announced && e.section == inMessage && marksSource(line.text):
		e.awaitsException = true
		return inside
	case line.kind >= logline.Preamble:
		// The message of Node's exception may quote another one.
		return findingIf(e.head.kind == logline.Preamble && e.section == inMessage && isClass(line.kind), inDoubt)
	case line.indent() > 0:
		return e.judgeIndented(line)
	case e.awaitsException && !line.isOfLogger(): // The message of a panic, or a value that was thrown.
		e.awaitsException = false
		return inside
	case logline.MayNameFunction(line.text) && !e.doubts:
		return findingIf(!hasQualifiedException(line.text), inDoubt)
	case e.announced && line.kind == logline.Detail && !closesBracket(line.text):
		e.section = inFrames
		return inside
	case e.section == inMessage:
		return findingIf(e.mayBeMessage(line), inDoubt)
	}
	// A runtime gives each further stack a heading, and may end with the registers.
	if !e.announced || line.isOfLogger() {
		return outside
	}
	if register.Match(line.text) {
		return inside
	}
	return findingIf(endsWithColon(line.text), inDoubt)
}

func (e *evidence) judgeIndented(line *sourceLine) finding {
	isExplanation := e.explained != nil && line.indent() > e.explained.indent() && isIndented(line.text)
	switch {
	case isExplanation:
		e.awaitsException = false
		return inside
	case e.section == inFrames:
		isLikeLast := line.indent() == e.last.indent() && hasPrefix(line.trimmed(), "at ")
		mayDiffer := e.explained != nil // All frames of Java and JavaScript have one form.
		return findingIf(isLikeLast || mayDiffer && logline.MayBeFrame(line.text) && !line.isOfLogger(), inside)
	case !e.mayBeMessage(line):
		return outside
	case e.announced && !e.doubts:
		return inside
	}
	return inDoubt
}

// mayBeMessage reports whether a line may continue the message of an exception. It must not look like an event of its
// own, to which later frames could belong as well.
func (e *evidence) mayBeMessage(line *sourceLine) bool {
	if line.kind >= logline.Preamble || line.isOfLogger() {
		return false
	}
	if e.announced { // A runtime writes its report in pieces.
		return line.gapAfter(e.last) <= atOnce
	}
	framesAreDue := e.trace != nil && hasQualifiedClass(e.trace.trimmed())
	mayBeLater := line.seen == 0 && line.indent() == 0 && e.section != afterTraceback
	return line.gapAfter(e.last) <= messageGap && (framesAreDue || !mayBeLater && !quotesException(line.text))
}

// hasQualifiedException tells "a.Gone:" from a function of Go, such as "a.Run".
func hasQualifiedException(text []byte) bool {
	return hasQualifiedClass(text) && bytes.IndexByte(text, ':') >= 0
}

// marksSource reports whether a line that is not blank has only the marks below a line of quoted source.
func marksSource(text []byte) bool { return len(bytes.Trim(text, " \t^")) == 0 }

func opensBracket(text []byte) bool {
	return bytes.HasSuffix(text, []byte{'{'}) || bytes.HasSuffix(text, []byte{'['})
}

func closesBracket(text []byte) bool { return hasPrefix(text, "}") || hasPrefix(text, "]") }
