package logline

import (
	"bytes"
	"regexp"
)

// A runtime that reports a crash writes no level. Its report is known by the way in which one of its lines begins: with
// a phrase of the runtime, or with the class of an exception. A line that has these words further on only mentions
// them.
//
// Frames and causes do not count. So a trace that arrives line by line is one error, or two if the runtime both
// announces the trace and ends it with the exception, however deep the stack is.

const (
	// maxCrashLine bounds the part of a line that is examined.
	maxCrashLine = 1024
	// maxSource bounds the padded name of a container before its lines.
	maxSource = 96
)

var lineBreak = []byte("\n")

// nodeTrailer ends the report of Node.js, whatever was thrown. A line by itself could also be a program's greeting.
var nodeTrailer = []byte("Node.js v")

// IsCrash reports whether a message is a runtime's report of a crash, or the line that announces one.
func IsCrash(message []byte) bool { return isCrash(message, ofWords) }

// hasCrash is IsCrash for a line whose header ends at start. The first words of a report may look like fields of a
// header, as a class and a code in brackets do. So the report may also begin directly after the time.
func hasCrash(line []byte, timeEnd, start int, words func([]byte) Level) bool {
	after := func(header int) []byte {
		if header > 0 && (at(line, header) == ' ' || at(line, header) == '\t') {
			header++
		}
		return line[header:]
	}
	return isCrash(after(start), words) || timeEnd < start && beginsCrash(after(timeEnd)) ||
		at(line, timeEnd+1) == '-' && classAndFrame.Match(line[timeEnd:min(len(line), timeEnd+maxCrashLine)])
}

// classAndFrame matches the report of an uncaught exception after a time: " - ArgumentError - no stock:", and then a
// frame of Ruby. The classes of Ruby have any name, so the frame is the evidence.
var classAndFrame = regexp.MustCompile("^ - [A-Z][\\w:]* - (?s:.*):\\r?\\n\\t\\S+:\\d+:in [`']")

// isCrash is IsCrash with the function that finds the level of a first line by its words.
func isCrash(message []byte, words func([]byte) Level) bool {
	first, rest, more := bytes.Cut(message, lineBreak)
	if beginsCrash(skipSource(first)) {
		return true
	}

	for more {
		var line []byte
		line, rest, more = bytes.Cut(rest, lineBreak)
		if beginsCrash(line) || bytes.HasPrefix(line, nodeTrailer) {
			// Node.js quotes the source before the exception. But a logger's message with a trace keeps its level.
			return words(first) == NoLevel
		}
	}
	return false
}

// skipSource removes the prefixes that are no header by themselves: "web-1  | " of Docker Compose and process managers,
// "[pod/web/app] " of kubectl, and the uptime of the kernel.
func skipSource(line []byte) []byte {
	line = skipContainerName(line)
	for at(line, 0) == '[' {
		end := closingBracket(line, 0)
		if end < 0 || at(line, end+1) != ' ' {
			break
		}
		line = line[end+2:]
	}
	return line
}

func skipContainerName(line []byte) []byte {
	if bytes.IndexByte(line[:min(len(line), maxSource)], '|') >= 0 {
		name := skipColors(line, 0)
		if bar := skipBlanks(line, wordEnd(line, name)); at(line, name) > ' ' && at(line, bar) == '|' {
			return bytes.TrimPrefix(line[skipColors(line, bar+1):], []byte{' '})
		}
	}
	return line
}

// beginsCrash reports whether one line announces a crash. An indented line is a part of something else.
func beginsCrash(line []byte) bool { return announcementIn(examined(line)) >= Announcement }

// examined returns the part of a line that tells its place in a report.
func examined(line []byte) []byte {
	line = line[:min(len(line), maxCrashLine)]
	if at(line, 0) == escape {
		return line[skipColors(line, 0):]
	}
	return line
}

// announcementIn returns the kind of a line that has a phrase or an exception.
func announcementIn(line []byte) ReportLine {
	kind := crashPhrases.match(line)
	if kind >= Announcement {
		return kind
	}
	if first := at(line, 0); !isLetter(first) && first != '/' && first != '.' && first != '-' {
		return kind // The other forms begin with the name of a class, a program or a file.
	}

	end := wordEnd(line, 0)
	word, rest := line[:end], line[min(end+1, len(line)):]
	if at(word, end-1) == ':' {
		if named := namedCrashPhrases.match(rest); named != OrdinaryLine {
			return named
		}
		if isFailedAssertion(rest) {
			return Announcement
		}
	}
	switch {
	case isException(word, rest):
		if bytes.HasSuffix(bytes.TrimSuffix(word, []byte{':'}), []byte("Error")) {
			return ErrorClass
		}
		return ExceptionClass
	case isRubyException(word, rest):
		return Announcement
	}
	return kind
}

// isException reports whether a line with a first word is the head of a trace: the class of an exception, alone or
// before a colon. Node.js and .NET may write a code in brackets between the two.
func isException(word, rest []byte) bool {
	class, colon := bytes.CutSuffix(word, []byte{':'})
	if !bytes.HasSuffix(class, []byte("Exception")) && !bytes.HasSuffix(class, []byte("Error")) {
		return false
	}

	name := 0
	for i, c := range class {
		if c == '.' || c == '$' || c == '\\' {
			name = i + 1
		} else if !isWord(c) {
			return false
		}
	}
	next := rest[:wordEnd(rest, 0)]
	switch {
	case !isUpper(class[name]):
		return false
	case !colon:
		hasCode := nesting(at(next, 0)) > 0 && at(next, len(next)-1) == ':'
		return hasCode || len(rest) == 0
	}
	return name > 0 || !isNothing(next)
}

// isNothing reports whether a value says that there was no error, as in the status report "LastError: none".
func isNothing(value []byte) bool {
	switch string(value) {
	case "none", "None", "null", "nil", "<nil>", "false", "False", "0", `""`:
		return true
	}
	return false
}

// isRubyException reports whether a line is like "app.rb:3:in 'load': no stock (RuntimeError)". A frame has no message.
func isRubyException(word, rest []byte) bool {
	return bytes.HasSuffix(word, []byte(":in")) && isDigit(at(word, len(word)-len("3:in"))) &&
		bytes.Contains(rest, []byte("': ")) && !bytes.Contains(rest, []byte("': warning: "))
}

// isFailedAssertion reports whether the text after a program's name is like "main.c:3: main: Assertion `n' failed.".
func isFailedAssertion(text []byte) bool {
	return bytes.HasSuffix(text, []byte("' failed.")) && bytes.Contains(text, []byte(": Assertion `"))
}
