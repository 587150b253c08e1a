package logline

import (
	"bytes"
	"regexp"
)

// ReportLine is what a line would be within a runtime's report of a crash. Readers of files join lines by it.
type ReportLine uint8

// The kinds of lines. Those from Announcement on make an entry without a level an error.
const (
	OrdinaryLine ReportLine = iota
	// Detail only continues a report, as "Caused by: " does.
	Detail
	// Preamble begins a report, a few lines before the crash is named. Node.js, for one, first quotes the source.
	Preamble
	// FatalMessage begins a report, and has a word such as "fatal" that is its level.
	FatalMessage
	// Announcement begins a report. No logger writes such a line.
	Announcement
	// LastWords end a report, or are the whole report, as a shell's "Segmentation fault" is.
	LastWords
	// Traceback begins a trace, which either the runtime or a logger has written.
	Traceback
	// ErrorClass and ExceptionClass name an exception, at the beginning or the end of a trace. They differ in the last
	// word of the class: Java's programs catch and log an IOException, but die of an OutOfMemoryError.
	ErrorClass
	ExceptionClass
)

// maxSourcePlace bounds a line that is only a file and a line number.
const maxSourcePlace = 256

var (
	// nodeSource and pythonSource match the places that precede the quoted source of a script.
	nodeSource = regexp.MustCompile(
		`^(?:\S+\.[cm]?[jt]sx?|\S*/bin/[\w-]+|node:[\w/]+|\[eval\]|\[stdin\]|\S*<anonymous\w*>|undefined):\d+$`)
	pythonSource = regexp.MustCompile(`^  File "[^"]+", line \d+$`)
)

// ReportLineOf returns the kind of a line that has no header.
func ReportLineOf(line []byte) ReportLine {
	line = examined(line)
	if kind := announcementIn(line); kind != OrdinaryLine {
		return kind
	}

	switch {
	case isSourcePlace(line):
		return Preamble
	case isUnindentedFrame(line):
		return Detail
	}
	return OrdinaryLine
}

func isSourcePlace(line []byte) bool {
	if len(line) > maxSourcePlace || !isDigit(at(line, len(line)-1)) {
		return false
	}
	if line[0] == ' ' {
		return pythonSource.Match(line)
	}
	return bytes.IndexByte(line, ' ') < 0 && nodeSource.Match(line)
}

// isUnindentedFrame reports whether a line is like Go's "main.(*Shop).pay(0x0, 0x1)" or V8's "10: 0xb7a940 Abort()".
func isUnindentedFrame(line []byte) bool {
	end := wordEnd(line, 0)
	if isDigit(at(line, 0)) {
		return at(line, end-1) == ':' && bytes.HasPrefix(line[end:], []byte(" 0x"))
	}
	return isLetter(at(line, 0)) && line[len(line)-1] == ')' && bytes.IndexByte(line[:end], '(') >= 0
}
