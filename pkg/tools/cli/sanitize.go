package cli

import (
	"fmt"
	"io"
	"os"
	"regexp"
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
		*out, s.coloured = append(*out, code...), !colourOff.Match(code)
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
