package logfile

import (
	"bytes"
	"regexp"

	"logstore/pkg/format/logline"
)

// A logger writes a message of several lines at once, and these lines have no form by which to know them. So the clock
// is the evidence. It cannot tell such a line from a print that directly follows the message, and the rules in this
// file choose between the mistakes by their harm. The worst is a hidden error. Then follow an error without its text,
// an invented error, and last a print without a level that joins its neighbor.

// maxLevelPadding is the number of blanks with which a logger may align its level to the right.
const maxLevelPadding = len("CRITICAL") - len("LOG")

// These expressions match what logline.Parse takes for the message of a header that has none.
var (
	// category is a logger of .NET with the number of its event. Its message always follows in the next lines.
	category = regexp.MustCompile(`\[\d+\]$`)
	// lastField is one word that ends with a bracket or a separator.
	lastField = regexp.MustCompile(`^\S*(?:[\])]|[ :|-]+)$`)
)

// shortMessage matches a line that ends with a heading, a row of dashes, a call, or words such as "process [7]". A
// logger's name differs from a heading in the blank that the logger writes after the colon.
var shortMessage = regexp.MustCompile(`(?: \pL+:|--\s*|\pL\(\S*\)| \pL+ \[\d+\])$`)

// toolPrefix matches how a tool begins a complaint: with its name or its level, and a colon.
var toolPrefix = regexp.MustCompile(`^(?:[a-z./]\S*|(?:[a-z]\S*|Fatal) error|Fatal|FATAL|ERROR): `)

// hasNoMessage reports whether the line is only a header with a level, as "fail: Shop.Orders[0]" is.
func (l *sourceLine) hasNoMessage() bool {
	h := logline.Parse(l.text)
	isOnlyLevel := len(h.Message) == len(l.text) && bytes.IndexByte(l.text, ' ') < 0
	endsWithLevel := isOnlyLevel || logline.LevelOfName(h.Message) == h.Level
	return h.Level != logline.NoLevel && (endsWithLevel || lastField.Match(h.Message) || category.Match(h.Message))
}

// isMessageOf reports whether an unindented line after a blank one is the message that the header above them lacks.
// Without the blank line, it could as well be the failure of a tool that a script has called after an empty message.
func isMessageOf(header, line []byte) bool {
	if bytes.IndexByte(header, '\n') >= 0 {
		return false
	}
	header = withoutColors(header, new([]byte))
	head := sourceLine{text: bytes.TrimRight(header, " \t")}
	isEmpty := head.hasNoMessage() && !shortMessage.Match(header)
	if !isEmpty || isClass(logline.ReportLineOf(line)) {
		return false
	}
	return !toolPrefix.Match(line) || !logline.ApparentLevel(line).IsError()
}

// statedLevel returns the level in the first two words, as in "pg_dump: error: no server". A line that has such a word
// further on may only mention it.
func (l *sourceLine) statedLevel() logline.Level {
	first, rest, _ := bytes.Cut(l.text, []byte{' '})
	second, _, _ := bytes.Cut(rest, []byte{' '})
	return logline.ApparentLevel(l.text[:min(len(first)+1+len(second), len(l.text))])
}

// remark matches a line that one pair of brackets encloses, such as "[SQL: …]" below an exception of SQLAlchemy, or
// that tags enclose, as in a quoted error page.
var remark = regexp.MustCompile(`^(?:\((?:[^()]|\([^()]*\))*\)|\[(?:[^\[\]]|\[[^\[\]]*\])*\]|<\w.*</\w+>)$`)

// beginsEvent reports whether the line has a form that no message has in its middle.
func (l *sourceLine) beginsEvent() bool {
	beginsReport := l.kind >= logline.Preamble && !isClass(l.kind)
	hasLevelField := logline.FormatOf(l.text) == logline.Logfmt && l.level() != logline.Unknown
	hasTimeField := hasPrefix(l.text, "ts=") || hasPrefix(l.text, "time=")
	return beginsReport || hasLevelField || hasTimeField || l.isOfLogger() || isRequest(l.text)
}

// judgeWithWrite is judge, and also accepts the rest of a message that came in one write with the last line that
// has text. Blank lines do not count, since many programs begin a write with one. A source without a clock has no
// pauses.
func (e *evidence) judgeWithWrite(line *sourceLine) finding {
	isSameWrite := line.gapAfter(e.last) <= messageGap && !line.hasOwnPriority
	if isSameWrite && e.isBelowHeader(line) {
		return inside
	}
	found := e.judge(line)
	if found == inside || !isSameWrite {
		return found
	}
	return max(found, e.judgeInFailure(line))
}

// isBelowHeader reports whether a line of the entry's write is set off below a header that has no message: by its
// indentation, or by a blank line.
func (e *evidence) isBelowHeader(line *sourceLine) bool {
	if e.doubts || e.section != noReport || line.kind >= logline.Preamble {
		return false
	}
	if line.indent() <= e.head.indent() {
		isSetOff := e.afterBlank && e.last == e.head
		return isSetOff && !line.beginsEvent() && isMessageOf(e.head.Text[e.head.prefix:], line.text)
	}
	if !e.head.hasNoMessage() {
		return false
	}
	if line.indent() > maxLevelPadding && category.Match(e.head.text) {
		return true
	}
	return !line.isOfLogger() && !line.level().IsError()
}

// judgeInFailure judges a line of the entry's write that has no other evidence. It may continue a warning, an error or
// the message of Python's exception.
func (e *evidence) judgeInFailure(line *sourceLine) finding {
	inException := e.section == afterTraceback
	if e.doubts || e.section == afterReport {
		return outside
	}
	if isFailure := inException || e.head.isWarningOrError(); !isFailure || line.beginsEvent() {
		return outside
	}
	isLogged := e.head.isOfLogger()
	if isLogged && e.last == e.head && e.head.hasNoMessage() {
		return inside
	}

	// To join a line that is an error by itself may hide that error, so it needs better evidence.
	isAnnounced := announcesMore(e.last.text)
	isWithoutPause := line.seen != 0 && e.longestGap <= writeGap
	isSure := isWithoutPause || isAnnounced || inException
	isOfLoggedError := isSure && isLogged && e.head.level().IsError()
	switch stated := line.statedLevel(); {
	case isClass(line.kind): // The first exception says why an error was logged. A further one is another error.
		return findingIf(isOfLoggedError && (line == e.trace || isAnnounced), inside)
	case stated == logline.Warn:
		return outside
	case stated.IsError(), quotesException(line.text) && !inException:
		return findingIf(isOfLoggedError, inside)
	case !line.level().IsError():
		return findingIf(isLogged || e.continuesPrint(line), inside)
	case inException && !isLogged, isOfLoggedError:
		return inside
	}
	// The entry is no error, so it takes the line only if the layout shows a part of its message.
	return findingIf(isSure && isLogged && (isAnnounced || line.blanks > 0 || remark.Match(line.text)), inside)
}

// continuesPrint reports whether a line without a level continues a failure that no logger has written.
func (e *evidence) continuesPrint(line *sourceLine) bool {
	mayBeBuffered := e.section == inMessage && !e.announced && e.head.isIn(stdout)
	switch {
	case e.section == inFrames:
		return false // A runtime ends its report with the frames.
	case e.section == noReport, mayBeBuffered:
		// Many programs buffer their prints, so that one write has the error and all that they have printed after it.
		return line.indent() > e.head.indent() || announcesMore(e.head.text)
	}
	return line.seen != 0 // Without a clock, the line may be the first one after a restart.
}
