package logfile

import (
	"bytes"
	"regexp"
	"strings"
	"unicode/utf8"

	"logstore/pkg/format/logline"
)

// uptimeHeader matches the seconds since the start of a machine or a program, as the kernel writes them.
var uptimeHeader = regexp.MustCompile(`^\[ *\d+\.\d+\]`)

// otherHeader matches the headers that have neither a timestamp nor a level.
var otherHeader = regexp.MustCompile(`^(` + strings.Join([]string{
	uptimeHeader.String(),
	`[\w.-]+[-_]\d+ +\| `, // a container of Docker Compose
	`#[A-Za-z]+[:\t]`,     // a directive of the W3C's format or of Zeek's
}, "|") + `)`)

// continues reports whether a line without a timestamp belongs to the pending entry. In a text whose entries begin with
// a header, every line without a header does. In other texts, the lines between two timestamps are events of their own,
// and only an indented line continues one.
func (r *Reader) continues(line []byte) bool {
	switch {
	case r.last == 0 && !r.headed:
		return false
	case len(line) == 0 || isIndented(line):
		return true
	case line[0] == ' ': // In a text without times, it may be a padded level.
		return r.first != 0 || !hasLevel(bytes.TrimLeft(line, " "), false)
	case !r.headed || r.last == 0 && r.first != 0: // What precedes the first header is no entry with a header.
		return false
	case r.format == formatObjects && line[0] == '{', r.table != nil && r.table.isRow(line), otherHeader.Match(line):
		return false
	case r.first == 0 && hasLevel(line, true), r.hasUnreadableDate(line):
		return false // The line has the header of this text.
	case announcesMore(r.pending.Text):
		return true
	case isRequest(line) || isRequest(r.pending.Text):
		return false
	case hasLevel(line, false):
		return beginsWithLevel(line) && takesLevel(r.pending.Text)
	}
	var s logline.Stamp
	return s.Scan(logline.Parse(line).Time, OrderUnknown) == 0 || s.Epoch
}

// quotedError matches the word for an error as a value, a tag, a cell or a call, where it states nothing.
var quotedError = regexp.MustCompile("(?i)(?:['\"`<>/]|\\| +)(?:error|fatal|critical)(?:['\"`<>(]| +\\|)")

// goFunction matches the first line of a frame as zap writes it, such as "github.com/a/b.(*Error).Wrap".
var goFunction = regexp.MustCompile(`^[a-z][\w./-]*\.(?:\(\*?\w+\)\.)?\w+(?:\.\w+)*$`)

// wouldHideError reports whether a line is an error by itself, but the pending entry would be no error with it. The
// tools that a script calls print such lines between the script's own, and so do the handlers of exceptions.
func (r *Reader) wouldHideError(line []byte, kind logline.ReportLine) bool {
	if len(line) == 0 || beginsWithBlank(line) || r.report.takesErrors || r.isInObject() {
		return false
	}
	// A logger of Java or .NET writes an exception below its message, at any level.
	firstWord, _, _ := bytes.Cut(line, []byte{' '})
	beginsTrace := isClass(kind) && hasQualifiedClass(firstWord)
	if beginsTrace || r.report.awaitsFrames {
		return false
	}
	levelOf := logline.ApparentLevel
	isOfTrace := logline.IsFrame(line) || r.report.begun && logline.IsCause(line)
	if !levelOf(line).IsError() || isOfTrace || goFunction.Match(line) {
		return false
	}
	if logline.FormatOf(line) == logline.Text && !levelOf(quotedError.ReplaceAll(line, []byte{' '})).IsError() {
		return false
	}
	level := levelOf(bytes.Join([][]byte{r.pending.Text, line}, []byte{'\n'}))
	r.report.takesErrors = level.IsError()
	switch {
	case r.report.takesErrors, r.blank > 0 && isMessageOf(r.pending.Text, line):
		return false
	case level != logline.Warn:
		return true
	case announcesMore(r.pending.Text), remark.Match(line), logline.IsCause(line), isInQuotedException(r.pending.Text),
		r.report.begun && exceptionData.Match(line):
		return false
	}
	r.report.refused = r.report.proofFor(r.pending.Text, line, kind)
	return true
}

// exceptionData matches the values that an exception prints below its frames, such as "Error Number:1205,State:51".
var exceptionData = regexp.MustCompile(`^[\w ]+:[\w-]+(,[\w ]+:[\w-]+)+$`)

