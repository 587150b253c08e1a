package ingestrules

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
)

const bearer = "bearer"

// notTokens are the words that follow "bearer" in sentences and in challenges. Any other word is masked: to lose a word
// costs less than to store a token.
var notTokens = strings.Fields(`token tokens auth authentication authorization scheme header credentials prefix
	realm= error= scope= null undefined of is was not and or in for to with`)

// findBearerTokens appends the tokens that follow the word "bearer", in any case.
func findBearerTokens(spans []span, text []byte) []span {
	for at := 0; at+len(bearer) < len(text); at++ {
		if text[at]|0x20 != 'b' || !bytes.EqualFold(text[at:at+len(bearer)], []byte(bearer)) {
			continue
		}
		if before, _ := charBefore(text, at); isAlphanumeric(before) {
			continue
		}
		if token := tokenAfter(text, at+len(bearer)); token.start < token.end {
			spans = append(spans, token)
			at = max(at, token.end-len(bearer)-1) // The token may be a second "Bearer".
		}
	}
	return spans
}

// tokenAfter returns the token that follows the blanks at a position, without its quotes, or an empty span.
func tokenAfter(text []byte, at int) span {
	start := skip(text, at, func(c rune) bool { return c == '\t' || unicode.Is(unicode.Zs, c) })
	inForm := start == at
	if inForm {
		start = skip(text, at, func(c rune) bool { return c == '+' })
	}
	if start == at {
		return span{}
	}

	if hasStringPrefix(text[start:]) {
		start++
	}
	opening := start
	start = skip(text, start, isQuote)

	end := skip(text, start, func(c rune) bool { return isTokenChar(c) && (c != '+' || !inForm) })
	word := strings.TrimRight(stringOf(text[start:end]), ".:")
	if slices.ContainsFunc(notTokens, func(w string) bool { return strings.EqualFold(w, word) }) {
		return span{}
	}

	end = skip(text, end, isTokenChar)
	if len(bytes.TrimRight(text[start:end], ".:+")) == 0 {
		return span{}
	}
	if after, _ := charAt(text, end); start > opening && !isAlphanumeric(text[start]) && !isQuote(after) {
		return span{} // The quote ends a string, as in "Bearer "+token.
	}
	return span{start: start, end: end}
}

func isQuote(c rune) bool { return c == '`' || unicode.Is(unicode.Quotation_Mark, c) }

// isTokenChar accepts the characters of RFC 6750, and those that real tokens have besides.
func isTokenChar(c rune) bool {
	return isAlphanumeric(c) || c < unicode.MaxASCII && strings.ContainsRune("-._~+/=:|!$*#@%", c)
}

// skip returns the position after the characters that a function accepts.
func skip(text []byte, at int, accepts func(rune) bool) int {
	for {
		c, width := charAt(text, at)
		if width == 0 || !accepts(c) {
			return at
		}
		at += width
	}
}
