package meaning

import (
	"iter"
	"regexp"
	"strings"

	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
)

// The ways in which an exception follows from the first one of its chain.
const (
	causedBy      = "Caused by"
	whileHandling = "While handling"
)

// maxExamined is the number of bytes of a line that tell its place in a stack trace.
const maxExamined = 1024

// span is a range of the bytes of a text.
type span struct {
	from int
	to   int
}

func (s span) len() int { return s.to - s.from }

func (s span) in(text string) string { return text[s.from:s.to] }

// stack has the places of the exceptions in a stack trace.
type stack struct {
	// thrown is the exception that was reported, and root the exception that began its chain. Both may be empty.
	thrown span
	root   span
	link   string
	// hasFrames is set if the text has frames, and framesFirst if they precede their exception, as in Python.
	hasFrames   bool
	framesFirst bool
}

var (
	// raisedLine matches the line that ends a traceback of Python. Its class may have any name.
	raisedLine = regexp.MustCompile(`^[\w.<>]+(?::|$)`)
	// thrownLine matches the line before frames that names a class.
	thrownLine = regexp.MustCompile(`^(?:[\w.$:\\]*(?:Error|Exception|Rejection)\b|(?:\w+\.)+[A-Z][\w$]*(?:: |$))`)
	// printedError matches an error that Node.js or a logger prints as an object: indented, or in brackets.
	printedError = regexp.MustCompile(`^[ \[]+(\w*Error(?: \[\w+\])?: )`)
	// causeLink matches what Java, pino, Node.js and .NET write before an inner exception. Java indents the causes of
	// suppressed exceptions by tabs.
	causeLink = regexp.MustCompile(`^ *(?:[Cc]aused by:|\[cause\]:|--->) +`)
	// indentedAt matches the frames that have no file, which logline.IsFrame does not take as evidence.
	indentedAt = regexp.MustCompile(`^[ \t]+at `)
	// listedCause matches the beginning of an item of the list below "Caused by:" in Rust.
	listedCause = regexp.MustCompile(`^ +(?:\d+: )?`)
	// loneFrame and loneException match the lines of a stack trace that were logged one by one, behind a logger's name.
	loneFrame     = regexp.MustCompile(`^\S*\s*(File ".*", line |at \S+ ?\(.*\)$)`)
	loneException = regexp.MustCompile(`^(\S+ ){0,2}[\w.]*(Error|Exception)(:|$)`)
)

// IsFrame reports whether a message, or its pattern, is a frame of a stack trace that was logged line by line.
func IsFrame(message string) bool { return loneFrame.MatchString(message) }

// IsException reports whether a message, or its pattern, is the exception of such a stack trace.
func IsException(message string) bool { return loneException.MatchString(message) }

// linesOf yields the place and the beginning of each line, without white space at its end. It leaves out blank lines
// and the gaps of Shorten.
func linesOf(text string) iter.Seq2[span, string] {
	return func(yield func(span, string) bool) {
		from := 0
		for whole := range strings.Lines(text) {
			line := strings.TrimRight(whole, " \t\r\n")
			if line != "" && line != gap && !yield(span{from, from + len(line)}, truncate.Prefix(line, maxExamined)) {
				return
			}
			from += len(whole)
		}
	}
}

// parseStack finds the exceptions in a text without colours. A single line is no stack trace.
func parseStack(text string) stack {
	if !strings.Contains(strings.TrimSpace(text), "\n") {
		return stack{}
	}
	if s := parseTraceback(text); s.thrown.len() > 0 {
		return s
	}
	return parseExceptionFirst(text)
}

// parseTraceback reads Python's form, in which an exception is the first line behind a frame that is indented less.
func parseTraceback(text string) stack {
	s := stack{hasFrames: true, framesFirst: true}
	var first span
	frameIndent := 0
	for at, line := range linesOf(text) {
		rest := strings.TrimLeft(line, " \t|>")
		indent := len(line) - len(rest)
		switch {
		case rest == "":
		case strings.HasPrefix(rest, "File ") && strings.Contains(rest, ", line "):
			frameIndent = indent
		case strings.HasSuffix(rest, tracebackHeading):
			frameIndent = indent + 1
		case s.link == "" && strings.HasPrefix(rest, "The above exception was the direct cause"):
			s.link = causedBy
		case s.link == "" && strings.HasPrefix(rest, "During handling of the above"):
			s.link = whileHandling
		case indent < frameIndent:
			frameIndent = 0
			if raisedLine.MatchString(rest) {
				s.thrown = span{at.from + indent, at.to}
			}
			if first.len() == 0 {
				first = s.thrown
			}
		}
	}
	if s.link != "" && first != s.thrown {
		s.root = first
	}
	return s
}

// parseExceptionFirst reads the form of all other runtimes: the exception, its frames, and then its causes.
func parseExceptionFirst(text string) stack {
	s := stack{link: causedBy}
	// certain is the last line that reports a crash even if no frames follow.
	var first, previous, certain span
	inList := false
	for at, line := range linesOf(text) {
		inList = inList && line[0] == ' '
		link := causeLink.FindString(line)
		switch {
		case link != "" && first.len() > 0:
			s.root = span{at.from + len(link), at.to}
		case line == causedBy+":":
			inList = true
		case logline.IsFrame(bytesOf(line)) || indentedAt.MatchString(line):
			s.hasFrames = true
		case inList:
			s.root = span{at.from + len(listedCause.FindString(line)), at.to}
		case s.hasFrames || s.root.len() > 0:
		case reportsCrash(line):
			s.thrown, certain = at, at
		case thrownLine.MatchString(line):
			s.thrown = at
		case s.thrown.len() == 0 && printedError.MatchString(line):
			s.thrown = span{at.from + printedError.FindStringSubmatchIndex(line)[2], at.to}
			s.thrown.to = s.thrown.from + len(strings.TrimSuffix(s.thrown.in(text), "] {"))
		case s.thrown == previous && strings.HasSuffix(previous.in(text), ":"):
			s.thrown.to = at.to // Rust, for one, writes the message on the next line.
			if certain == previous {
				certain = s.thrown
			}
		}
		if previous = at; first.len() == 0 {
			first = at
		}
	}

	switch {
	case s.root.len() > 0 && s.thrown.len() == 0:
		s.thrown = span{first.to - len(logline.Parse(bytesOf(first.in(text))).Message), first.to}
	case s.root.len() == 0 && !s.hasFrames:
		s.thrown = certain
	}
	return s
}

func reportsCrash(line string) bool {
	switch logline.ReportLineOf(bytesOf(line)) {
	case logline.FatalMessage, logline.Announcement, logline.ErrorClass, logline.ExceptionClass:
		return true
	default:
		return false
	}
}
