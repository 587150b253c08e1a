package logline

import (
	"bytes"
	"slices"
)

// shape is the set of the classes of the bytes in a word.
type shape uint16

const (
	hasLower shape = 1 << iota
	hasUpper
	hasDigit
	hasDot
	hasColon
	hasEquals
	hasBracket
	hasComma
	hasOther
	endsWord
)

var byteShapes = func() (shapes [256]shape) {
	for i := range shapes {
		switch c := byte(i); {
		case c <= ' ' || c == '|':
			shapes[c] = endsWord
		case isLower(c) || c >= 0x80:
			shapes[c] = hasLower
		case isUpper(c):
			shapes[c] = hasUpper
		case isDigit(c):
			shapes[c] = hasDigit
		case c == '.' || c == '$':
			shapes[c] = hasDot
		case c == ':':
			shapes[c] = hasColon
		case c == '=':
			shapes[c] = hasEquals
		case c == '[':
			shapes[c] = hasBracket
		case c == ',':
			shapes[c] = hasComma
		default:
			shapes[c] = hasOther
		}
	}
	return shapes
}()

// scanWord returns the end and the shape of the word that begins at b[i].
func scanWord(b []byte, i int) (end int, s shape) {
	for ; i < len(b) && byteShapes[b[i]] != endsWord; i++ {
		s |= byteShapes[b[i]]
	}
	return i, s
}

// prose reports whether a word of this shape could be part of a sentence.
func (s shape) prose() bool { return s&hasLower != 0 && s&^(hasLower|hasUpper|hasComma) == 0 }

// qualified reports whether a word of this shape is a name with several parts, such as shop.Orders or shop::orders.
func (s shape) qualified(word []byte) bool {
	if len(word) < 3 || !isLetter(word[0]) || s&(hasEquals|hasComma) != 0 || word[len(word)-1] == '.' {
		return false
	}
	if s&hasColon != 0 {
		if colon := bytes.IndexByte(word, ':'); colon >= 0 {
			return at(word, colon+1) == ':'
		}
	}
	return s&hasDot != 0 && !bytes.HasSuffix(word, []byte("Exception")) && !bytes.HasSuffix(word, []byte("Error"))
}

// readWord reads a field that is neither a time, nor a level, nor in brackets.
func (p *parser) readWord(i int) int {
	end, s := scanWord(p.line, i)
	w := &p.pending
	switch {
	case end == i || s&hasEquals != 0 && (p.time.empty() || p.level != NoLevel):
		return stop
	case s == hasDigit && w.numbers[0].empty():
		w.numbers[0] = spanOf(i, end)
		return end
	case s == hasDigit && w.numbers[1].empty():
		w.numbers[1] = spanOf(i, end)
		return end
	case s&(hasColon|hasDot|hasBracket) != 0 && s&hasEquals == 0:
		if next := p.readName(i, end, s); next != 0 {
			return next
		}
	}
	isField := s&hasEquals != 0 && isHeaderPair(p.line[i:end])
	w.text = w.text || !isField && (w.pairs || s&hasEquals != 0 || s.prose())
	if p.closed || w.words >= maxPending && (w.text || !isField) || p.level != NoLevel && w.words > 0 {
		return stop
	}
	if s.prose() {
		if w.prose++; w.prose > 1 {
			return stop
		}
	}
	if w.words++; w.words == 1 {
		w.first, w.shape = spanOf(i, end), s
	}
	w.pairs = w.pairs || s&hasEquals != 0
	padded := at(p.line, end) == '\t' || hasPrefixAt(p.line, end, "  ")
	if padded && p.level != NoLevel && p.logger.empty() && w.prose == 0 && isLetter(p.line[i]) {
		return p.commit(end) // A column with the name of a component.
	}
	return end
}

// isHeaderPair reports whether a word is a pair after which the level may follow: its value ends with the word, and it
// states neither the level nor the message.
func isHeaderPair(word []byte) bool {
	name, _, _ := bytes.Cut(word, []byte{'='})
	isOwnField := slices.Contains(MessageNames, string(name)) || slices.Contains(defaultLevelFields, string(name))
	return !isOwnField && !bytes.ContainsAny(word, `"'[({`)
}

