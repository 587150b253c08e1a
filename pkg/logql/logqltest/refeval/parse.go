package refeval

import (
	"encoding/json"
	"regexp"
	"strconv"
	"strings"

	"logstore/pkg/logql/syntax"
)

// field is a key of a JSON object, and its value as it is in the text.
type field struct {
	key   string
	value json.RawMessage
}

// fields returns the fields of an object in their order, and whether the whole text is a valid object.
func fields(text string) (list []field, ok bool) {
	d := json.NewDecoder(strings.NewReader(hideInvalidEscapes(text)))
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		return nil, false
	}
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return list, false
		}
		f := field{key: key.(string)}
		if err := d.Decode(&f.value); err != nil {
			return list, false
		}
		list = append(list, f)
	}
	_, err := d.Token()
	return list, err == nil
}

// text returns a value as a label: strings without their quotes, null as an empty string.
func (f *field) text() string {
	written := showEscapes.Replace(string(f.value))
	switch {
	case strings.HasPrefix(written, `"`):
		written, _ = unquote(written)
	case written == "null":
		return ""
	}
	return written
}

// json extracts all fields except arrays; names of nested fields are joined with underscores.
func (l *Line) json() {
	list, ok := fields(l.Text)
	if !ok {
		l.Unsure = l.Unsure || strings.HasPrefix(strings.TrimSpace(l.Text), "{")
		l.fail("JSONParserErr")
		return
	}
	l.flatten("", list)
}

func (l *Line) flatten(prefix string, list []field) {
	for _, f := range list {
		switch f.value[0] {
		case '{':
			inner, _ := fields(string(f.value))
			l.flatten(prefix+f.key+"_", inner)
		case '[', 'n':
		default:
			l.extract(prefix+f.key, f.text())
		}
	}
}

var pathSteps = regexp.MustCompile(`\["([^"]*)"\]|\[(\d+)\]|([^.\[]+)`)

// jsonFields extracts the values at given paths. A missing one is an empty label.
func (l *Line) jsonFields(list []syntax.Extraction) {
	if _, ok := fields(l.Text); !ok {
		l.Unsure = l.Unsure || strings.ContainsAny(l.Text[:min(1, len(l.Text))], "{[\"")
		if l.Text != "" {
			l.fail("JSONParserErr")
		}
		return
	}
	for _, e := range list {
		at := &field{value: json.RawMessage(hideInvalidEscapes(l.Text))}
		for _, step := range pathSteps.FindAllStringSubmatch(e.Expression, -1) {
			at = at.inner(step[1]+step[3], step[2])
		}
		l.extract(e.Name, at.text())
	}
}

// inner returns the first field of that name, or the element at that index.
func (f *field) inner(name, index string) *field {
	if index != "" {
		var elements []json.RawMessage
		i, _ := strconv.Atoi(index)
		if json.Unmarshal(f.value, &elements) == nil && i < len(elements) {
			return &field{value: elements[i]}
		}
		return &field{}
	}
	list, _ := fields(string(f.value))
	for i := range list {
		if list[i].key == name {
			return &list[i]
		}
	}
	return &field{}
}

// unpack reverses promtail's pack stage; other lines are unchanged.
func (l *Line) unpack() {
	list, ok := fields(l.Text)
	if !ok {
		l.Unsure = l.Unsure || strings.HasPrefix(l.Text, "{")
		if l.Text != "" {
			l.fail("JSONParserErr")
		}
		return
	}
	packed := false
	for _, f := range list {
		packed = packed || f.key == "_entry" && f.value[0] == '"'
	}
	for _, f := range list {
		if packed && f.value[0] == '"' {
			if f.key == "_entry" {
				l.Text = f.text()
			} else {
				l.extract(f.key, f.text())
			}
		}
	}
}

// pair matches key=value, where the value may be quoted, or a key alone.
var (
	pair = regexp.MustCompile(`^([^\x00-\x20="]+)(=("(?:[^"\\]|\\.)*"|[^\x00-\x20="]*))?(?:[\x00-\x20]|$)`)
	// gluedPair matches a pair with a quoted value that the next pair follows without a blank.
	gluedPair = regexp.MustCompile(`^([^\x00-\x20="]+)(=("(?:[^"\\]|\\.)*"))`)
	// loosePair also matches a quoted value that is cut off, and a bare value with quotes or equals signs.
	loosePair = regexp.MustCompile(`^([^\x00-\x20="]+)(=("(?:[^"\\]|\\.)*$|[^\x00-\x20"][^\x00-\x20]*))`)
	broken    = regexp.MustCompile(`^[^\x00-\x20]+`)
)

// logfmt extracts all pairs, or the named ones. Malformed pairs end the line in strict mode. Otherwise a malformed
// value is kept, and a pair with a malformed key is skipped, as are malformed values with quotes behind it.
func (l *Line) logfmt(s *syntax.LogfmtParser) {
	found, foreign := map[string]string{}, false
	const blanks = "\x00\t\n\r\x1b " // all characters up to the space separate pairs
	rest := strings.TrimLeft(l.Text, blanks)
	for ; rest != ""; rest = strings.TrimLeft(rest, blanks) {
		m := pair.FindStringSubmatch(rest)
		if m == nil {
			m = gluedPair.FindStringSubmatch(rest)
		}
		if m == nil && !s.Strict {
			m = loosePair.FindStringSubmatch(rest)
			if m != nil && foreign && strings.Contains(m[3], `"`) {
				rest = rest[len(m[0]):]
				continue
			}
			if m != nil && m[3][0] == '"' {
				m[3] += `"`
			}
		}
		if m == nil {
			if s.Strict {
				l.fail("LogfmtParserErr")
				break
			}
			rest, foreign = rest[len(broken.FindString(rest)):], true
			continue
		}
		rest = rest[len(m[0]):]
		key, value := m[1], m[3]
		if strings.HasPrefix(value, `"`) {
			var valid bool
			if value, valid = unquote(value); !valid && s.Strict {
				l.fail("LogfmtParserErr")
				break
			}
		}
		if found[key] == "" {
			found[key] = value
		}
		if len(s.Extractions) == 0 && (value != "" || s.KeepEmpty) {
			l.extract(key, value)
		}
	}
	for _, e := range s.Extractions {
		l.extract(e.Name, found[e.Expression])
	}
}

var capture = regexp.MustCompile(`<([a-zA-Z_][a-zA-Z0-9_]*)>`)

// pattern extracts captures: each has the text up to the next literal, or all of the rest if that is missing.
func (l *Line) pattern(expr string) {
	at := capture.FindAllStringSubmatchIndex(expr, -1)
	rest, ok := strings.CutPrefix(l.Text, expr[:at[0][0]])
	if !ok || l.Text == "" {
		return
	}
	for i, m := range at {
		end := len(expr)
		if i+1 < len(at) {
			end = at[i+1][0]
		}
		value, found := rest, false
		if literal := expr[m[1]:end]; literal != "" {
			value, rest, found = strings.Cut(rest, literal)
		}
		if name := expr[m[2]:m[3]]; name != "_" {
			l.extract(name, value)
		}
		if !found {
			return
		}
	}
}