// opensException matches the start of an entry whose first line ends within a bracket that begins with an exception.
// Other brackets need not close: those of colours, or of a character that the exception quotes.
var opensException = regexp.MustCompile(`^.* (\[)[\w.$]+(?:Error|Exception): [^[\]\n]*(?:\n|$)`)

// isInQuotedException reports whether an entry quotes an exception in a bracket that is still open.
func isInQuotedException(entry []byte) bool {
	m := opensException.FindSubmatchIndex(entry)
	return len(m) > 2 && bytes.Count(entry[m[2]:], []byte{'['}) > bytes.Count(entry[m[2]:], []byte{']'})
}

// hasUnreadableDate reports whether a line has its time of day where the headers of the text have theirs, but no date
// that can be read: one in an unknown language, or with day and month in another order.
func (r *Reader) hasUnreadableDate(line []byte) bool {
	if r.clockPlace.numbers == 0 || !r.clockPlace.near(clockPlaceOf(line)) {
		return false
	}
	_, end := firstDate(line, r.order, new(logline.Stamp))
	return end == 0
}

// clockPlace counts what precedes the time of day of a line. It is zero if the line has none.
type clockPlace struct {
	bytes   int
	numbers int
	words   int
}

func clockPlaceOf(line []byte) clockPlace {
	from, _ := findClock(line)
	numbers := bytes.FieldsFunc(line[:from], func(c rune) bool { return c < '0' || c > '9' })
	return clockPlace{bytes: from, numbers: len(numbers), words: len(bytes.Fields(line[:from]))}
}

// near reports whether two places differ by no more than the names of two months do.
func (p clockPlace) near(other clockPlace) bool {
	return p.numbers == other.numbers && p.words == other.words && max(p.bytes-other.bytes, other.bytes-p.bytes) <= 8
}

// isRequest reports whether a text is a line of an access log, which is a whole entry. Servers write such lines between
// the output of their applications. A request with a level is the message of a logger, and may go on.
func isRequest(text []byte) bool {
	if bytes.IndexByte(text, '\n') >= 0 {
		return false
	}
	_, ok := logline.ParseAccess(text)
	return ok && logline.Parse(text).Level == logline.NoLevel
}

// announcesMore reports whether a line ends as no complete message does.
func announcesMore(line []byte) bool {
	line = bytes.TrimRight(line, " \t")
	return len(line) > 0 && bytes.IndexByte([]byte(`:{[(,=\`), line[len(line)-1]) >= 0
}

// hasLevel reports whether a line begins with a header that has a level. Messages have lines such as "Error: no stock"
// and "debug: true", so the level must be in capitals or brackets, or with lowerCase all in lower case.
func hasLevel(line []byte, lowerCase bool) bool {
	if hasPrefix(line, "level=") {
		return true
	}
	if level, priority, _ := logline.ParseLevel(line); level == logline.NoLevel {
		return priority != logline.NoLevel
	}
	if line[0] >= utf8.RuneSelf {
		return false // A script without capitals does not tell a header from a message.
	}
	word := leadingLetters(line)
	return bytes.Equal(word, bytes.ToUpper(word)) || lowerCase && bytes.Equal(word, bytes.ToLower(word))
}

// beginsWithLevel reports whether no other field precedes the level of a line. A message may quote "ERROR: not found",
// but "[worker 17] ERROR: not found" is the header of another logger.
func beginsWithLevel(line []byte) bool {
	word := leadingLetters(bytes.TrimLeftFunc(line, isNoLetter))
	return isLetter(line[0]) || logline.LevelOfName(word) != logline.NoLevel
}

// leadingLetters returns the letters with which a text begins.
func leadingLetters(text []byte) []byte {
	if end := bytes.IndexFunc(text, isNoLetter); end >= 0 {
		return text[:end]
	}
	return text
}

// takesLevel reports whether a line with a level but no time is a part of an entry. It is not if the entry's header
// begins with a level, too, or if the entry is one line with a message. java.util.logging writes the level in the line
// after the time, the class and the method.
func takesLevel(entry []byte) bool {
	first, _, several := bytes.Cut(entry, []byte{'\n'})
	first = plain(first, new([]byte))
	h := logline.Parse(first)
	before, after, _ := bytes.Cut(first, h.Time)
	if h.Time == nil || hasLevel(before, true) {
		return false
	}
	return several || h.Level == logline.NoLevel && len(bytes.Fields(after)) <= 2
}
