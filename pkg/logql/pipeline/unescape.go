package pipeline

import (
	"bytes"

	"logstore/internal/jsonscan"
)

// unescape returns the value of a quoted string of JSON or logfmt, which is given without its quotes. Besides the
// escapes of JSON it resolves \', and half a surrogate pair becomes U+FFFD.
//
// A string with any other escape, such as "C:\temp\dir", was not written by these rules. Its value is the text as it is
// written, and valid is false. The value shares memory with the line or the arena.
func (s *lineState) unescape(quoted []byte) (value string, valid bool) {
	start := len(s.arena)
	out, valid := jsonscan.AppendUnescaped(s.arena, quoted, true)
	if !valid && bytes.Contains(quoted, []byte(`\'`)) {
		out, valid = jsonscan.AppendUnescaped(out[:start], withPlainApostrophes(quoted), true)
	}
	if !valid {
		s.arena = out[:start]
		return s.cleanText(quoted), false
	}
	s.arena = out
	return s.cleanText(out[start:len(out):len(out)]), true
}

// withPlainApostrophes returns a copy of a quoted string in which apostrophes are not escaped.
func withPlainApostrophes(quoted []byte) []byte {
	out := make([]byte, 0, len(quoted))
	for i := 0; i < len(quoted); i++ {
		if quoted[i] == '\\' && i+1 < len(quoted) {
			if i++; quoted[i] != '\'' {
				out = append(out, '\\')
			}
		}
		out = append(out, quoted[i])
	}
	return out
}
