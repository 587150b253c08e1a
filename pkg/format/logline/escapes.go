package logline

import (
	"bytes"

	"logstore/internal/jsonscan"
)

// AppendUnquoted appends the value of a quoted string of JSON or logfmt, which is given without its quotes. Besides the
// escapes of JSON it resolves \', and half a surrogate pair becomes U+FFFD.
//
// A string with any other escape, such as "C:\temp\dir", was not written by these rules. Its value is the text as it is
// written, and valid is false.
func AppendUnquoted(dst, quoted []byte) (out []byte, valid bool) {
	out, valid = jsonscan.AppendUnescaped(dst, quoted, true)
	if !valid && bytes.Contains(quoted, []byte(`\'`)) {
		out, valid = jsonscan.AppendUnescaped(out[:len(dst)], withPlainApostrophes(quoted), true)
	}
	if !valid {
		out = append(out[:len(dst)], quoted...)
	}
	return out, valid
}

// withPlainApostrophes returns a copy of a quoted string in which apostrophes are not escaped.
func withPlainApostrophes(quoted []byte) []byte {
	out := make([]byte, 0, len(quoted))
	for i := 0; i < len(quoted); i++ {
		if quoted[i] == '\\' && i+1 < len(quoted) {
			i++
			if quoted[i] != '\'' {
				out = append(out, '\\')
			}
		}
		out = append(out, quoted[i])
	}
	return out
}

// AppendDecoded appends a line with each valid escape of JSON resolved: the text that a reader of the line sees.
func AppendDecoded(dst, line []byte) []byte {
	for {
		i := bytes.IndexByte(line, '\\')
		if i < 0 {
			return append(dst, line...)
		}
		dst = append(dst, line[:i]...)
		line = line[i:]

		n := min(escapeLen(line), len(line))
		out, valid := AppendUnquoted(dst, line[:n])
		// The long s and the Kelvin sign equal s and k in a search, which Bloom filters cannot know of an escape.
		if char := out[len(dst):]; !valid || string(char) == "\u017f" || string(char) == "\u212a" {
			n = 1
			out = append(out[:len(dst)], '\\')
		}
		dst = out
		line = line[n:]
	}
}

// escapeLen returns the length of the escape at the beginning of b. A surrogate pair is one escape.
func escapeLen(b []byte) int {
	const unit = len(`\u0000`)
	switch {
	case at(b, 1) != 'u':
		return 2
	case at(b, 2)|0x20 == 'd' && at(b, 3) >= '8' && hasPrefixAt(b, unit, `\u`) && at(b, unit+2)|0x20 == 'd':
		return 2 * unit
	}
	return unit
}
