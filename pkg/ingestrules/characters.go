package ingestrules

import (
	"strings"
	"unicode/utf8"
)

// charAt returns the character that begins at a position, and its width. The width is 0 at the end of the text. A byte
// that is not UTF-8 is read as Latin-1.
func charAt(text []byte, at int) (c rune, width int) {
	c, width = utf8.DecodeRune(text[at:])
	if width == 1 {
		c = rune(text[at])
	}
	return c, width
}

// charBefore is charAt for the character that ends at a position.
func charBefore(text []byte, at int) (c rune, width int) {
	c, width = utf8.DecodeLastRune(text[:at])
	if width == 1 {
		c = rune(text[at-1])
	}
	return c, width
}

// hasStringPrefix reports whether a text begins like Python's b'…' or SQL's N'…'.
func hasStringPrefix(text []byte) bool {
	return len(text) > 2 && text[1] == '\'' && strings.IndexByte("buEN", text[0]) >= 0
}

func isDigit[T byte | rune](c T) bool { return '0' <= c && c <= '9' }

// isAlphanumeric reports whether a character is a letter or a digit of ASCII.
func isAlphanumeric[T byte | rune](c T) bool { return isDigit(c) || 'a' <= c|0x20 && c|0x20 <= 'z' }

// byteSet returns a table that marks the bytes of a text.
func byteSet(members string) (set [256]bool) {
	for i := range len(members) {
		set[members[i]] = true
	}
	return set
}
