package mcp

import (
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
)

// clue says what a label or a field contributes to the search for a cause. A line that is too long keeps its highest
// clues.
type clue int

const (
	noClue clue = iota
	// errorClue says why something failed: an error, an exception or a stack trace.
	errorClue
	// traceClue leads to the other lines of a request.
	traceClue
)

// clueOf returns the clue of a name, in any spelling.
func clueOf(name []byte) (c clue) {
	afterTrace := false
	for w := range logline.NameWords(name) {
		switch string(w) {
		case "traceid", "traceparent":
			return traceClue
		case "id":
			if afterTrace {
				return traceClue
			}
			return noClue
		case "count", "rate", "time":
			return noClue
		case "error", "err", "errno", "exception", "exc", "throwable", "panic", "cause", "reason",
			"stack", "stacktrace", "traceback", "backtrace":
			c = errorClue
		}
		afterTrace = string(w) == "trace"
	}
	return c
}

// thrown matches the lines of a stack trace that name an exception.
var thrown = regexp.MustCompile(`^(Caused by: |panic: |[\w.$:]*(Error|Exception)\b|\w+(\.\w+)+: )`)

// lastThrown returns the last exception behind the first line of a text, or "".
func lastThrown(text string) string {
	for _, line := range slices.Backward(strings.Split(text, "\n")[1:]) {
		if thrown.MatchString(line) {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// errorOf returns all that an entry says about why something failed, without the frames of stack traces, or "".
func errorOf(reader *logline.Reader, e entry) string {
	var parts []string
	add := func(text string) {
		if text != "" && !slices.ContainsFunc(parts, func(p string) bool { return strings.Contains(p, text) }) {
			parts = append(slices.DeleteFunc(parts, func(p string) bool { return strings.Contains(text, p) }), text)
		}
	}
	addValue := func(value string) {
		const most = 8
		first, _, _ := strings.Cut(strings.TrimSpace(value), "\n")
		if len(parts) < most && !slices.Contains([]string{"null", "nil", "<nil>", "false", "0"}, value) {
			add(first)
			add(lastThrown(value))
		}
	}

	e.labels.Range(func(l labels.Label) {
		if !strings.HasPrefix(l.Name, "__") && clueOf([]byte(l.Name)) == errorClue {
			addValue(l.Value)
		}
	})
	line := []byte(e.Line)
	reader.Fields(line, func(f *logline.Field) bool {
		if !f.Aside && clueOf(f.Name) == errorClue {
			addValue(string(f.Value))
		}
		return true
	})
	reader.Lookup(line, logline.Status.String(), func(f *logline.Field) bool {
		if len(f.Value) == 3 && (f.Value[0] == '4' || f.Value[0] == '5') {
			add("status " + string(f.Value))
		}
		return false
	})
	add(lastThrown(e.Line))
	return strings.Join(parts, "; ")
}
