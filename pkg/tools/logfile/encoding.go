package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
)

// Encoding is the character encoding of a text.
type Encoding = encoding.Encoding

// EncodingOf returns the encoding with a name of the WHATWG's standard, such as gbk or windows-1251.
func EncodingOf(name string) (Encoding, error) {
	e, err := htmlindex.Get(name)
	if err != nil || e == encoding.Replacement { // Replacement stands for encodings that cannot be decoded.
		return nil, fmt.Errorf("unknown encoding %q: use a name such as windows-1251, gbk or shift_jis", name)
	}
	return e, nil
}

// decodeLine returns a line in UTF-8. Files that were concatenated, or to which several programs have appended, have
// byte-order marks and lines of UTF-16 in their middle.
func (r *Reader) decodeLine(line []byte) []byte {
	if wide := bytes.TrimPrefix(line, []byte("\xff\xfe")); isWide(wide) {
		if text, err := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder().Bytes(wide); err == nil {
			return bytes.TrimSuffix(text, []byte{'\r'})
		}
	}
	return r.toUTF8(bytes.TrimPrefix(line, []byte("\ufeff")))
}

// isWide reports whether a line is Latin text in UTF-16, as PowerShell appends it: most odd bytes are zeros.
func isWide(line []byte) bool {
	if len(line) < 2 || line[1] != 0 || len(line)%2 != 0 {
		return false
	}
	zeros := 0
	for i := 1; i < len(line); i += 2 {
		if line[i] == 0 {
			zeros++
		}
	}
	return zeros*4 > len(line)/2*3
}

// toUTF8 converts the bytes of a text that are not UTF-8 from Windows-1252. The valid characters stay, unless there are
// so few that they are valid by chance.
func (r *Reader) toUTF8(text []byte) []byte {
	if utf8.Valid(text) {
		return text
	}
	r.guesses.Recoded = true
	return recodeInvalid(text)
}

// recodeInvalid is toUTF8 without a note of the guess.
func recodeInvalid(text []byte) []byte {
	if utf8.Valid(text) {
		return text
	}
	valid, invalid := 0, 0
	for rest := text; len(rest) > 0; {
		c, size := utf8.DecodeRune(rest)
		if size > 1 {
			valid += size
		} else if c == utf8.RuneError {
			invalid++
		}
		rest = rest[size:]
	}
	var out []byte
	for len(text) > 0 {
		c, size := utf8.DecodeRune(text)
		if size == 1 || valid < invalid {
			if c, size = charmap.Windows1252.DecodeByte(text[0]), 1; c == utf8.RuneError {
				c = rune(text[0]) // The code page lacks five bytes, which must not be lost.
			}
		}
		out, text = utf8.AppendRune(out, c), text[size:]
	}
	return out
}

// errNarrowTail is returned if a program has appended lines of single bytes to a text in UTF-16.
var errNarrowTail = errors.New("the text changes from UTF-16 to another encoding: split the file there")

// isNarrowTail reports whether a line consists of lines of single bytes that were decoded as UTF-16. Their line ends
// have become U+0A0D, which is no character.
func isNarrowTail(line []byte) bool {
	return len(line) > 0 && line[0] >= utf8.RuneSelf && bytes.Contains(line, []byte("\u0a0d")) && utf8.Valid(line)
}
