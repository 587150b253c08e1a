package syslog

import (
	"bytes"
	"regexp"
	"slices"
	"unicode"
	"unicode/utf8"

	"logstore/pkg/model"
)

const (
	// structuredPrefix keeps structured data apart from labels and from the other metadata.
	structuredPrefix = "sd_"
	// maxParameters bounds the work for the structured data of a message.
	maxParameters = 256
)

// looksLikeRFC5424 reports whether the text after the priority begins with the version and the place of a timestamp.
func looksLikeRFC5424(b []byte) bool {
	return bytes.HasPrefix(b, []byte("1 ")) && (isDigit(at(b, 2)) || at(b, 2) == '-')
}

// readRFC5424 reads the text after the priority, and reports whether it could read all of the header.
//
// It tolerates one fault: a timestamp that cannot be read, or a missing field for structured data. With both faults,
// nothing shows that the words are a header, and the message keeps none of them.
func (m *message) readRFC5424(b []byte) bool {
	var fields [6][]byte
	for i := range fields {
		fields[i], b = cutWord(b)
		if len(fields[i]) > maxName || !utf8.Valid(fields[i]) || bytes.ContainsFunc(fields[i], unicode.IsControl) {
			return false
		}
		if string(fields[i]) == "-" {
			fields[i] = nil
		}
	}
	stamp, n := scanTime(fields[1])
	hasTime := n > 0 && n == len(fields[1])
	structured, text, ok := cutStructuredData(b)
	if !hasTime && !ok {
		return false
	}
	m.time, m.host, m.app, m.procID, m.msgID = fields[1], fields[2], fields[3], fields[4], fields[5]
	m.evidence = bySyntax
	if hasTime {
		m.stamp = stamp
	}
	if !ok {
		m.text = b
		first, _, _ := bytes.Cut(b, []byte{']'})
		return at(b, 0) != '[' || !bytes.Contains(first, []byte(`="`))
	}
	if at(b, 0) == '[' && mayBeText(b[:len(b)-len(text)]) {
		m.text = b
		return true
	}
	// A relay that converts RFC 3164 keeps the space after the tag. More spaces are an indentation.
	if at(text, 0) == ' ' && at(text, 1) != ' ' {
		text = text[1:]
	}
	m.structured, m.text = structured, text
	return true
}

// properID matches an element with an ID that RFC 5424 allows: a registered one, or one with an enterprise number.
var properID = regexp.MustCompile(`^\[(?:timeQuality|origin|meta|[^@\]]+@\d+)\]`)

// mayBeText reports whether well-formed structured data may be the beginning of the text, such as [INFO] or a request
// ID. Heroku leaves out the field for structured data.
func mayBeText(elements []byte) bool {
	return !bytes.Contains(elements, []byte(`="`)) && !properID.Match(elements)
}

// cutStructuredData reads a dash, or elements such as [id name="value"], and the space after them.
func cutStructuredData(b []byte) (params []model.Pair, text []byte, ok bool) {
	if word, rest := cutWord(b); string(word) == "-" {
		return nil, rest, true
	}
	if at(b, 0) != '[' {
		return nil, nil, false
	}
	for count := 0; at(b, 0) == '['; b = b[1:] {
		var id, name []byte
		if id, b = cutStructuredName(b[1:]); id == nil {
			return nil, nil, false
		}
		prefix := structuredPrefix + string(id)
		if b = skipSpaces(b); at(b, 0) == ']' {
			params = addParameter(params, prefix, "true")
			count++
		}
		for ; at(b, 0) != ']' && count <= maxParameters; count++ {
			if name, b = cutStructuredName(b); name == nil || !bytes.HasPrefix(b, []byte(`="`)) {
				return nil, nil, false
			}
			var value string
			if value, b, ok = cutParameterValue(b[2:]); !ok {
				return nil, nil, false
			}
			params = addParameter(params, prefix+"_"+string(name), value)
			b = skipSpaces(b)
		}
		if count > maxParameters {
			return nil, nil, false
		}
	}
	return params, bytes.TrimPrefix(b, []byte{' '}), true
}

// cutStructuredName reads the name of an element or of a parameter. The name is nil if there is none.
func cutStructuredName(b []byte) (name, rest []byte) {
	n := bytes.IndexFunc(b, func(r rune) bool { return r <= ' ' || r > '~' || r == '=' || r == ']' || r == '"' })
	if n <= 0 || n > maxName {
		return nil, b
	}
	return b[:n], b[n:]
}

// cutParameterValue reads a value and its closing quote. A backslash before any other character than the three that
// need one is part of the value.
func cutParameterValue(b []byte) (value string, rest []byte, ok bool) {
	var unescaped []byte
	for i := 0; i < len(b); i++ {
		switch next := at(b, i+1); {
		case b[i] == '"':
			return string(unescaped), b[i+1:], true
		case b[i] == '\\' && (next == '"' || next == '\\' || next == ']'):
			i++
		}
		unescaped = append(unescaped, b[i])
	}
	return "", nil, false
}

// addParameter joins the values of a repeated parameter, because the names of metadata are unique.
func addParameter(params []model.Pair, name, value string) []model.Pair {
	if i := slices.IndexFunc(params, func(p model.Pair) bool { return p.Name == name }); i >= 0 {
		params[i].Value += ", " + value
		return params
	}
	return append(params, model.Pair{Name: name, Value: value})
}
