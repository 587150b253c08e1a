package logfile

import (
	"bytes"
	"regexp"

	"logstore/pkg/format/logline"
)

// block is the kind of text at the end of an entry in which lines that are not indented continue the entry.
type block uint8

const (
	noBlock block = iota
	// openBlock follows a line that announces more, such as "slow statement:", or the beginning of a trace of Go.
	openBlock
	// exceptionMessage lasts from the name of an exception to its first frame.
	exceptionMessage
	// pythonFrames last from "Traceback" to the line with the exception.
	pythonFrames
)

var (
	// traceLine matches the lines of stack traces and dumps that are not indented.
	traceLine = regexp.MustCompile(`^(Caused by|Suppressed:|During handling of|The above exception|at \S+\(|\.\.\. |` +
		`#\d+ |(?i:stack ?trace|call ?stack|(stack )?backtrace|call trace):|-+>? ?(End of|Inner)|[)\]}]|</)`)
	// exceptionLine matches java.io.IOException: closed.
	exceptionLine = regexp.MustCompile(`^[\w.$\\]*(Exception|Error|Throwable)(: |$| \(0x| \[)`)
	// blockLine matches the first lines of goroutines and of the clauses of SQL.
	blockLine = regexp.MustCompile(`^(goroutine \d+ |(SELECT|FROM|WHERE|AND|OR|SET|VALUES|(LEFT |INNER )?JOIN|` +
		`(GROUP|ORDER) BY|INSERT INTO|UPDATE|DELETE FROM)( |$))`)
	// crashLine matches the line with which a program that crashes begins a new event.
	crashLine = regexp.MustCompile(`^(panic: |fatal error: |Exception in thread |Unhandled [eE]xception)`)
	// methodHeader matches the first line of java.util.logging, and methodMessage its second.
	methodHeader  = regexp.MustCompile(`:\d\d(.[AP]M)? [\w.$]+( [\w$<>]+)?$`)
	methodMessage = regexp.MustCompile(`^\p{Lu}{4,}: `)
)

// blockAfter returns the block that the first line of an entry begins.
func blockAfter(line []byte) block {
	switch {
	case bytes.HasSuffix(line, []byte("(most recent call last):")):
		return pythonFrames
	case announcesMore(line) || hasPrefix(line, "panic: ") || hasPrefix(line, "fatal error"):
		return openBlock
	case bytes.Contains(line, []byte("Exception: ")):
		return exceptionMessage
	}
	return noBlock
}

// announcesMore reports whether a line ends as no complete message does.
func announcesMore(line []byte) bool {
	line = bytes.TrimRight(line, " \t")
	return len(line) > 0 && bytes.IndexByte([]byte(`:{[(,=\`), line[len(line)-1]) >= 0
}

// continues reports whether a line without a time looks like a continuation of an entry, and returns the block after
// the line. in is the block at the end of the entry, if the entry has several lines.
func continues(entry, line []byte, in block) (after block, ok bool) {
	lastLine := entry[bytes.LastIndexByte(entry, '\n')+1:]
	single := len(lastLine) == len(entry)
	if single {
		in = blockAfter(entry)
	}
	switch {
	case line[0] == ' ' || line[0] == '\t':
		if in == exceptionMessage {
			return noBlock, true
		}
		return in, true
	case bytes.HasPrefix(line, []byte("Traceback (")):
		return pythonFrames, true
	case single && methodMessage.Match(line) && methodHeader.Match(entry):
		return blockAfter(line), true
	case in == pythonFrames:
		return noBlock, true
	case exceptionLine.Match(line) && (in == openBlock || !bytes.HasPrefix(line, []byte("Error")) || isSevere(entry)):
		return exceptionMessage, true
	case blockLine.Match(line):
		return openBlock, true
	case traceLine.Match(line):
		if in != openBlock && bytes.HasPrefix(line, []byte("Caused by")) {
			return exceptionMessage, true
		}
		return in, true
	case announcesMore(lastLine) && in != noBlock:
		return in, true
	}
	return in, in != noBlock && !beginsEvent(line)
}

// isSevere reports whether the header of an entry has the level of a warning or an error.
func isSevere(entry []byte) bool {
	level, _, _ := logline.ParseLevel(entry)
	return level >= logline.Warn && level != logline.Notice
}

// beginsEvent reports whether a line without a time is the first of an event all the same.
func beginsEvent(line []byte) bool {
	level, priority, _ := logline.ParseLevel(line)
	_, request := logline.ParseAccess(line)
	return level != logline.NoLevel || priority != logline.NoLevel || request || crashLine.Match(line) ||
		afterKey(line, "level=") != nil
}
