package miner

import (
	"slices"
	"strings"
	"sync"

	"logstore/pkg/format/logline"
)

var readers = sync.Pool{New: func() any { return new(logline.Reader) }}

// messageField returns the offsets of the message of a line in JSON or logfmt: the beginning of its key, and the
// beginning and end of its value. All are 0 if there is none.
func messageField(line string, keys []string) (key, value, end int) {
	format := logline.FormatOf(bytesOf(line))
	if format == logline.Text {
		return 0, 0, 0
	}
	reader := readers.Get().(*logline.Reader)
	defer readers.Put(reader)

	reader.Outer(bytesOf(line), func(f *logline.Field) bool {
		isText := format == logline.Logfmt || line[f.From] == '"'
		if isText && slices.Contains(keys, strings.Trim(line[f.Key:f.From], "\"=: \t")) {
			key = f.Key
			value = f.From
			end = f.To
		}
		return end == 0
	})
	return key, value, end
}
