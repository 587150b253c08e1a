package miner

import (
	"slices"
	"strings"
	"sync"

	"logstore/pkg/format/logline"
)

var readers = sync.Pool{New: func() any { return new(logline.Reader) }}

// messageField returns the frame of the message of a line in JSON or logfmt, which is the zero value if there is none.
// In a wrapper that is the message of the wrapped line, or else that whole line.
func messageField(line string, keys []string) (found frame) {
	format := logline.FormatOf(bytesOf(line))
	if format == logline.Text {
		return found
	}
	reader := readers.Get().(*logline.Reader)
	defer readers.Put(reader)

	if m := reader.Wrapped(bytesOf(line)); m.Line != nil && line[m.From] == '"' {
		found = frameOfValue(line, m.Key, m.From, m.To)
		if inner := messageField(string(m.Line), keys); inner.to > 0 {
			at := func(decoded int) int { return found.value + escapedLength(line[found.value:found.to], decoded) }
			end := at(inner.to + len(inner.closing))
			inner.key, inner.value, inner.to = at(inner.key), at(inner.value), at(inner.to)
			inner.closing, inner.quotings = line[inner.to:end], inner.quotings+1
			return inner
		}
		return found
	}

	reader.Outer(bytesOf(line), func(f *logline.Field) bool {
		isText := format == logline.Logfmt || line[f.From] == '"'
		if isText && slices.Contains(keys, strings.Trim(line[f.Key:f.From], "\"=: \t")) {
			found = frameOfValue(line, f.Key, f.From, f.To)
		}
		return found.to == 0
	})
	return found
}

// frameOfValue returns the frame of a field whose value is written in line[from:to].
func frameOfValue(line string, key, from, to int) frame {
	f := frame{key: key, value: from, to: to}
	if line[from] == '"' {
		f.value, f.quotings = from+1, 1
		if to > f.value && line[to-1] == '"' {
			f.to, f.closing = to-1, `"`
		}
	}
	return f
}

// escapedLength returns the length of the beginning of a quoted text that stands for so many bytes.
func escapedLength(text string, decoded int) (n int) {
	const escapedRune = len(`\u0022`)
	var buf [2 * escapedRune]byte
	for n < len(text) && decoded > 0 {
		if text[n] != '\\' {
			n, decoded = n+1, decoded-1
			continue
		}
		size := 2
		switch rest := text[n:]; {
		case strings.HasPrefix(rest, `\ud8`), strings.HasPrefix(rest, `\uD8`): // The usual surrogates come in pairs.
			size = 2 * escapedRune
		case strings.HasPrefix(rest, `\u`):
			size = escapedRune
		}
		size = min(size, len(text)-n)
		unquoted, _ := logline.AppendUnquoted(buf[:0], bytesOf(text[n:n+size]))
		n, decoded = n+size, decoded-len(unquoted)
	}
	return n
}
