package templatefunc

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"reflect"
	"strings"
	"text/template"
	"time"
	"unicode/utf8"
)

// This file has the functions of templates that can make text longer. Each checks how long its result can become before
// it makes it, and counts what it made: a short template can produce very long text.

// grown runs a function whose result has at most so many bytes.
func (r *Runner) grown(most int, f func() string) (string, error) {
	if most > maxMade-r.budget.made {
		return "", ErrOutput
	}
	out := f()
	return out, r.budget.take(len(out))
}

// growth has the functions of one text, and how many bytes they can make of one.
var growth = map[string]struct {
	f      func(string) string
	factor int
}{
	"ToLower":   {strings.ToLower, 3},
	"ToUpper":   {strings.ToUpper, 3},
	"lower":     {strings.ToLower, 3},
	"upper":     {strings.ToUpper, 3},
	"title":     {strings.Title, 3}, //nolint:staticcheck // a word begins behind white space or a sign, as documented
	"urlencode": {url.QueryEscape, 3},
	"b64enc":    {func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }, 4},
}

// printers has the functions that print values of any kind, and how many bytes they can make of one.
var printers = map[string]struct {
	f      func(...any) string
	factor int
}{
	"print":    {fmt.Sprint, 1},
	"println":  {fmt.Sprintln, 1},
	"html":     {template.HTMLEscaper, 5},
	"js":       {template.JSEscaper, 6},
	"urlquery": {template.URLQueryEscaper, 3},
}

func (r *Runner) addTextFuncs(m template.FuncMap) {
	for name, g := range growth {
		m[name] = func(s string) (string, error) { return r.grown(g.factor*len(s), func() string { return g.f(s) }) }
	}
	for name, p := range printers {
		m[name] = func(v ...any) (string, error) {
			return r.grown(p.factor*sizeOf(v).bytes, func() string { return p.f(v...) })
		}
	}
	m["printf"] = func(format string, v ...any) (string, error) {
		return r.grown(formatted(format, v), func() string { return fmt.Sprintf(format, v...) })
	}
	m["Replace"] = r.replace
	m["replace"] = func(old, with, s string) (string, error) { return r.replace(s, old, with, -1) }
	m["regexReplaceAll"] = r.replaceMatches
	m["regexReplaceAllLiteral"] = r.replaceMatchesLiterally
	m["repeat"] = r.repeat
	m["indent"] = func(n int, s string) (string, error) { return r.indent("", n, s) }
	m["nindent"] = func(n int, s string) (string, error) { return r.indent("\n", n, s) }
	m["alignLeft"] = func(count int, s string) (string, error) { return r.align(count, s, false) }
	m["alignRight"] = func(count int, s string) (string, error) { return r.align(count, s, true) }
	m["date"] = r.date
	m["toString"] = r.toString
	m["fromJson"] = r.fromJSON
}

func (r *Runner) replace(s, old, with string, n int) (string, error) {
	count := strings.Count(s, old)
	if n >= 0 {
		count = min(count, n)
	}
	return r.grown(len(s)+count*max(0, len(with)-len(old)), func() string { return strings.Replace(s, old, with, n) })
}

// repeat returns s n times.
func (r *Runner) repeat(n int, s string) (string, error) {
	if n <= 0 || s == "" {
		return "", nil
	}
	if n > maxMade/len(s) {
		return "", ErrOutput
	}
	return r.grown(n*len(s), func() string { return strings.Repeat(s, n) })
}

// indent puts first before s, and n blanks before each line.
func (r *Runner) indent(first string, n int, s string) (string, error) {
	pad, err := r.repeat(n, " ")
	if err != nil {
		return "", err
	}
	return r.grown(len(first)+len(s)+len(pad)*(1+strings.Count(s, "\n")), func() string {
		return first + pad + strings.ReplaceAll(s, "\n", "\n"+pad)
	})
}

// align pads or cuts s on the left or the right to count characters.
func (r *Runner) align(count int, s string, onLeft bool) (string, error) {
	missing := count - utf8.RuneCountInString(s)
	switch {
	case count < 0:
		return s, nil
	case missing <= 0 && onLeft:
		return s[characters(s, -missing):], nil
	case missing <= 0:
		return s[:characters(s, count)], nil
	}
	pad, err := r.repeat(missing, " ")
	if err != nil {
		return "", err
	}
	return r.grown(len(s)+missing, func() string {
		if onLeft {
			return pad + s
		}
		return s + pad
	})
}

// date prints a time in the time zone of the process.
func (r *Runner) date(layout string, v any) (string, error) {
	t, err := timeOf(v)
	if err != nil {
		return "", err
	}
	return r.grown(3*len(layout), func() string { return t.Local().Format(layout) })
}

// toString returns a value as it is printed; what is missing is the empty text.
func (r *Runner) toString(v any) (string, error) {
	if v == nil {
		return "", nil
	}
	return r.grown(sizeOf([]any{v}).bytes, func() string { return fmt.Sprint(v) })
}

// characters returns how many bytes the first n characters have; all of them for a negative n.
func characters(s string, n int) int {
	for at := range s {
		if n == 0 {
			return at
		}
		n--
	}
	return len(s)
}

// truncateText returns the first n characters, or for a negative n the last.
func truncateText(n int, s string) string {
	if n >= 0 {
		return s[:characters(s, n)]
	}
	return s[characters(s, max(0, utf8.RuneCountInString(s)+n)):]
}

// substring returns the characters from start up to end; up to the last one for a negative end.
func substring(start, end int, s string) string {
	s = s[:characters(s, end)]
	return s[characters(s, max(0, start)):]
}

// size is about what a value takes when it is printed: its bytes at most, how many single values it has, and the bytes
// of the longest value of a list.
type size struct{ bytes, values, longest int }

func (s *size) add(v any) {
	inner := size{bytes: 400, values: 1} // a number has 309 digits at most
	switch v := v.(type) {
	case string:
		inner.bytes = len(v) + 1
	case written:
		inner.bytes = len(v) + 1
	case []any:
		inner = sizeOf(v)
	case map[string]any:
		for k, e := range v {
			inner.add(k)
			inner.add(e)
		}
	case map[string]string:
		for k, e := range v {
			inner.bytes += len(k) + len(e) + 2
			inner.values += 2
		}
	case time.Time:
	default:
		if r := reflect.ValueOf(v); r.Kind() == reflect.Slice {
			inner = size{bytes: 4*r.Len() + 2, values: r.Len()}
		}
	}
	s.bytes += inner.bytes
	s.values += inner.values
	s.longest = max(s.longest, inner.bytes)
}

func sizeOf(list []any) size {
	s := size{bytes: 2}
	for _, v := range list {
		s.add(v)
	}
	return s
}

// formatted is the most that printf can make: widths count for each single value, and escapes take up to six bytes.
func formatted(format string, v []any) int {
	const widest = 1e6 // wider ones are refused by fmt
	args := sizeOf(v)
	most := len(format) + args.bytes
	for i := 0; i < len(format); i++ {
		if format[i] != '%' {
			continue
		}
		width, number, factor := 0, 0, 1
		for i++; i < len(format) && strings.IndexByte("+-# 0123456789.*[]", format[i]) >= 0; i++ {
			switch c := format[i]; {
			case c >= '0' && c <= '9':
				number = min(10*number+int(c-'0'), widest)
				continue
			case c == '*':
				width += widest
			case c == '#' || c == '+':
				factor = 6
			}
			width, number = width+number, 0
		}
		if i < len(format) && strings.IndexByte("qxXU", format[i]) >= 0 {
			factor = 6
		}
		most += (width+number)*args.values + factor*args.longest
	}
	return most
}
