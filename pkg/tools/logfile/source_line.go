package logfile

import (
	"bytes"
	"time"

	"logstore/pkg/format/logline"
)

// The gaps between the lines of a source. bench/joining.md has the measurements from which they are taken.
const (
	// maxGap is the longest pause within an entry. A runtime reads source files and symbols while it prints a trace.
	maxGap = 400 * time.Millisecond
	// atOnce is the longest pause of a program that just goes on. A program that has crashed takes longer to restart.
	atOnce = 15 * time.Millisecond
	// messageGap is the longest pause within the message of a logger or an exception.
	messageGap = 2 * time.Millisecond
	// writeGap is the usual bound of the pauses between the lines of one write. A logger needs one write for a message
	// with its trace, while a runtime prints a trace line by line.
	writeGap = 200 * time.Microsecond
)

// The names of a container's streams.
const (
	stdout = "stdout"
	stderr = "stderr"
)

// sourceLine is a line of a source: of a container's stream, of the journal, or behind a prefix.
type sourceLine struct {
	// Entry is what the line becomes if nothing continues it.
	Entry
	// prefix is the length of what precedes the program's text.
	prefix int
	// seen is the time at which the runtime or the journal got the line, or 0.
	seen int64
	// place is the offset at which the line's last part begins. In the journal it is that of the first part, and
	// partsEnd is the end of the last one.
	place    int64
	partsEnd int64

	// text is the program's text without colors. It begins with blanks bytes of white space.
	text    []byte
	blanks  int
	kind    logline.ReportLine
	isFrame bool
	isCause bool

	// beginsEntry and endsEntry are set if the source knows this, whatever the text is.
	beginsEntry bool
	endsEntry   bool
	// continuesEntry is set if Options.FirstLine says so.
	continuesEntry bool
	// ofJournal is set for an entry of the journal, and afterOtherSender if another process has sent the one before.
	ofJournal        bool
	afterOtherSender bool
	// waitsIn is the line's source while the line is in the joiner.
	waitsIn *source
}

// newLine returns a line that is not added yet.
func (j *joiner) newLine(e *Entry, prefix int, seen int64) *sourceLine {
	var l *sourceLine
	if n := len(j.spare); n > 0 {
		l, j.spare = j.spare[n-1], j.spare[:n-1]
	} else {
		l = new(sourceLine)
	}
	l.Entry, l.prefix, l.seen, l.place = *e, prefix, seen, e.begin
	l.streamEnd = e.End
	l.parse()
	return l
}

// parse derives text and what follows from it.
func (l *sourceLine) parse() {
	l.text, l.blanks = withoutColors(l.Text[l.prefix:], new([]byte)), 0
	for len(l.text) > 0 && l.text[len(l.text)-1] <= ' ' {
		l.text = l.text[:len(l.text)-1]
	}
	for l.blanks < len(l.text) && (l.text[l.blanks] == ' ' || l.text[l.blanks] == '\t') {
		l.blanks++
	}
	l.kind = logline.ReportLineOf(l.text)
	l.isFrame = logline.IsFrame(l.text)
	l.isCause = logline.IsCause(l.text)
}

// gapAfter returns the time between an earlier line and this one, or 0 if the source has no clock.
func (l *sourceLine) gapAfter(earlier *sourceLine) time.Duration {
	if l.seen == 0 || earlier.seen == 0 {
		return 0
	}
	return time.Duration(l.seen - earlier.seen).Abs()
}

// indent returns the width of the white space before the text. A tab has eight columns.
func (l *sourceLine) indent() int {
	return l.blanks + 7*bytes.Count(l.text[:l.blanks], []byte{'\t'})
}

func (l *sourceLine) trimmed() []byte { return l.text[l.blanks:] }

func (l *sourceLine) level() logline.Level { return logline.ApparentLevel(l.text) }

func (l *sourceLine) isWarningOrError() bool {
	level := l.level()
	return level == logline.Warn || level.IsError()
}

// isOfLogger reports whether the line has a time or a level as loggers write them, and so is an event of its own.
func (l *sourceLine) isOfLogger() bool {
	text := l.trimmed()
	return len(text) > 0 && (hasHeader(text) || hasLevel(text, true) || bytes.Contains(text, []byte(" level=")))
}

func (l *sourceLine) isObject() bool {
	return hasPrefix(l.text, `{"`) && l.text[len(l.text)-1] == '}'
}

// isIn reports whether the line is known to be of a container's stream.
func (l *sourceLine) isIn(stream string) bool { return l.source == stream }

func isClass(kind logline.ReportLine) bool {
	return kind == logline.ErrorClass || kind == logline.ExceptionClass
}

// quotesException reports whether a message has the first line of a trace in it, as "cannot pay: TypeError: x" has.
func quotesException(text []byte) bool {
	return bytes.Contains(text, []byte("Error: ")) || bytes.Contains(text, []byte("Error [")) ||
		bytes.Contains(text, []byte("Exception: "))
}

// leadingName returns the name that is the whole text or precedes its first colon, such as "shop.NoStock", or nil.
func leadingName(text []byte) []byte {
	if len(text) == 0 || isDigit(text[0]) || text[0] == ':' {
		return nil
	}
	for i, c := range text {
		switch c {
		case ':':
			return text[:i]
		case ' ', '\t', '=', '/', '[', '{':
			return nil
		}
	}
	return text
}

// hasQualifiedClass reports whether a text begins like "a.Shop$Gone: 7", as the traces of Java and .NET do.
func hasQualifiedClass(text []byte) bool {
	name := leadingName(text)
	last := bytes.LastIndexByte(name, '.') + 1
	return 0 < last && last < len(name) && 'A' <= name[last] && name[last] <= 'Z'
}

// isHeaderOfTwoLines reports whether a line has only a time, a class and a method, and the next one has the level.
// java.util.logging writes its header so.
func isHeaderOfTwoLines(first, second []byte) bool {
	isUpper := len(second) > 1 && (second[1] >= 0x80 || 'A' <= second[1] && second[1] <= 'Z')
	if !isUpper || leadingName(second) == nil {
		return false
	}
	if level, _, _ := logline.ParseLevel(first); level != logline.NoLevel || !takesLevel(first) {
		return false
	}
	h := logline.Parse(bytes.Join([][]byte{first, second}, []byte{'\n'}))
	return h.Level != logline.NoLevel && hasQualifiedClass(h.Logger)
}
