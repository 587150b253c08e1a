package ingestrules

import (
	"bytes"
	"slices"
	"unicode"
)

// notDomains end names that look like addresses, such as getty@tty1.service and logo@2x.png. None is a real domain.
var notDomains = []string{"service", "socket", "slice", "timer", "png", "jpg", "jpeg", "gif", "svg", "webp"}

// findEmails appends the email addresses of a text.
func findEmails(spans []span, text []byte) []span {
	for from := 0; ; {
		i := bytes.IndexByte(text[from:], '@')
		if i < 0 {
			return spans
		}
		at := from + i
		from = at + 1
		end := domainEnd(text, from)
		if end == 0 {
			continue
		}

		start := localPartStart(text, at)
		if after, _ := charAt(text, end); after == '\'' && hasStringPrefix(text[start:at]) {
			start += len("b'")
		}
		if start < at {
			spans = append(spans, span{start: start, end: end})
		}
	}
}

// localPartStart returns the start of the name that ends at a position.
func localPartStart(text []byte, at int) int {
	for start := at; ; {
		c, width := charBefore(text, at)
		at -= width
		switch {
		case isNameLetter(c) || isDigit(c) || c == '_':
			start = at
		case c != '.' && c != '+' && c != '-' && c != '\'':
			return start
		case c == '\'' && start != at+width:
			return start
		case c == '\'':
			// The apostrophe of o'brien follows a letter, and a quote does not.
			if before, _ := charBefore(text, at); !isNameLetter(before) {
				return start
			}
		}
	}
}

// domainEnd returns the end of the domain that begins at a position, or 0. A domain has at least two labels, and the
// last one has two or more letters and nothing else.
func domainEnd(text []byte, at int) (end int) {
	label, letters, labels := at, 0, 0
	for {
		c, width := charAt(text, at)
		if isNameLetter(c) {
			at += width
			if letters >= 0 {
				letters++
			}
			continue
		}
		if labels > 0 && letters >= 2 {
			end = at
			if slices.Contains(notDomains, stringOf(text[label:at])) {
				end = 0
			}
		}
		switch {
		case isDigit(c) || c == '-':
			letters = -1
		case c == '.' && at > label:
			label, letters, labels = at+width, 0, labels+1
		default:
			return end
		}
		at += width
	}
}

// isNameLetter reports whether a character is a letter of an address. Scripts that put no spaces between words are
// left out, or an address would take in the sentence around it.
func isNameLetter(c rune) bool {
	const thai, latinAdditional, punctuation = 0x0e00, 0x1e00, 0x2000
	if c <= unicode.MaxASCII {
		return 'a' <= c|0x20 && c|0x20 <= 'z'
	}
	return (c < thai || latinAdditional <= c && c < punctuation) && (unicode.IsLetter(c) || unicode.IsMark(c))
}
