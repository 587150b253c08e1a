package jsonscan

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

const ones, highs = 0x0101010101010101, 0x8080808080808080

// Blanks returns the index of the next byte that is not JSON white space.
func Blanks(b []byte, i int) int {
	for i < len(b) && (b[i] == ' ' || b[i] == '\t' || b[i] == '\n' || b[i] == '\r') {
		i++
	}
	return i
}

// special marks the first of eight bytes that is a quote or a backslash; it is 0 if none is.
func special(w uint64) uint64 {
	quote, slash := w^('"'*ones), w^('\\'*ones)
	return ((quote-ones)&^quote | (slash-ones)&^slash) & highs
}

// StringEnd returns the index of the quote that closes a string whose content begins at i, and whether there are escapes
// in it; the index is -1 if nothing closes the string. It looks at eight bytes at a time.
func StringEnd(b []byte, i int) (end int, escaped bool) {
	for i+8 <= len(b) {
		m := special(binary.LittleEndian.Uint64(b[i:]))
		if m == 0 {
			i += 8
			continue
		}
		i += bits.TrailingZeros64(m) >> 3
		if b[i] == '"' {
			return i, escaped
		}
		escaped = true
		i += 2
	}
	for ; i < len(b); i++ {
		switch b[i] {
		case '"':
			return i, escaped
		case '\\':
			escaped = true
			i++
		}
	}
	return -1, escaped
}

// PlainEnd returns the index of the next quote, backslash or byte beyond ASCII, or len(b). If it finds a quote, the
// string that begins at i needs neither unescaping nor validation.
func PlainEnd(b []byte, i int) int {
	if Vectors && len(b) >= vectorBytes {
		return plainEnd(b, i)
	}
	for ; i+8 <= len(b); i += 8 {
		w := binary.LittleEndian.Uint64(b[i:])
		if m := special(w) | w&highs; m != 0 {
			return i + bits.TrailingZeros64(m)>>3
		}
	}
	for i < len(b) && b[i] != '"' && b[i] != '\\' && b[i] < utf8.RuneSelf {
		i++
	}
	return i
}

// escapes maps the character after a backslash to the byte that it encodes.
var escapes = [256]byte{'"': '"', '\\': '\\', '/': '/', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

// AppendUnescaped appends the content of a string with its escapes resolved; ok is false if one is invalid. dst may be
// the empty beginning of v: the result is never longer. If halves is set, half a surrogate pair becomes U+FFFD, as in
// encoding/json, and is not invalid.
func AppendUnescaped(dst, v []byte, halves bool) (out []byte, ok bool) {
	out, end := AppendToQuote(dst, v, halves)
	return out, end == len(v)
}

// AppendToQuote is AppendUnescaped for a string that ends at a quote, whose index it returns; that is len(v) if there is
// none, and -1 if an escape is invalid.
func AppendToQuote(dst, v []byte, halves bool) (out []byte, end int) {
	n := len(dst)
	out = slices.Grow(dst, len(v))[:n+len(v)]
	for i := 0; ; {
		// Up to the next quote or backslash eight bytes are moved at a time: what that writes over was read before.
		for ; i+8 <= len(v); n, i = n+8, i+8 {
			w := binary.LittleEndian.Uint64(v[i:])
			if m := special(w); m != 0 {
				// In place, all eight bytes may be written once the result is that much shorter than what was read.
				if i-(n-len(dst)) >= 8 {
					binary.LittleEndian.PutUint64(out[n:], w)
					plain := bits.TrailingZeros64(m) >> 3
					n, i = n+plain, i+plain
				}
				break
			}
			binary.LittleEndian.PutUint64(out[n:], w)
		}
		for ; i < len(v) && v[i] != '\\' && v[i] != '"'; n, i = n+1, i+1 {
			out[n] = v[i]
		}
		if i == len(v) || v[i] == '"' {
			return out[:n], i
		}
		if i++; i == len(v) {
			return out[:n], -1
		}
		if short := escapes[v[i]]; short != 0 {
			out[n] = short
			n, i = n+1, i+1
			continue
		}
		r, length := unicodeEscape(v[i+1:])
		if v[i] != 'u' || length == 0 || r < 0 && !halves {
			return out[:n], -1
		}
		n, i = n+utf8.EncodeRune(out[n:], r), i+1+length // U+FFFD for -1
	}
}

// unicodeEscape reads what follows \u, for a surrogate the second half as well, and returns its length, 0 if it is none. r
// is -1 for half a pair.
func unicodeEscape(v []byte) (r rune, n int) {
	r = hex4(v)
	if r < 0 {
		return 0, 0
	}
	if !utf16.IsSurrogate(r) {
		return r, 4
	}
	if len(v) >= 10 && v[4] == '\\' && v[5] == 'u' {
		if pair := utf16.DecodeRune(r, hex4(v[6:])); pair != utf8.RuneError {
			return pair, 10
		}
	}
	return -1, 4
}

// hex4 reads four hexadecimal digits, -1 if they are none.
func hex4(v []byte) rune {
	if len(v) < 4 {
		return -1
	}
	n, err := strconv.ParseUint(string(v[:4]), 16, 16)
	if err != nil {
		return -1
	}
	return rune(n)
}

// AppendString appends s as a JSON string. What is not UTF-8 becomes U+FFFD.
func AppendString(dst []byte, s string) []byte {
	const digits = "0123456789abcdef"
	dst = append(dst, '"')
	start := 0
	for i := 0; i < len(s); {
		c := s[i]
		if c >= 0x20 && c != '"' && c != '\\' && c < utf8.RuneSelf {
			i++
			continue
		}
		if c >= utf8.RuneSelf {
			if r, size := utf8.DecodeRuneInString(s[i:]); r != utf8.RuneError || size > 1 {
				i += size
				continue
			}
		}
		dst = append(dst, s[start:i]...)
		switch c {
		case '"', '\\':
			dst = append(dst, '\\', c)
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case '\t':
			dst = append(dst, '\\', 't')
		default:
			if c >= utf8.RuneSelf {
				dst = append(dst, `\ufffd`...)
				break
			}
			dst = append(dst, '\\', 'u', '0', '0', digits[c>>4], digits[c&15])
		}
		i++
		start = i
	}
	dst = append(dst, s[start:]...)
	return append(dst, '"')
}
