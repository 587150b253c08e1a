package logfile

import (
	"bytes"
	"slices"
	"time"
	"unicode"

	"logstore/pkg/format/logline"
)

// A traceback looks the same whether a logger has written it or the program has died of it, and nothing marks the end
// of its message. What follows tells more: a program that has handled an exception logs on, and a dead one is silent.

// maxLastMessage is the number of lines that the message at the end of a traceback can have.
const maxLastMessage = 40

// length returns the number of the entry's lines. No line that the source writes later counts.
func (e *evidence) length(lines []*sourceLine) int {
	var next *sourceLine
	if e.examined < len(lines) && !lines[e.examined].beginsEntry && !lines[e.examined].afterOtherSender {
		next = lines[e.examined]
	}

	switch {
	case e.trace != nil && e.sure > e.loggerLines && !e.isTraceOfLogger(lines, next):
		return e.loggerLines
	case e.trace == nil && e.doubts && e.endsWithMessage(lines, next):
		n := e.examined
		for lines[n-1] != e.last {
			n--
		}
		return n
	}
	return e.sure
}

// isTraceOfLogger reports whether the trace after a message belongs to the message, and so keeps its level.
func (e *evidence) isTraceOfLogger(lines []*sourceLine, next *sourceLine) bool {
	// Runtimes and handlers print traces to stderr. A logger may write to either stream.
	mayBePrinted := !e.trace.isIn(stdout)
	mayBeCrash := e.atTop && mayBePrinted
	level, logsOn := e.head.level(), e.logsOn(lines[0], next)
	pauseBefore := longestPause(lines[:e.sure], slices.Index(lines, e.trace)+1)
	isOneWrite := longestPause(lines[:e.sure], e.sure) <= writeGap
	switch {
	case e.announced, pauseBefore > messageGap:
		return false
	case level.IsError():
		return !mayBeCrash || logsOn || isOneWrite
	case mayBePrinted && pauseBefore > writeGap:
		return false
	case mayBeCrash:
		// On a busy machine a crash, too, can look like one write, and an exit handler may log after it. Most crashes
		// follow an info line, and few info lines have a trace.
		return logsOn && isOneWrite && level != logline.Info
	case level == logline.Warn:
		return true
	case logsOn:
		// A loop that logs each job, and prints the traces of those that fail, repeats its message.
		return !mayBePrinted || !differOnlyInNumbers(e.head.text, next.text)
	}

	// Java announces its crashes, but a program may print a trace to stderr and exit. It adds no blank line then.
	isOfJava := e.trace.kind != logline.ErrorClass && hasQualifiedClass(e.trace.trimmed())
	endsWithBlank := !e.doubts && e.afterBlank
	mayBeLastWords := !endsWithBlank && (e.trace.isIn(stderr) || e.trace.seen == 0)
	return isOfJava && !mayBeLastWords
}

// logsOn reports whether the program has logged the next line at once after the trace.
func (e *evidence) logsOn(first, next *sourceLine) bool {
	switch {
	case next == nil:
		return false
	case e.last.seen != 0 && next.seen != 0:
		isAlive := next.kind == logline.Traceback || next.kind < logline.Preamble && next.isOfLogger()
		return isAlive && next.gapAfter(e.last) <= atOnce
	case first.borrowed || next.borrowed:
		return false
	}

	gap := time.Duration(next.Time - first.Time).Abs()
	from, to := findClock(first.Text)
	hasFraction := to-from > len("08:15:01.") || first.Time%int64(time.Second) != 0
	if e.head.level() == logline.Info {
		// The program's own times do not show when it wrote the trace, so they must leave no time for other work.
		return hasFraction && gap <= messageGap
	}
	mayHaveRestarted := e.atTop && !hasFraction // A crash and a restart fit into one second.
	return gap <= atOnce && !mayHaveRestarted
}

func differOnlyInNumbers(a, b []byte) bool {
	return slices.EqualFunc(bytes.FieldsFunc(a, unicode.IsDigit), bytes.FieldsFunc(b, unicode.IsDigit), bytes.Equal)
}

// endsWithMessage reports whether the lines in doubt are the rest of the message of which Python has died.
func (e *evidence) endsWithMessage(lines []*sourceLine, next *sourceLine) bool {
	mayBeCrash := e.section == afterTraceback && e.atTop && !e.announced && !e.head.isIn(stdout)
	isSilent := next == nil || next.gapAfter(e.last) > atOnce
	if !mayBeCrash || !isSilent || e.examined-e.sure > maxLastMessage {
		return false
	}
	if e.last.seen == 0 && e.last.indent() == 0 {
		return false // Without a clock, only the layout tells a message from the lines of a later minute.
	}
	// A handler that prints a traceback often adds one indented remark.
	isRemark := lines[e.sure] == e.last && hasPrefix(e.last.text, " ")
	return !isRemark || endsWithColon(lines[e.sure-1].text)
}

// longestPause returns the program's longest pause between the first n of some lines. The shortest gap of all the lines
// does not count, since it shows how long the runtime needs for a line. The runtime needs that time for a blank line,
// too, so the gaps around a blank line are not added up.
func longestPause(lines []*sourceLine, n int) time.Duration {
	shortest, longest := maxGap, time.Duration(0)
	for i := 1; i < len(lines); i++ {
		gap := lines[i].gapAfter(lines[i-1])
		shortest = min(shortest, gap)
		if i < n {
			longest = max(longest, gap)
		}
	}
	return longest - shortest
}
