package templatefunc

import (
	"encoding/base64"
	"maps"
	"net/url"
	"strings"
	"text/template"
	"time"
	"unsafe"

	"github.com/Masterminds/sprig/v3"

	"logstore/pkg/logql/syntax"
)

// staticFuncs are the functions that depend on their arguments only and make no text longer.
var staticFuncs = func() template.FuncMap {
	m := numberFuncs()
	for name, f := range (template.FuncMap{
		"Trim":       strings.Trim,
		"TrimLeft":   strings.TrimLeft,
		"TrimRight":  strings.TrimRight,
		"TrimPrefix": strings.TrimPrefix,
		"TrimSuffix": strings.TrimSuffix,
		"TrimSpace":  strings.TrimSpace,
		"trim":       strings.TrimSpace,
		"trimAll":    func(chars, s string) string { return strings.Trim(s, chars) },
		"trimPrefix": func(prefix, s string) string { return strings.TrimPrefix(s, prefix) },
		"trimSuffix": func(suffix, s string) string { return strings.TrimSuffix(s, suffix) },
		"trunc":      truncateText,
		"substr":     substring,
		"contains":   func(part, s string) bool { return strings.Contains(s, part) },
		"hasPrefix":  func(prefix, s string) bool { return strings.HasPrefix(s, prefix) },
		"hasSuffix":  func(suffix, s string) bool { return strings.HasSuffix(s, suffix) },
		"default":    sprig.GenericFuncMap()["default"],
		"b64dec":     decodeBase64,
		"urldecode":  url.QueryUnescape,

		"bytes":            bytesOf,
		"duration":         secondsOf,
		"duration_seconds": secondsOf,

		"toDate":          toDate,
		"toDateInZone":    toDateInZone,
		"unixToTime":      unixToTime,
		"unixEpoch":       sinceEpoch(time.Time.Unix),
		"unixEpochMillis": sinceEpoch(time.Time.UnixMilli),
		"unixEpochNanos":  unixNanos,
	}) {
		m[name] = f
	}
	return m
}()

// clockFuncs are the functions that may return another result later, for the same arguments and the same entry.
var clockFuncs = template.FuncMap{"now": time.Now}

// templateFuncs returns the functions that belong to r's line; for a nil r, where a template is only read, all
// functions.
func templateFuncs(r *Runner) template.FuncMap {
	m := template.FuncMap{}
	if r == nil {
		r = &Runner{}
		maps.Copy(m, staticFuncs)
		maps.Copy(m, clockFuncs)
	}
	m["__line__"] = r.currentLine
	m["__timestamp__"] = r.currentTime
	m["count"] = r.countMatches
	r.addTextFuncs(m)
	r.addGuards(m)
	if r.template != nil && r.template.json {
		maps.Copy(m, comparisons)
	}
	return m
}

func (r *Runner) countMatches(expr, s string) (int, error) {
	re, err := r.regexps.get(r.cpu, expr)
	if err != nil {
		return 0, err
	}
	n := 0
	for range re.All(r.cpu, raw(s)) {
		n++
	}
	return n, nil
}

// replaceMatches puts an expression such as "$1" in place of each match.
func (r *Runner) replaceMatches(expr, s, with string) (string, error) {
	return r.substitute(expr, s, with, strings.Count(with, "$"))
}

func (r *Runner) replaceMatchesLiterally(expr, s, with string) (string, error) {
	return r.substitute(expr, s, with, 0)
}

// substitute puts a text in place of each match. The text has at most so many references to groups.
func (r *Runner) substitute(expr, s, with string, references int) (string, error) {
	re, err := r.regexps.get(r.cpu, expr)
	if err != nil {
		return "", err
	}
	var out []byte
	end := 0
	for match := range re.All(r.cpu, raw(s)) {
		out, end = append(out, s[end:match[0]]...), match[1]
		// A group is at most the whole match.
		if len(out)+len(with)+references*(end-match[0]) > maxMade-r.budget.made {
			r.budget.made += len(out)
			return "", ErrOutput
		}
		if references == 0 {
			out = append(out, with...)
		} else {
			out = re.Plain.ExpandString(out, with, s, match)
		}
	}
	out = append(out, s[end:]...)
	return text(out), r.budget.take(len(out))
}

// noJSON is what fromJson returns for a text that is no JSON: it prints nothing, has no fields, and a range over it is
// empty.
type noJSON map[string]any

func (noJSON) String() string { return "" }

// fromJSON decodes a document. Decoded it takes several times the memory of its text.
func (r *Runner) fromJSON(s string) (any, error) {
	if r.budget.made+4*len(s) > maxMade {
		return nil, ErrOutput
	}
	r.budget.made += 4 * len(s)
	v, err := readJSON(s)
	if err != nil {
		return noJSON{}, nil
	}
	return v, nil
}

func decodeBase64(s string) (string, error) {
	b, err := base64.StdEncoding.DecodeString(s)
	return string(b), err
}

func bytesOf(s string) (number, error) {
	v, err := syntax.ParseSize(s)
	return number(v), err
}

func secondsOf(s string) (number, error) {
	v, err := syntax.ParseSeconds(s)
	return number(v), err
}

// text returns the bytes as a string that shares their memory.
func text(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// raw returns the string's bytes, which must not be written to.
func raw(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }
