package ingestrules

import (
	"bytes"
	"strconv"
	"unicode/utf8"
)

// Detectors read texts that may be escaped for JSON or for a URL. The functions here decode one character, so that the
// n of \n and the D of %3D are no part of the word that follows them.

// charAt returns the character that begins at a position, and its width. The width is 0 at the end of the text.
func charAt(text []byte, at int) (c rune, width int) {
	if at < len(text) && isAlphanumeric(text[at]) {
		return rune(text[at]), 1
	}
	if c, width = unescape(text[at:]); width > 0 {
		return c, width
	}
	return utf8.DecodeRune(text[at:])
}

// charBefore returns the character that ends at a position, and its width. The width is 0 at the start of the text.
func charBefore(text []byte, at int) (c rune, width int) {
	for _, n := range [...]int{len(`\n`), len(`%20`), len(`\u0020`)} {
		if at >= n && (text[at-n] == '\\' || text[at-n] == '%') {
			if c, width = unescape(text[at-n : at]); width == n {
				return c, width
			}
		}
	}
	if at > 0 && text[at-1] == 'm' && endsColor(text[:at-1]) {
		return ' ', 1
	}
	return utf8.DecodeLastRune(text[:at])
}

// endsColor reports whether an m after the text would end an ANSI color sequence, which may be escaped for JSON.
func endsColor(text []byte) bool {
	text = bytes.TrimRight(text, "0123456789;")
	return bytes.HasSuffix(text, []byte("\x1b[")) || bytes.HasSuffix(text, []byte(`\u001b[`))
}

// unescape decodes the escape with which a text begins. The width is 0 if there is none.
func unescape(text []byte) (c rune, width int) {
	var digits []byte
	switch {
	case len(text) >= 3 && text[0] == '%':
		digits, width = text[1:3], 3
	case len(text) < 2 || text[0] != '\\':
		return 0, 0
	case text[1] == 'u' && len(text) >= 6:
		digits, width = text[2:6], 6
	case text[1] == '/':
		return '/', 2
	case text[1] == 't':
		return '\t', 2
	case text[1] == 'n' || text[1] == 'r':
		return '\n', 2
	}
	code, err := strconv.ParseUint(stringOf(digits), 16, 16)
	if err != nil {
		return 0, 0
	}
	return rune(code), width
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
