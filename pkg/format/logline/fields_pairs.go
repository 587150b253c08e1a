package logline

import (
	"bytes"

	"logstore/internal/jsonscan"
)

// logfmt reads the pairs of a line as the logfmt parser of LogQL does.
func (r *Reader) logfmt(yield func(*Field) bool) {
	b := r.line
	// After a word that is not a pair, a stray quote is taken to close a string of another format.
	foreign := false
	for i := 0; i < len(b) && !r.stopped; {
		key := i
		for i < len(b) && b[i] > ' ' && b[i] != '=' && b[i] != '"' {
			i++
		}
		if at(b, i) <= ' ' {
			i++
			continue
		}
		if b[i] == '"' || i == key {
			i = wordEnd(b, i)
			foreign = true
			continue
		}

		from := i + 1
		value, escaped, end := logfmtValue(b, from)
		closed := len(value)+2 == end-from
		if r.setKey(key, i) && (!foreign || closed || bytes.IndexByte(b[from:end], '"') < 0) {
			r.emit(value, escaped, from, end, yield)
		}
		i = end
	}
}

// logfmtValue returns the value at b[i] and the index after it. A quote that is not closed reaches to the end of b.
func logfmtValue(b []byte, i int) (value []byte, escaped bool, end int) {
	if at(b, i) != '"' {
		end = wordEnd(b, i)
		return b[i:end], false, end
	}

	end, escaped = jsonscan.StringEnd(b, i+1)
	if end < 0 {
		return b[i+1:], true, len(b)
	}
	return b[i+1 : end], escaped, end + 1
}

// setKey makes line[from:to] the current name, and reports whether it may be wanted.
func (r *Reader) setKey(from, to int) bool {
	if !r.mayWant(r.line[from:to], 0) {
		return false
	}
	r.field.Name = AppendName(r.field.Name[:0], r.line[from:to])
	r.field.Key = from
	return len(r.field.Name) > 0
}

// maxObjects bounds the places at which a line of text is tried as JSON, since each try may read to its end.
const maxObjects = 8

// text reads name=value, name:value and JSON objects in plain text. A name follows white space, an opening bracket or
// a separator. So the parameters of a URL are no fields.
func (r *Reader) text(yield func(*Field) bool) {
	b := r.line
	brackets := 0
	objects := 0
	quoted := false
	for i := 0; i < len(b) && !r.stopped; {
		switch c := b[i]; {
		case c == '{' && FormatOf(b[i:]) == JSON && objects < maxObjects:
			objects++
			r.field = Field{Name: r.field.Name[:0], Loose: true, Aside: true}
			i = max(i+1, r.object(i, yield))
		case isLetter(c) || c == '_':
			r.field.Aside = brackets > 0 || quoted
			i = r.pair(i, yield)
		case c == escape:
			i += max(1, ColorLen(b[i:]))
		case boundaries[c]:
			brackets = max(0, brackets+nesting(c))
			quoted = quoted != (c == '"')
			i++
		default:
			i = boundaryAt(b, i)
		}
	}
}

// boundaries are the bytes after which a name may begin in text.
var boundaries = func() (t [256]bool) {
	for c := range t {
		t[c] = c <= ' ' || bytes.IndexByte([]byte(`()[]{},;|"`), byte(c)) >= 0
	}
	return t
}()

func boundaryAt(b []byte, i int) int {
	for i < len(b) && !boundaries[b[i]] {
		i++
	}
	return i
}

// nesting is 1 for an opening bracket, and -1 for a closing one.
func nesting(c byte) int {
	switch c {
	case '(', '[', '{':
		return 1
	case ')', ']', '}':
		return -1
	}
	return 0
}

// pair reads the word at line[key], which may be a pair, and returns the index after it.
func (r *Reader) pair(key int, yield func(*Field) bool) int {
	b := r.line
	to := keyEnd(b, key)
	sign := skipColors(b, to)
	from := sign + 1
	colon := at(b, sign) == ':' && at(b, from) != ':' && !hasPrefixAt(b, from, "//")
	if at(b, sign) != '=' && !colon {
		return boundaryAt(b, to)
	}

	value, escaped, end := textValue(b, from)
	if colon && at(b, keyEnd(b, from)) == '=' {
		return from // INFO:user=ann
	}
	r.field.Aside = r.field.Aside || colon
	r.field.Loose = r.field.Aside || at(b, key-1) > ' ' || sign > to || at(b, from) == '\'' || at(b, end) > ' '
	if r.setKey(key, to) {
		r.emit(value, escaped, from, end, yield)
	}
	return end
}

// textValue is logfmtValue for plain text. The punctuation of the sentence is no part of a value.
func textValue(b []byte, from int) (value []byte, escaped bool, end int) {
	switch at(b, from) {
	case '"':
		return logfmtValue(b, from)
	case '\'':
		if n := bytes.IndexByte(b[from+1:], '\''); n >= 0 {
			return b[from+1 : from+1+n], false, from + n + 2
		}
	}

	open := 0
	for end = from; end < len(b) && b[end] > ' ' && b[end] != '"'; end++ {
		if !boundaries[b[end]] {
			continue
		}
		open += nesting(b[end])
		next := keyEnd(b, end+1)
		if open < 0 || next > end+1 && at(b, next) == '=' || hasPrefixAt(b, end, `{"`) {
			break
		}
	}
	value = bytes.TrimRight(b[from:end], ",;:.")
	return value, false, from + len(value)
}
