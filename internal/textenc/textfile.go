package textenc

import (
	"bytes"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Reader converts the text of r to UTF-8 and removes its byte-order mark. Text without a mark is not changed.
func Reader(r io.Reader) io.Reader { return transform.NewReader(r, unicode.BOMOverride(transform.Nop)) }

// Decode is Reader for text in memory. Invalid UTF-16 is returned unchanged.
func Decode(text []byte) []byte {
	out, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	if err != nil {
		return text
	}
	return out
}

// Problem is the probable cause of a syntax error. Line and Column count from 1.
type Problem struct {
	Line, Column int
	Message      string
}

var (
	fence = []byte("```")
	// spaces look like blanks, and YAML reads them as letters.
	spaces = map[rune]string{'\u00a0': "U+00A0", '\u2007': "U+2007", '\u202f': "U+202F", '\u3000': "U+3000"}
)

// Suspect returns the probable cause of a YAML syntax error, or nil. Call it only after an error: valid texts may have such
// characters, too.
func Suspect(text []byte) *Problem {
	number := 0
	for line := range bytes.Lines(text) {
		number++
		if bytes.HasPrefix(bytes.TrimSpace(line), fence) {
			return &Problem{number, bytes.Index(line, fence) + 1, "``` is a Markdown code fence: remove it, and the " +
				"one at the end"}
		}
		if i := invalid(line); i >= 0 {
			return &Problem{number, utf8.RuneCount(line[:i]) + 1, "the text is not UTF-8: it was probably saved in a Windows code page. Save it as UTF-8"}
		}
		if p := suspectLine(line); p != nil {
			p.Line = number
			return p
		}
	}
	return nil
}

// invalid returns the offset of the first byte that is not UTF-8, or -1.
func invalid(text []byte) int {
	for i := 0; i < len(text); {
		r, size := utf8.DecodeRune(text[i:])
		if r == utf8.RuneError && size == 1 {
			return i
		}
		i += size
	}
	return -1
}

func suspectLine(line []byte) *Problem {
	before := ' ' // the last letter that is no blank
	column := 0
	for i := 0; i < len(line); {
		r, size := utf8.DecodeRune(line[i:])
		column++
		i += size
		switch {
		case spaces[r] != "" && (before == ' ' || before == ':' || before == '-'):
			return &Problem{0, column, "found a no-break space (" + spaces[r] + "), probably copied from a web page: " +
				"replace it with a normal space"}
		case r == '#' && before == ' ':
			return nil
		case r != ' ' && r != '\t':
			before = r
		}
	}
	return nil
}
