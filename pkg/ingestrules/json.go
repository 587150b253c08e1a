package ingestrules

import (
	"bytes"
	"encoding/json"
	"slices"

	"logstore/internal/jsonscan"
)

// document walks over the tokens of a text that may be a JSON object or array. A token is a string with its quotes, a
// number, true, false or null. Validation is slow, so it waits until the tokens make a difference.
type document struct {
	text []byte
	// token is the current token; at the end of the text it is empty.
	token span
	// isJSON is false if the text is known not to be JSON. It is certain once validated is set.
	isJSON    bool
	validated bool
}

func newDocument(text []byte) document {
	i := jsonscan.Blanks(text, 0)
	return document{text: text, isJSON: i < len(text) && (text[i] == '{' || text[i] == '[')}
}

func (d *document) valid() bool {
	if d.isJSON && !d.validated {
		d.isJSON, d.validated = json.Valid(d.text), true
	}
	return d.isJSON
}

// isPunctuation marks the bytes between tokens.
var isPunctuation = byteSet("{}[]:, \t\r\n")

// seek returns the first token that ends after a position. Positions must not descend from call to call.
func (d *document) seek(position int) span {
	for d.token.end <= position && d.token.end < len(d.text) {
		start := d.token.end
		for start < len(d.text) && isPunctuation[d.text[start]] {
			start++
		}
		end := start
		if start < len(d.text) && d.text[start] == '"' {
			if end, _ = jsonscan.StringEnd(d.text, start+1); end < 0 {
				end = len(d.text) - 1
			}
			d.token = span{start: start, end: end + 1}
			continue
		}
		for end < len(d.text) && !isPunctuation[d.text[end]] {
			end++
		}
		d.token = span{start: start, end: end, bare: true}
	}
	return d.token
}

// limit returns where a span must end to stay in the token in which it begins. A span that begins within the quotes of
// a string stays within them. If the span begins in no token, limit returns the span's own end.
func (d *document) limit(s span) int {
	if !d.isJSON {
		return s.end
	}
	token := d.seek(s.start)
	end := token.end
	if !token.bare && s.start > token.start {
		end--
	}
	if s.start < token.start || s.end <= end || !d.valid() {
		return s.end
	}
	return end
}

// isKey reports whether the current token is the key of a member.
func (d *document) isKey() bool {
	i := jsonscan.Blanks(d.text, d.token.end)
	return i < len(d.text) && d.text[i] == ':'
}

// fit returns spans whose replacement leaves a JSON text valid. They cover the same parts of its strings, and
// each other token that they touch, but no punctuation. Other texts keep their spans. The spans must be merged.
func (d *document) fit(spans []span) []span {
	if !d.isJSON {
		return spans
	}
	fitted := make([]span, 0, len(spans))
	// next is a position at which a character of the current string begins.
	next := 0
	for _, s := range spans {
		for at := s.start; at < s.end; {
			token := d.seek(at)
			if token.start >= s.end {
				break
			}
			at = token.end
			if token.bare {
				fitted = append(fitted, token)
				continue
			}
			part := span{start: max(s.start, token.start+1), end: min(s.end, token.end-1)}
			if part.start >= part.end {
				continue
			}
			next = max(next, token.start+1)
			if part = fitToEscapes(d.text, min(next, part.start), part); part.start < part.end {
				fitted, next = append(fitted, part), part.end
			}
		}
	}
	if slices.Equal(fitted, spans) || !d.valid() {
		return spans
	}
	return merge(fitted)
}

// fitToEscapes moves the bounds of a span in a string so that they split no escape. A character begins at from.
func fitToEscapes(text []byte, from int, s span) span {
	for from < s.end {
		i := bytes.IndexByte(text[from:s.end], '\\')
		if i < 0 {
			break
		}
		start := from + i
		from = start + len(`\n`)
		if start+1 < len(text) && text[start+1] == 'u' {
			from = start + len(`\u0000`)
		}
		if start < s.start && s.start < from {
			s.start = start
		}
		if start+1 == s.end {
			s.end = start // Only the backslash is in the span, as when [^"]+ stops at an escaped quote.
		} else if s.end < from {
			s.end = from
		}
	}
	return s
}
