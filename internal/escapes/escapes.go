package escapes

import (
	"bytes"
	"html"
	"strings"
	"unicode/utf8"
	"unsafe"
)

const (
	// introducers are the bytes with which escapes begin. Colours, and then backslashes, are usually the outer layers.
	introducers = "\x1b\\%#&"
	// colour is the introducer of colours.
	colour = '\x1b'
	// maxEscape bounds the length of an escape.
	maxEscape = 48
)

// escape is a way to write one character or one byte. The zero value stands for no escape.
type escape struct {
	width int
	code  rune
	// isByte is set if the code is a byte, which may be a part of a character.
	isByte bool
}

func (e escape) appendTo(text []byte) []byte {
	if e.isByte {
		return append(text, byte(e.code))
	}
	return utf8.AppendRune(text, e.code)
}

// readEscape reads the escape with which a text begins. The bytes after an escape never make it invalid, so a search
// of several lines at once finds the escapes of each line.
func readEscape(text []byte) escape {
	if len(text) < 2 {
		return escape{}
	}
	text = text[:min(len(text), maxEscape)]

	switch text[0] {
	case '\\':
		return readBackslash(text)
	case '%':
		return readCode(text, 1, len("%20"), 16, true)
	case '#': // rsyslog writes control characters so.
		if e := readCode(text, 1, len("#012"), 8, true); e.code < ' ' {
			return e
		}
	case '&':
		return readEntity(text)
	case colour: // A colour separates words, as a space does.
		rest := bytes.TrimLeft(text[2:], "0123456789;")
		if text[1] == '[' && len(rest) > 0 && (rest[0] == 'm' || rest[0] == 'K') {
			return escape{width: len(text) - len(rest) + 1, code: ' '}
		}
	}
	return escape{}
}

// readBackslash reads an escape of JSON, of nginx, or of the strings of programming languages.
func readBackslash(text []byte) escape {
	const letters, meanings = `"\/' @nrtbf`, "\"\\/' @\n\r\t\b\f"
	if i := strings.IndexByte(letters, text[1]); i >= 0 {
		return escape{width: 2, code: rune(meanings[i])}
	}

	switch text[1] {
	case 'x':
		return readCode(text, 2, len(`\x22`), 16, true)
	case 'u':
		return readCode(text, 2, len(`\u0022`), 16, false)
	case 'U':
		return readCode(text, 2, len(`\U00000022`), 16, false)
	}
	return readCode(text, 1, len(`\042`), 8, true)
}

// readCode reads an escape whose code is the number in text[from:width].
func readCode(text []byte, from, width, base int, isByte bool) escape {
	if len(text) < width {
		return escape{}
	}

	code := 0
	for _, c := range text[from:width] {
		if !isAlphanumeric(c) {
			return escape{}
		}
		digit := strings.IndexByte("0123456789abcdef"[:base], c|0x20)
		code = code*base + digit
		if digit < 0 || code > utf8.MaxRune || isByte && code > 0xff {
			return escape{}
		}
	}
	return escape{width: width, code: rune(code), isByte: isByte}
}

// readEntity reads a character reference of HTML or XML.
func readEntity(text []byte) escape {
	end := 2
	for end < len(text) && isAlphanumeric(text[end]) {
		end++
	}
	if end == len(text) || text[end] != ';' {
		return escape{}
	}

	plain := html.UnescapeString(unsafe.String(&text[0], end+1))
	c, size := utf8.DecodeRuneInString(plain)
	if size < len(plain) {
		return escape{}
	}
	return escape{width: end + 1, code: c}
}

func isAlphanumeric(c byte) bool { return '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z' }

// Begins reports whether a text begins with an escape other than a colour.
func Begins(text []byte) bool { return readEscape(text).width > 0 && text[0] != colour }

// Scanner finds the escapes of a text. It searches for each introducer by itself, which is several times faster
// than a loop over the bytes.
type Scanner struct {
	Text []byte
	// after has, for each introducer, the position after its next occurrence. The end of the text counts as one.
	after [len(introducers)]int
}

// Next returns the position of the first escape from a position on, or the end of the text. Each call must begin after
// the result of the last call.
func (s *Scanner) Next(from int) int {
	at, _ := s.next(from)
	return at
}

func (s *Scanner) next(from int) (int, escape) {
	for {
		at := len(s.Text)
		for i := range s.after {
			if s.after[i] <= from {
				n := bytes.IndexByte(s.Text[from:], introducers[i])
				if n < 0 {
					n = len(s.Text) - from
				}
				s.after[i] = from + n + 1
			}
			at = min(at, s.after[i]-1)
		}
		if at == len(s.Text) {
			return at, escape{}
		}

		if e := readEscape(s.Text[at:]); e.width > 0 {
			return at, e
		}
		from = at + 1
	}
}
