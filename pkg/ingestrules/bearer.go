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
		start := skip(text, at+len(bearer), func(c rune) bool { return c == ' ' || c == '\t' })
		if start == at+len(bearer) {
			continue
		}
		end := skip(text, start, isTokenChar)
		word := strings.TrimRight(stringOf(text[start:end]), ".:")
		if word != "" && !slices.ContainsFunc(notTokens, func(w string) bool { return strings.EqualFold(w, word) }) {
			spans = append(spans, span{start: start, end: end})
		}
	}
	return spans
}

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
