package mcp

import (
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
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
func clueOf(name string) clue {
	switch {
	case meaning.NamesTrace(name):
		return traceClue
	case meaning.NamesFailure(name):
		return errorClue
	}
	return noClue
}

// errorOf returns all that an entry says about why something failed, without the frames of stack traces, or "".
func errorOf(reader *logline.Reader, e entry) string {
	said := meaning.Read(e.Line, e.labels)
	reasons, status := said.Reasons(), said.Request().Status
	reader.Lookup([]byte(e.Line), logline.Status.String(), func(f *logline.Field) bool {
		status = string(f.Value)
		return false
	})
	failed := len(status) == 3 && (status[0] == '4' || status[0] == '5')
	if failed && !strings.Contains(strings.Join(reasons, ""), "status "+status) {
		reasons = append(reasons, "status "+status)
	}
	return strings.Join(reasons, "; ")
}

// exampleOf returns the line of an entry, followed by what only its metadata says about its failure and its request.
func exampleOf(e entry, width int) string {
	said := meaning.Read(e.Line, e.labels)
	text := e.Line
	if !said.HasBody() {
		text = said.Message.Value
	}
	if added := said.Additions(); len(added) > 0 {
		return quote(text, width) + " with " + quote(strings.Join(added, "; "), width)
	}
	return quote(text, width)
}
