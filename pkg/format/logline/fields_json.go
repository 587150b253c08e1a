package logline

import "logstore/internal/jsonscan"

// maxDepth bounds the nesting in which fields are found. Skip indexes have no deeper columns.
const maxDepth = 300

// maxName bounds the names that Fields yields. The name of an object is a part of each name within it, so all names
// together could be as long as the square of the line.
const maxName = 1024

// object reads the JSON object at line[i]. Like array and value it returns the index after what it has read, or -1 if
// the text is malformed or the reader has stopped.
func (r *Reader) object(i int, yield func(*Field) bool) int {
	b := r.line
	outer := len(r.field.Name)
	for {
		i = jsonscan.Blanks(b, i+1)
		if at(b, i) != '"' {
			return closeAt(b, i, '}')
		}
		end, escaped := jsonscan.StringEnd(b, i+1)
		if end < 0 {
			return -1
		}
		key := b[i+1 : end]
		r.field.Key = i

		i = jsonscan.Blanks(b, end+1)
		if at(b, i) != ':' {
			return -1
		}
		i = jsonscan.Blanks(b, i+1)

		if r.mayWant(key, outer+min(outer, 1)) && r.enter(key, escaped, at(b, i)) {
			i = r.value(i, yield)
		} else {
			i = skipValue(b, i)
		}
		r.field.Name = r.field.Name[:outer]
		if i < 0 || r.stopped {
			return -1
		}

		i = jsonscan.Blanks(b, i)
		if at(b, i) != ',' {
			return closeAt(b, i, '}')
		}
	}
}

// enter adds a key to the current name, and reports whether its value matters. first is the first byte of the value.
func (r *Reader) enter(key []byte, escaped bool, first byte) bool {
	if r.outer {
		return first != '{' && first != '['
	}
	if escaped {
		key, _ = AppendUnquoted(nil, key)
	}
	outer := len(r.field.Name)
	name := appendName(r.field.Name, key, r.spelled)
	r.field.Name = name

	if len(name) == outer {
		return first == '{' // A blank key names nothing, but the keys below it do.
	}
	if r.want == "" {
		return len(name) <= maxName
	}
	return len(name) <= len(r.want) && string(name) == r.want[:len(name)]
}

func (r *Reader) array(i int, yield func(*Field) bool) int {
	for {
		i = jsonscan.Blanks(r.line, i+1)
		if at(r.line, i) == ']' {
			return i + 1
		}
		i = r.value(i, yield)
		if i < 0 || r.stopped {
			return -1
		}

		i = jsonscan.Blanks(r.line, i)
		if at(r.line, i) != ',' {
			return closeAt(r.line, i, ']')
		}
	}
}

func (r *Reader) value(i int, yield func(*Field) bool) int {
	b := r.line
	switch at(b, i) {
	case '"':
		end, escaped := jsonscan.StringEnd(b, i+1)
		if end < 0 {
			r.emit(b[i+1:], true, i, len(b), yield) // The line was cut off.
			return -1
		}
		r.emit(b[i+1:end], escaped, i, end+1, yield)
		return end + 1
	case '{', '[':
		return r.nested(i, yield)
	}

	end := skipValue(b, i)
	if end > i && string(b[i:end]) != "null" {
		r.emit(b[i:end], false, i, end, yield)
	}
	return end
}

// nested reads an object or an array within the outermost object.
func (r *Reader) nested(i int, yield func(*Field) bool) (end int) {
	f := &r.field
	if f.Depth == maxDepth {
		return skipValue(r.line, i)
	}

	inArray := f.InArray
	f.Depth++
	switch {
	case r.line[i] == '[':
		f.InArray = true
		end = r.array(i, yield)
	case r.want != "" && r.wanted():
		end = skipValue(r.line, i)
		f.Object = true
		r.emit(r.line[i:max(i, end)], false, i, end, yield)
		f.Object = false
	default:
		end = r.object(i, yield)
	}
	f.Depth--
	f.InArray = inArray

	if !r.stopped && !inArray && r.line[i] == '[' {
		return skipValue(r.line, i) // The json parser of LogQL goes on here, even after a malformed array.
	}
	return end
}

func skipValue(b []byte, i int) int {
	if i >= len(b) {
		return -1
	}
	return jsonscan.ValueEnd(b, i)
}

// closeAt returns the index after b[i] if that is the closing bracket, and else -1.
func closeAt(b []byte, i int, bracket byte) int {
	if at(b, i) != bracket {
		return -1
	}
	return i + 1
}
