package logline

import (
	"bytes"

	"logstore/internal/shortcut"
)

var keyTextSwitch = shortcut.NewSwitch("key-text")

// mayHaveName reports whether a line has the longest run of letters and digits of a name, or an escape that may hide
// it. That is many times faster than a scan of its pairs.
func mayHaveName(line []byte, name string) bool {
	longest, from := "", 0
	for i := range len(name) {
		if c := name[i]; !isLetter(c) && !isDigit(c) {
			from = i + 1
		} else if i+1-from > len(longest) {
			longest = name[from : i+1]
		}
	}
	return bytes.Contains(line, []byte(longest)) || bytes.Contains(line, []byte(`\u`)) || keyTextSwitch.Off()
}

// pairs yields the fields of a line in logfmt or plain text.
func (r *Reader) pairs(format Format, yield func(*Field) bool) {
	if format == Text && !mayHaveName(r.line, r.want) {
		return
	}
	s := scanPairs(r.line, format)
	f := &r.field
	for !r.stopped && s.next() {
		key := r.line[s.key:s.keyEnd]
		if !r.mayWant(key, 0) {
			continue
		}

		name := appendName(f.Name[:0], key, r.spelled)
		*f = Field{Name: name, Key: s.key, Loose: s.loose, Aside: s.aside, Colon: s.colon}
		if s.object {
			s.pos = max(s.pos, r.object(s.from, yield))
		} else if len(name) > 0 {
			r.emit(s.value, s.escaped, s.from, s.to, yield)
		}
	}
}

// Assigned returns the value of the first key=value in a line, and the offset at which that value is written. The key
// must be spelled exactly so. The value is nil if there is no such pair.
func Assigned(line []byte, key string) (value []byte, from int) {
	if !bytes.Contains(line, []byte(key)) {
		return nil, 0
	}

	s := scanPairs(line, FormatOf(line))
	for s.nextAssignment() {
		if string(line[s.key:s.keyEnd]) != key {
			continue
		}
		if value = s.value; s.escaped {
			value, _ = AppendUnquoted(nil, value)
		}
		return value, s.from
	}
	return nil, 0
}

// IsIrregular reports whether a line of a format has color codes, is text with full-width punctuation, or is logfmt
// that the parser of LogQL reads differently from this package. JSON is never irregular.
func IsIrregular(line []byte, format Format) bool {
	if format == JSON {
		return false
	}
	if bytes.IndexByte(line, escape) >= 0 {
		return true
	}
	last := lastWide(line)
	if format == Text {
		return last >= 0
	}

	// This runs on each line at ingest. Only the pairs up to the last suspicious byte need a scan, and most lines have
	// no such byte.
	for _, c := range []byte(",;|'") {
		for n := 0; n >= 0; last += n + 1 {
			n = bytes.IndexByte(line[last+1:], c)
		}
	}
	s := scanPairs(line, Logfmt)
	for more := true; more && s.pos <= last && !s.irregular; {
		more = s.next()
	}
	return s.irregular
}
