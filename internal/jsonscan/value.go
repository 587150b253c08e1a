package jsonscan

// delimiters end a number or a word.
var delimiters = [256]bool{'}': true, ']': true, ',': true, ' ': true, '\n': true, '\t': true, '\r': true}

// closers maps the brackets that open an object or an array to those that close it.
var closers = [256]byte{'{': '}', '[': ']'}

// ValueEnd returns the index behind the value that begins at i, -1 if the text ends within a string, an object or an
// array. It looks only at strings and at the brackets of the value's own kind: what is between them may be malformed.
func ValueEnd(b []byte, i int) int {
	if i == len(b) || b[i] != '"' && closers[b[i]] == 0 {
		for i < len(b) && !delimiters[b[i]] {
			i++
		}
		return i
	}
	if Vectors && b[i] != '"' && len(b) >= vectorBytes {
		return bracketsEnd(b, i)
	}
	opener, closer := b[i], closers[b[i]]
	for depth := 0; i < len(b); i++ {
		switch b[i] {
		case '"':
			if i, _ = StringEnd(b, i+1); i < 0 {
				return -1
			}
		case opener:
			depth++
		case closer:
			depth--
		default:
			continue
		}
		if depth == 0 {
			return i + 1
		}
	}
	return -1
}

// Each calls f for each field of an object, or for each element of an array, until f returns false. A value is passed
// as it is written, and is empty if there is none. If the text is truncated within a value, a string is passed as nil,
// and an object or an array as far as it goes, so that its first fields can be read. What is no field, such as one
// whose name has no quotes, is skipped. Each returns false if it skipped something, if a comma or the closing bracket
// is missing, or if the text is neither an object nor an array.
func Each(b []byte, f func(name, value []byte) bool) bool { return each(b, nil, f) }

// each implements Each. s is nil, or skips unwanted fields.
func each(b []byte, s *Selector, f func(name, value []byte) bool) bool {
	i := Blanks(b, 0)
	if i == len(b) || closers[b[i]] == 0 {
		return false
	}
	closer, whole := closers[b[i]], true
	for i = Blanks(b, i+1); i < len(b) && b[i] != '}' && b[i] != ']'; {
		if s != nil && closer == '}' {
			if next := s.skip(b, i); next > i {
				i = next
				continue
			}
		}
		var name []byte
		if closer == '}' {
			var ok bool
			if name, i, ok = fieldName(b, i); !ok {
				whole = false
				continue
			}
		}
		end := ValueEnd(b, i)
		switch {
		case end < 0 && b[i] == '"':
			f(name, nil)
			return false
		case end < 0:
			f(name, b[i:])
			return false
		case !f(name, b[i:end]):
			return true
		}
		if i = Blanks(b, end); i < len(b) && b[i] == ',' {
			i = Blanks(b, i+1)
		} else if i < len(b) && b[i] != closer {
			whole = false
		}
	}
	return whole && i < len(b) && b[i] == closer
}

// fieldName returns the name of the field that begins at i, and the index of its value. If there is no name with a
// colon, it returns the index at which to look for the next field.
func fieldName(b []byte, i int) (name []byte, next int, ok bool) {
	if b[i] != '"' {
		// A name without quotes is skipped byte by byte, up to its value; that is skipped as a whole.
		if next = i + 1; closers[b[i]] != 0 {
			next = ValueEnd(b, i)
		}
		if next < 0 {
			return nil, len(b), false
		}
		return nil, next, false
	}
	end, escaped := StringEnd(b, i+1)
	if end < 0 {
		return nil, len(b), false
	}
	if name = b[i+1 : end]; escaped {
		if meant, ok := AppendUnescaped(nil, name, true); ok {
			name = meant
		}
	}
	if next = Blanks(b, end+1); next == len(b) || b[next] != ':' {
		return nil, next, false
	}
	return name, Blanks(b, next+1), true
}
