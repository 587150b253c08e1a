package distributor

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"logstore/internal/jsonscan"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// addGenericFields adds the metadata configured in discover_generic_fields: each from the first of its names that the
// stream, the entry's metadata or its line has. A name may be a path into JSON, as in http.status. Metadata that the
// entry has already is not replaced.
func (c *validator) addGenericFields(info *streamInfo, e *wire.PushEntry) {
	var lineField func(line []byte, name string) string
	for _, field := range c.generic {
		has := func(p model.Pair) bool { return p.Name == field }
		if slices.ContainsFunc(e.Metadata, has) {
			continue
		}
		value := ""
		for _, name := range c.limits.DiscoverGenericFields[field] {
			if value = info.labels.Get(name); value != "" {
				break
			}
			if i := slices.IndexFunc(e.Metadata, func(p model.Pair) bool { return p.Name == name }); i >= 0 {
				value = e.Metadata[i].Value
				break
			}
			if lineField == nil {
				lineField = fieldReader(e.Line)
			}
			if value = lineField(e.Line, name); value != "" {
				break
			}
		}
		if value == "" {
			continue
		}
		at := 0
		for at < len(e.Metadata) && e.Metadata[at].Name < field {
			at++
		}
		from := len(c.meta)
		c.meta = append(append(c.meta, e.Metadata[:at]...), model.Pair{Name: field, Value: value})
		c.meta = append(c.meta, e.Metadata[at:]...)
		e.Metadata = c.meta[from:len(c.meta):len(c.meta)]
	}
}

// genericFields returns the names of the fields to discover, normalized and sorted.
func genericFields(fields map[string][]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(fields)), func(name string) bool { return !wire.IsCleanName(name) })
}

// fieldReader returns the function that reads the fields of a line: of a JSON object, or else of logfmt.
func fieldReader(line []byte) func(line []byte, name string) string {
	if text := bytes.TrimLeft(line, " \t"); len(text) > 0 && text[0] == '{' && json.Valid(text) {
		return jsonField
	}
	return logfmtField
}

// jsonField returns a string, a number or a boolean of the object, or of one within it.
func jsonField(object []byte, name string) (found string) {
	first, rest, inner := strings.Cut(name, ".")
	jsonscan.Each(object, func(key, value []byte) bool {
		switch {
		case string(key) == name && value[0] == '"':
			text, _ := jsonscan.AppendUnescaped(nil, value[1:len(value)-1], true) // it is valid: the whole line is
			found = string(text)
		case string(key) == name && value[0] != '{' && value[0] != '[' && string(value) != "null":
			found = string(value)
		case inner && string(key) == first && value[0] == '{':
			found = jsonField(value, rest)
		}
		return found == ""
	})
	return found
}

// logfmtField returns the value of the first pair of that key.
func logfmtField(line []byte, name string) string {
	for i := 0; i < len(line); {
		n := bytes.Index(line[i:], []byte(name+"="))
		if n < 0 {
			return ""
		}
		i += n
		start := i + len(name) + 1
		if i > 0 && line[i-1] != ' ' && line[i-1] != '\t' {
			i = start
			continue
		}
		if start < len(line) && line[start] == '"' {
			end, _ := jsonscan.StringEnd(line, start+1)
			if end < 0 {
				return ""
			}
			s, err := strconv.Unquote(string(line[start : end+1]))
			if err != nil { // an unknown escape: the text is kept as it is written
				return strings.ReplaceAll(string(line[start+1:end]), `\'`, "'")
			}
			return s
		}
		value, _, _ := bytes.Cut(line[start:], []byte(" "))
		return string(value)
	}
	return ""
}
