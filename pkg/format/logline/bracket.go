package logline

import "bytes"

// maxBracket bounds the length of a field in brackets.
const maxBracket = 256

// readBracket reads a field in square, round or angle brackets. It may have a time, a level, or both.
func (p *parser) readBracket(i int) int {
	to := closingBracket(p.line, i)
	if to < 0 {
		return stop
	}
	end := to + 1
	if at(p.line, end) == ':' {
		end++
	}
	from := skipBlanks(p.line[:to], i+1)
	w := &p.pending
	timed := p.readTimeInBracket(&from, to)
	if p.level == NoLevel && !(w.pairs && w.text) && (w.words == 0 || !p.time.empty()) && from < to {
		if p.level = p.levelInBracket(from, to); p.level != NoLevel {
			if w.pairs {
				return stop // as in commitLevel
			}
			return p.commit(end)
		}
	}
	switch {
	case timed:
		p.end = p.previousEnd
		return p.commit(end)
	case p.line[i] == '<' && w.words > 0, isWord(at(p.line, to+1)):
		return stop
	case p.end > 0 && !p.closed && p.bracketEndsField():
		p.commit(end)
		p.assignBracket(spanOf(from, to))
		return end
	case p.level != NoLevel:
		return stop
	}
	w.bracket.fill(spanOf(from, to))
	w.delimited = true
	return end
}

// isBracedID reports whether a word is an ID in braces, as ClickHouse writes it, and not JSON.
func isBracedID(word []byte) bool { return word[len(word)-1] == '}' && bytes.IndexByte(word, '"') < 0 }

// bracketEndsField reports whether the pending words before a bracket are a field of the header.
func (p *parser) bracketEndsField() bool {
	w := &p.pending
	return w.words == 0 || w.words == 1 && (w.shape.qualified(w.first.in(p.line)) || p.letterLevel && w.prose == 0)
}

// closingBracket returns the index of the bracket that closes the one at b[i], or -1.
func closingBracket(b []byte, i int) int {
	opening, closing := b[i], b[i]+2
	if opening == '(' {
		closing = ')'
	}
	b = b[:min(len(b), i+maxBracket)]
	for depth := 1; ; {
		n := bytes.IndexByte(b[i+1:], closing)
		if n < 0 {
			return -1
		}
		if inner := b[i+1 : i+1+n]; bytes.IndexByte(inner, opening) >= 0 {
			depth += bytes.Count(inner, []byte{opening})
			if opening == '[' {
				depth -= bytes.Count(inner, []byte{escape, '['})
			}
		}
		i += 1 + n
		if depth--; depth == 0 {
			return i
		}
	}
}

// readTimeInBracket reads a timestamp at the beginning of a bracket, or after the letter of a level as in
// [I 2025-03-14 08:15:01 App], and moves from behind it.
func (p *parser) readTimeInBracket(from *int, to int) bool {
	i, level := *from, NoLevel
	if at(p.line, i+1) == ' ' && i+2 < to {
		if level = LevelOfLetter(p.line[i]); level != NoLevel {
			i += 2
		}
	}
	if c := p.line[i]; !isDigit(c) && !isUpper(c) {
		return false
	}
	var stamp Stamp
	n := stamp.Scan(p.line[i:to], OrderUnknown)
	if n == 0 {
		return false
	}
	if p.pending.delimited = true; !p.acceptsTime(&stamp) {
		return false
	}
	p.commitTime(&stamp, i, i+n)
	p.setLevel(level)
	*from = skipBlanks(p.line[:to], i+n)
	return true
}

// levelInBracket returns the level in a bracket: the whole text as in [warn], or a part of it as in [main/INFO],
// [core:error] and [08:15:01 INF].
func (p *parser) levelInBracket(from, to int) Level {
	text := p.line[:to]
	if t := translationAt(text, from); t != nil && skipBlanks(text, from+len(t.name)) == to {
		isTag := t.kind == usualName && (t.capitals || p.line[to] != ')')
		if isTag {
			return t.level
		}
	}
	for i := from; i < to; {
		n := lettersAt(text, i)
		if n == 0 {
			i = max(i+1, skipColors(text, i))
			continue
		}
		end := i + n
		if isDigit(at(text, end)) {
			end++
		}
		last := skipBlanks(text, end) == to
		if i == from && last {
			return p.levelOfBracket(text[i:end], to)
		}
		before, after := text[i-1], at(text, end)
		switch {
		case isUpper(text[i]) && isUpper(at(text, i+1)):
			if !separatesLevel(before) || !separatesLevel(after) || before == '/' && p.time.empty() {
				break
			}
			if level, kind := lookUpLevel(text[i:end]); level != NoLevel && kind != ordinaryWord {
				return level
			}
		case before == ':' && last && !p.time.empty() && bytes.IndexByte(text[from:], ' ') < 0:
			if level, kind := lookUpLevel(text[i:end]); kind != ordinaryWord {
				if level != NoLevel {
					p.logger.fill(spanOf(from, i-1))
				}
				return level
			}
		}
		i = end
	}
	return NoLevel
}

func separatesLevel(c byte) bool {
	return c <= ' ' || c == '[' || c == '(' || c == '<' || c == '/' || c == ':' || c == '|' || c == ','
}

// levelOfBracket returns the level of a word that is alone in its bracket, which closes at to.
func (p *parser) levelOfBracket(word []byte, to int) Level {
	timed := !p.time.empty()
	switch {
	case len(word) == 1 && p.pending.words == 0 && (timed || isDigit(at(p.line, to+2))):
		return LevelOfLetter(word[0])
	case string(word) == "Note" && timed, string(word) == "System" && hasPrefixAt(p.line, to, "] [MY-"): // MySQL
		return Info
	}
	level, kind := lookUpLevel(word)
	if kind == ordinaryWord && string(word) != "FINE" || p.line[to] == ')' && isLower(word[0]) && p.pending.words > 0 {
		return NoLevel
	}
	return level
}

// assignBracket assigns the text of a bracket to the field that its shape suggests.
func (p *parser) assignBracket(s span) {
	text := bytes.TrimRight(s.in(p.line), " ")
	s.to = s.from + uint16(len(text))
	if p.levelOnly || len(text) == 0 {
		return
	}
	from := int(s.from)
	end, textShape := scanWord(text, 0)
	switch {
	case isNumber(text):
		p.pid.fill(s)
	case hasPrefixAt(text, 0, "pid "): // Apache writes [pid 812:tid 813].
		n := 4 + digitsAt(text, 4)
		p.pid.fill(spanOf(from+4, from+n))
		if hasPrefixAt(text, n, ":tid ") {
			p.thread.fill(spanOf(from+n+5, int(s.to)))
		}
	case callSiteLen(text) == len(text):
		p.callSite.fill(s)
	case end == len(text) && textShape.qualified(text):
		p.logger.fill(s)
	default:
		p.thread.fill(s)
	}
}
