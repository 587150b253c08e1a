package logdiff

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/logline/meaning"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
)

// entry is a line with its labels and the fields that a parser finds in it.
type entry struct {
	*engine.LogEntry
	labels labels.Labels
	level  string
	// isHiddenError is set if the level is error although the stored level is not.
	isHiddenError bool
	// parser is the stage that extracts fields.
	parser string
	fields []labels.Label
	// loose are the fields that the parser would read with their punctuation, or not at all.
	loose []string

	meaning *meaning.Entry
	failure meaning.Failure
}

// parse extracts the fields of a line in JSON, and the pairs of key and value of any other line.
func (t *table) parse(set labels.Labels, e *engine.LogEntry) entry {
	stored := cmp.Or(e.Metadata.Get(levelLabel), set.Get(levelLabel))
	out := entry{LogEntry: e, labels: set, level: logline.LevelOfEntry(set, stored, e.Line)}
	out.isHiddenError = out.level != stored
	out.meaning = meaning.Read(e.Line, e.Metadata)
	out.failure = out.meaning.Failure()
	if t.req.Patterns {
		return out
	}

	line := []byte(e.Line)
	out.parser = "json"
	if logline.FormatOf(line) != logline.JSON {
		out.parser = "logfmt"
		line, _, _ = bytes.Cut(line, []byte{'\n'})
	}
	t.reader.Fields(line, func(f *logline.Field) bool {
		named := out.parser == "json" || isLetter(f.Name[0])
		if named && !f.Aside && !f.InArray && !bytes.HasPrefix(f.Name, []byte("__error")) {
			value := strings.ToValidUTF8(string(f.Value), "")
			out.fields = append(out.fields, labels.Label{Name: string(f.Name), Value: value})
			if f.Loose {
				out.loose = append(out.loose, string(f.Name))
			}
		}
		return true
	})
	slices.SortStableFunc(out.fields, func(a, b labels.Label) int { return strings.Compare(a.Name, b.Name) })
	out.fields = slices.CompactFunc(out.fields, func(a, b labels.Label) bool { return a.Name == b.Name })
	if detail := out.failure.Detail; detail.Text != "" {
		if _, ok := out.fieldOf(out.failure.Message.From); !ok {
			out.failure = meaning.Failure{Message: detail} // A query can select only this one.
		}
	}
	return out
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// has reports whether the parser found a field.
func (e *entry) has(name string) bool {
	return slices.ContainsFunc(e.fields, func(l labels.Label) bool { return l.Name == name })
}

// key returns the key of a field that a stage extracts. As in a query, labels and metadata keep their names.
func (e *entry) key(name, stage string) fieldKey {
	if stage == e.parser && slices.Contains(e.loose, name) {
		stage = fieldStage
	}
	if e.labels.Has(name) || e.Metadata.Has(name) {
		name += "_extracted"
	}
	return fieldKey{name, stage}
}

// addFields records the labels, fields and numbers of the last line, which has the pattern p.
func (t *table) addFields(s *service, e *entry, p *pattern, message string) {
	e.labels.Range(func(l labels.Label) {
		if l.Name != searchexpr.ServiceName && l.Value != s.name {
			t.note(s, fieldKey{name: l.Name}, l.Value)
		}
	})
	e.Metadata.Range(func(l labels.Label) { t.note(s, fieldKey{name: l.Name}, l.Value) })
	for _, l := range e.fields {
		repeated := e.labels.Get(l.Name) == l.Value || e.Metadata.Get(l.Name) == l.Value
		isMessage := slices.Contains(s.messages.Config.MessageKeys, l.Name) ||
			e.meaning.ProgramLine() != e.Line && logline.WrappingOf([]byte(l.Name)) != logline.NeverWraps
		if !repeated && !isMessage && !isTime(l.Name, l.Value) {
			t.note(s, e.key(l.Name, e.parser), l.Value)
		}
	}
	t.addHeader(s, e)
	t.addTrace(s, e)
	isRequest := t.addRequest(s, e)
	s.addUnit(e)
	if isRequest || strings.HasPrefix(message, "{") {
		return
	}
	for i := range namedValues {
		if n := &namedValues[i]; !e.has(n.name) {
			if value := n.find(e.Line); value != "" {
				t.note(s, e.key(n.name, n.stage), value)
			}
		}
	}
	if p != nil {
		p.addQuantities(e, message, int32(len(t.lines)-1))
	}
}

// headerStage stands for the stage of a field of the header. A query finds such a value by a line filter.
const headerStage = "header"

// addHeader records the fields of the last line's header. Its call site tells apart statements with the same text.
func (t *table) addHeader(s *service, e *entry) {
	line := e.meaning.ProgramLine()
	h := logline.Parse([]byte(line[:min(len(line), maxText)]))
	note := func(name string, value []byte) {
		if len(value) > 0 && utf8.Valid(value) {
			t.note(s, fieldKey{name, headerStage}, string(value))
		}
	}
	note("host", h.Host)
	note("process", h.Process)
	if h.CallSite != nil {
		note("call_site", h.CallSite)
	} else {
		note("logger", h.Logger)
	}
}

// IsHeaderField reports whether rows use a name for a part of the header of a line. No parser of LogQL has such fields.
func IsHeaderField(name string) bool {
	return name == "host" || name == "process" || name == "call_site" || name == "logger"
}

// isTime reports whether a field holds a point in time, which differs between any two time ranges.
func isTime(name, value string) bool {
	switch name {
	case "ts", "timestamp", "_timestamp", "date":
		return true
	}
	var stamp logline.Stamp
	return len(value) >= len("15:04:05") && strings.ContainsAny(value, ":-/") &&
		stamp.Scan([]byte(value), logline.OrderUnknown) == len(value)
}

// namedValue is a value in plain text that the word before it names, such as "version 3.16.0".
type namedValue struct {
	name string
	// hint is the name without its first letter, which may be a capital.
	hint     string
	anchored *regexp.Regexp
	stage    string
}

var namedValues = []namedValue{
	newNamedValue("version", `v?\d(?:[\w.+-]*\w)?`),
	newNamedValue("status", `\d{1,3}\b`),
	newNamedValue("code", `\d{1,5}\b`),
}

func newNamedValue(name, value string) namedValue {
	expr := "[" + strings.ToUpper(name[:1]) + name[:1] + "]" + name[1:] + ":? (?P<" + name + ">" + value + ")"
	return namedValue{name: name, hint: name[1:], anchored: regexp.MustCompile("^" + expr), stage: regexpStage(expr)}
}

// find returns the first value in a line, as the stage does.
func (n *namedValue) find(line string) string {
	for at := 1; at < len(line); at += len(n.hint) {
		i := strings.Index(line[at:], n.hint)
		if i < 0 {
			break
		}
		at += i
		if m := n.anchored.FindStringSubmatch(line[at-1:]); m != nil {
			return m[1]
		}
	}
	return ""
}
