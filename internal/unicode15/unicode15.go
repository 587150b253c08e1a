package unicode15

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/rangetable"
)

var (
	assigned15 = rangetable.Assigned("15.0.0")
	assigned17 = rangetable.Assigned("17.0.0")
)

// firstUnassigned is the least rune that Unicode 15 lacks.
const firstUnassigned = 0x378

// Has reports whether Unicode 15 has a character.
func Has(r rune) bool { return r < firstUnassigned || unicode.Is(assigned15, r) }

// HasAll reports whether Unicode 15 has all characters of a text.
func HasAll(text string) bool {
	for _, r := range text {
		if !Has(r) {
			return false
		}
	}
	return true
}

// Quote is strconv.Quote with the printable characters of Unicode 15.
func Quote(text string) string { return Escape(strconv.Quote(text)) }

// Quote17 is strconv.Quote with the printable characters of Unicode 17. It is for reading what programs that were
// built with Go 1.27 have stored.
func Quote17(text string) string { return escape(strconv.Quote(text), assigned17) }

// Escape replaces the characters that Unicode 15 lacks by Go's escape sequences. Strings that any version of Go has
// quoted in the text are then those of Quote.
func Escape(text string) string {
	if HasAll(text) {
		return text
	}
	return escape(text, assigned15)
}

func escape(text string, assigned *unicode.RangeTable) string {
	var out strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		switch {
		case unicode.Is(assigned, r):
			out.WriteString(text[:size])
		case r <= 0xffff:
			fmt.Fprintf(&out, `\u%04x`, r)
		default:
			fmt.Fprintf(&out, `\U%08x`, r)
		}
		text = text[size:]
	}
	return out.String()
}

// Fold returns the least of the runes that equal r under the simple case folding of Unicode 15. It also reports whether
// r has no other equals in today's Unicode. If it has, regular expressions and other programs fold it differently.
func Fold(r rune) (least rune, isStable bool) {
	least, isStable = r, true
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		if foldsLater(r) || foldsLater(other) {
			isStable = false
		} else {
			least = min(least, other)
		}
	}
	return least, isStable
}

// foldsLater reports whether a rune can have equals only after Unicode 15.0. Version 15.1 gave one to three old runes.
func foldsLater(r rune) bool { return !Has(r) || r == 0x1fd3 || r == 0x1fe3 || r == 0xfb06 }
