package syntax

import (
	"fmt"
	"strings"

	"logstore/internal/didyoumean"
)

// StringCompared begins the message for a filter such as status > "500". The web page offers to remove the quotes.
const StringCompared = "a string cannot be compared with "

// ParseError is a syntax error in a query and its position.
type ParseError struct {
	// Line and Col count from one; Col counts characters.
	Line, Col int
	// Message says what is wrong and what was expected instead.
	Message string
	// Hint proposes a correction; it may be empty.
	Hint string
	// Excerpt is the line of the query, and below it a caret at the place.
	Excerpt string

	offset int
}

// Within returns the error for a text that contains the query from a byte offset on.
func (e *ParseError) Within(text string, from int) *ParseError {
	return NewError(text, from+e.offset, e.Message, e.Hint)
}

// Error returns the place, the message and the hint on one line, and the excerpt on the two that follow.
func (e *ParseError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "parse error at line %d, col %d: %s", e.Line, e.Col, e.Message)
	if e.Hint != "" {
		b.WriteString("; ")
		b.WriteString(e.Hint)
	}
	if e.Excerpt != "" {
		b.WriteByte('\n')
		b.WriteString(e.Excerpt)
	}
	return b.String()
}

// maxExcerpt bounds the characters of the query that an error shows on either side of the place.
const maxExcerpt = 60

// NewError makes the error for byte offset pos of the query.
func NewError(query string, pos int, message, hint string) *ParseError {
	pos = min(pos, len(query))
	start := strings.LastIndexByte(query[:pos], '\n') + 1
	end := len(query)
	if i := strings.IndexByte(query[pos:], '\n'); i >= 0 {
		end = pos + i
	}
	before := []rune(query[start:pos])
	after := []rune(strings.TrimSuffix(query[pos:end], "\r"))
	e := &ParseError{
		Line:    1 + strings.Count(query[:start], "\n"),
		Col:     1 + len(before),
		Message: message,
		Hint:    hint,
		offset:  pos,
	}
	if len(before) > maxExcerpt {
		before = append([]rune("..."), before[len(before)-maxExcerpt:]...)
	}
	if len(after) > maxExcerpt {
		after = append(after[:maxExcerpt:maxExcerpt], []rune("...")...)
	}
	if len(before)+len(after) > 0 {
		pad := make([]rune, len(before))
		for i, r := range before {
			pad[i] = ' '
			if r == '\t' {
				pad[i] = '\t'
			}
		}
		e.Excerpt = "  " + string(before) + string(after) + "\n  " + string(pad) + "^"
	}
	return e
}

// didYouMean is the hint that proposes the nearest of the words, or "".
func didYouMean(word string, words ...string) string {
	if w := didyoumean.Nearest(word, words...); w != "" && !strings.EqualFold(w, word) {
		return didyoumean.Hint(w)
	}
	return ""
}
