package cli

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Sanitize returns a writer to w that escapes control sequences for a terminal. Log lines and labels are untrusted,
// and could hide lines, change the title or type commands. Escape characters are written as \x1b, and marks that
// change the direction of text as \u202e. If w is no terminal it is returned as it is: files and pipes get every
// byte.
func Sanitize(w io.Writer) io.Writer {
	f, ok := w.(*os.File)
	if !ok {
		return w
	}
	if info, err := f.Stat(); err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return w
	}
	return &sanitizer{w: w}
}

// AllowColours lets colours through to a terminal, those in the text as well.
func (o *IO) AllowColours() {
	if s, ok := o.Stdout.(*sanitizer); ok {
		s.colours = true
	}
}

// unwrap returns the writer below a sanitizer, for our own control sequences.
func unwrap(w io.Writer) io.Writer {
	if s, ok := w.(*sanitizer); ok {
		return s.w
	}
	return w
}

type sanitizer struct {
	w       io.Writer
	colours bool

	mu       sync.Mutex
	rest     []byte // start of a character or colour sequence that the next Write may complete
	coloured bool   // a colour is active
}

var (
	colourCode = regexp.MustCompile(`^\x1b\[[0-9;:]*m`)
	colourHead = regexp.MustCompile(`^\x1b(\[[0-9;:]{0,32})?$`)
	colourOff  = regexp.MustCompile(`^\x1b\[0*m$`)
)

// Write implements io.Writer.
func (s *sanitizer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	in := append(s.rest, p...)
	out := make([]byte, 0, len(in)+16)
	for len(in) > 0 {
		n := s.next(&out, in)
		if n == 0 {
			break
		}
		in = in[n:]
	}
	s.rest = append([]byte(nil), in...)
	if _, err := s.w.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

// next writes the first character or sequence of in and returns its length, or 0 if it is incomplete.
func (s *sanitizer) next(out *[]byte, in []byte) int {
	if !utf8.FullRune(in) {
		return 0
	}
	r, n := utf8.DecodeRune(in)
	switch {
	case r == '\n':
		if s.coloured {
			*out, s.coloured = append(*out, "\x1b[0m"...), false
		}
	case r == '\r' && len(in) == 1:
		return 0
	case r == '\t', r == '\r' && in[1] == '\n':
	case r == 0x1b && s.colours && colourCode.Match(in):
		code := colourCode.Find(in)
		*out, s.coloured = append(*out, withoutConceal(string(code))...), !colourOff.Match(code)
		return len(code)
	case r == 0x1b && s.colours && colourHead.Match(in):
		return 0
	case r < ' ', r >= 0x7f && r < 0xa0:
		*out = fmt.Appendf(*out, `\x%02x`, r)
		return n
	case unicode.Is(unicode.Bidi_Control, r), r == '\u2028', r == '\u2029': // the last two are line separators
		*out = fmt.Appendf(*out, `\u%04x`, r)
		return n
	case r == utf8.RuneError && n == 1:
		// Some terminals interpret invalid UTF-8 as control characters.
		*out = fmt.Appendf(*out, `\x%02x`, in[0])
		return n
	}
	*out = append(*out, in[:n]...)
	return n
}

// withoutConceal returns a colour code without the parameter 8, which makes text invisible. An 8 stays where it is part
// of a colour, as in 38;5;8.
func withoutConceal(code string) string {
	var kept []string
	for params := strings.Split(code[len("\x1b["):len(code)-1], ";"); len(params) > 0; {
		n := parameterLength(params)
		if n == 0 {
			break // Terminals disagree on where a malformed colour ends.
		}
		if style, _, _ := strings.Cut(params[0], ":"); strings.TrimLeft(style, "0") != "8" {
			kept = append(kept, params[:n]...)
		}
		params = params[n:]
	}
	if len(kept) == 0 {
		return ""
	}
	return "\x1b[" + strings.Join(kept, ";") + "m"
}

// parameterLength returns how many parameters the first style or colour takes, or 0 if it is malformed.
func parameterLength(params []string) int {
	if !slices.Contains([]string{"38", "48", "58"}, strings.TrimLeft(params[0], "0")) {
		return 1
	}
	n := 0
	if len(params) > 1 {
		n = map[string]int{"5": 3, "2": 5}[strings.TrimLeft(params[1], "0")] // A palette index, or red, green and blue.
	}
	if n > len(params) || strings.Contains(strings.Join(params[:n], ";"), ":") {
		return 0
	}
	return n
}
