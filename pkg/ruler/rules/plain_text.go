package rules

import (
	"strings"
	"unicode"

	"logstore/pkg/format/logline/meaning"
)

// maxLineBytes is the length at which a line is cut.
const maxLineBytes = 2048

// plainText returns a text shortened to maxLineBytes, as valid UTF-8, without colour codes, and with a space for each
// control character other than a line feed or a tab.
func plainText(text string) string {
	text = meaning.Shorten(meaning.WithoutEscapes(text), maxLineBytes+len("…"))
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' || unicode.Is(unicode.Bidi_Control, r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(text, "?"))
}