// readName reads a word with dots, colons or brackets: a call site, a process, a logger, or a level joined to a name.
func (p *parser) readName(i, end int, s shape) int {
	w := &p.pending
	word := p.line[i:end]
	colon := word[len(word)-1] == ':'
	if s&hasDot != 0 && p.level == NoLevel && !p.time.empty() && p.readJoinedLevel(i, end) {
		return p.commit(end)
	}
	// A word before the name makes it part of a sentence, unless tabs separate them or the level is a letter.
	follows := w.words == 0 || w.words == 1 && (at(p.line, i-1) == '\t' || p.letterLevel && colon)
	if p.closed || !follows {
		return endAtColon(colon)
	}
	if n := callSiteLen(word); n > 0 && len(word)-n <= 1 && (p.end > 0 || colon) {
		p.callSite.fill(spanOf(i, i+n))
		p.closed = p.level != NoLevel
		return p.commit(end)
	}
	if p.end == 0 {
		return endAtColon(colon)
	}
	if name, pid := splitProcess(word); pid != (span{}) && (colon || p.level != NoLevel) {
		if p.level == NoLevel || !s.qualified(word[:name]) {
			p.process.fill(spanOf(i, i+name))
			p.pid.fill(spanOf(i+int(pid.from), i+int(pid.to)))
		} else {
			p.logger.fill(spanOf(i, i+name)) // .NET writes the ID of the event after the logger.
		}
		p.closed = true
		return p.commit(end)
	}
	if !colon {
		return 0
	}
	if pid := digitsAt(word, 0); pid > 0 && at(word, pid) == '#' { // nginx writes process#thread.
		p.pid.fill(spanOf(i, i+pid))
		p.thread.fill(spanOf(i+pid+1, end-1))
		return p.commit(p.skipConnection(end))
	}
	if p.logger.empty() && (p.letterLevel || s.qualified(word[:len(word)-1])) {
		if w.words > 0 {
			i = int(w.first.from)
		}
		p.logger = spanOf(i, end-1)
		p.closed = true
		return p.commit(end)
	}
	return stop
}

// endAtColon ends the header at a word that introduces the rest of the line, as in "failed: reason".
func endAtColon(colon bool) int {
	if colon {
		return stop
	}
	return 0
}

// skipConnection skips the number of a connection, which nginx writes as *17.
func (p *parser) skipConnection(i int) int {
	if n := digitsAt(p.line, i+2); n > 0 && hasPrefixAt(p.line, i, " *") {
		return i + 2 + n
	}
	return i
}

// splitProcess splits sshd[812] or sshd[812]: into the length of the name and the place of the ID, which is empty if
// the word has another form.
func splitProcess(word []byte) (name int, pid span) {
	name = bytes.IndexByte(word, '[')
	n := digitsAt(word, name+1)
	if name < 1 || n == 0 || at(word, name+1+n) != ']' || len(word) > name+n+3 {
		return 0, span{}
	}
	return name, spanOf(name+1, name+1+n)
}

// callSiteLen returns the length of a source file or a class with a line number at the beginning of a word, or 0.
func callSiteLen(word []byte) int {
	if n := classSiteLen(word); n > 0 {
		return n
	}
	colon := bytes.IndexByte(word, ':')
	if colon < 0 || !isDigit(at(word, colon+1)) {
		return 0
	}
	dot := bytes.LastIndexByte(word[:colon], '.')
	if dot < 1 {
		return 0
	}
	switch string(word[dot+1 : colon]) {
	case "go", "c", "cc", "cpp", "cxx", "h", "hpp", "rs", "py", "rb", "js", "mjs", "ts", "java", "kt", "scala", "cs",
		"php", "lua", "ex", "erl", "swift", "m", "mm":
		return colon + 1 + digitsAt(word, colon+1)
	}
	return 0
}

// classSiteLen returns the length of a qualified class with a line number, as the loggers of Java write it
// (shop.Orders#114 or shop.Orders:114), or 0.
func classSiteLen(word []byte) int {
	mark := bytes.IndexAny(word, "#:")
	if mark < 0 || !isLetter(word[0]) || !isDigit(at(word, mark+1)) {
		return 0
	}
	dot := bytes.LastIndexByte(word[:mark], '.')
	if dot < 1 || word[mark] == ':' && (!isUpper(word[dot+1]) || !isLower(word[mark-1])) {
		return 0
	}
	return mark + 1 + digitsAt(word, mark+1)
}
