package logline

import (
	"slices"
)

// token checks whether a word that names a level stands by itself. Within a path, an address, a file name or the name
// of a field it does not mean the severity of the line. Some loggers do join the level to a name, but then in capitals:
// app.ERROR, [main/INFO], ERROR/worker, 10:00:00-ERROR-main.
type token struct {
	line []byte
	// path: the text between the last blank, quote or bracket before checked and there has a slash or question mark.
	path    bool
	checked int
}

// standsAlone reports whether line[from:to] stands by itself. It must be called for the words of a line in their order.
func (t *token) standsAlone(from, to int) bool { return t.begins(from, to) && t.ends(from, to) }

func (t *token) begins(from, to int) bool {
	if from == 0 {
		return true
	}
	switch t.line[from-1] {
	case '\\', '?', '&', '@':
		return false
	case '=':
		return !t.inPath(from)
	case ':':
		if !t.inPath(from) || t.capitals(from, to) {
			return true
		}
		return from > 1 && isDigit(t.line[from-2]) && to < len(t.line) && t.line[to] == ':' // main.c:12:error: as of compilers
	case '-':
		return t.capitals(from, to) && (from == 1 || !isLetter(t.line[from-2]))
	case '.':
		name := t.line[t.wordBefore(from-1) : from-1]
		if len(name) == 0 {
			return from > 1 && t.line[from-2] == '.' // an ellipsis
		}
		return !t.inPath(from) && (t.capitals(from, to) || IsFacility(name))
	case '/':
		return to < len(t.line) && t.line[to] == ']' && t.capitals(from, to) && t.wordBefore(from-1) < from-1 && !t.inPath(from-1)
	}
	return true
}

func (t *token) ends(from, to int) bool {
	if to == len(t.line) {
		return true
	}
	joined := to+1 < len(t.line) && wordClass[t.line[to+1]] != wordNone
	switch t.line[to] {
	case '.', '?', '&', '@':
		return !joined
	case '-':
		return !joined || t.capitals(from, to)
	case '/':
		return joined && t.capitals(from, to)
	case ':':
		return t.capitals(from, to) || !isPort(t.line[to+1:])
	case ' ', '\t', '\\', '"', '\'', '`':
		return joined || !endsName(t.line[to:])
	case '=':
		return !endsName(t.line[to:])
	}
	return true
}

// inPath reports whether the text before to, back to a blank, quote or bracket, is a path or an address.
func (t *token) inPath(to int) bool {
	found := false
	for i := to - 1; i >= t.checked; i-- {
		switch t.line[i] {
		case '/', '?':
			found = true
		case ' ', '\t', '"', '\'', '`', '(', ')', '[', ']', '{', '}', '<', '>', ',', ';', '|':
			t.path, t.checked = found, to
			return found
		}
	}
	t.path, t.checked = t.path || found, to
	return t.path
}

// wordBefore returns the start of the word that ends at to. It goes back as far as the longest facility needs.
func (t *token) wordBefore(to int) int {
	from := to
	for from > max(0, to-16) && wordClass[t.line[from-1]] != wordNone {
		from--
	}
	return from
}

func (t *token) capitals(from, to int) bool {
	return !slices.ContainsFunc(t.line[from:to], func(c byte) bool { return c >= 'a' })
}

// isPort reports whether a text begins with the number of a port: four or five digits, for shorter ones are often codes,
// as in error:404.
func isPort(b []byte) bool {
	n := 0
	for n < len(b) && isDigit(b[n]) {
		n++
	}
	return (n == 4 || n == 5) && (n == len(b) || wordClass[b[n]] == wordNone)
}

// endsName reports whether the text behind a word makes it the end of a field's name: error=, error =, "error": or, in
// JSON within a string, \"error\":.
func endsName(b []byte) bool {
	i := 0
	for i < len(b) && b[i] == '\\' {
		i++
	}
	quoted := i < len(b) && (b[i] == '"' || b[i] == '\'' || b[i] == '`')
	if quoted {
		i++
	}
	for i < len(b) && (b[i] == ' ' || b[i] == '\t') {
		i++
	}
	if i == len(b) {
		return false
	}
	return b[i] == ':' && quoted || b[i] == '=' && (i+1 == len(b) || b[i+1] != '=')
}
