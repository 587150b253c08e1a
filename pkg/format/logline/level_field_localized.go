package logline

import "bytes"

// readTranslatedLevel reads a level that is the translated name t.
func (p *parser) readTranslatedLevel(i int, t *translation) int {
	end := i + len(t.name)
	after := skipColors(p.line, end)
	kind := t.kind
	switch followsTime := !p.time.empty() && p.pending.words == 0; {
	case kind == postgresWord:
		if !hasPrefixAt(p.line, after, postgresColon) {
			return 0
		}
		kind = ordinaryWord
	case t.caseless && !followsTime:
		kind = ordinaryWord // No capitals tell this name from a word of the message.
	}
	if !p.isLevelField(p.line[i:end], kind, t.capitals, after) {
		return 0
	}
	return p.commitLevel(t.level, end, after)
}

// readLevelBeyondASCII reads a level that does not begin with a letter of ASCII: a translated name, or any name in
// full-width brackets.
func (p *parser) readLevelBeyondASCII(i int) int {
	if wideAt(p.line, i) != '(' {
		return p.readLevel(i)
	}
	level, kind, end := levelAt(p.line, i+wideLen)
	if !p.expectsLevel() || level == NoLevel || kind >= ordinaryWord || wideAt(p.line, end) != ')' {
		return 0
	}
	p.level = level
	return p.commit(end + wideLen)
}

// maxJavaSource bounds the first line of a record of java.util.logging.
const maxJavaSource = 256

// readSecondLineLevel reads the level of a record of java.util.logging, whose first line has the time, the class and
// the method. Since that time is in the language of the machine, only its time of day is looked for.
func (p *parser) readSecondLineLevel() {
	n := bytes.IndexByte(p.line[:min(len(p.line), maxJavaSource)], '\n')
	if n < 0 {
		return
	}
	level, kind, end := levelAt(p.line, n+1)
	if level == NoLevel || kind == postgresWord || !hasPrefixAt(p.line, end, ": ") || isLower(p.line[n+1]) {
		return
	}

	first := p.line[:n]
	colon := bytes.IndexByte(first, ':')
	hasClock := isDigit(at(first, colon-1)) && digitsAt(first, colon+1) == 2 && at(first, colon+3) == ':'
	// The class is the last word but one. If it is unknown, the name of the logger is the last word.
	for range 2 {
		blank := bytes.LastIndexByte(first, ' ')
		word := bytes.TrimSuffix(first[blank+1:], []byte{'\r'})
		if _, s := scanWord(word, 0); hasClock && s.qualified(word) {
			p.level, p.pending, p.closed = level, pending{}, true
			p.logger.fill(spanOf(blank+1, blank+1+len(word)))
			p.commit(end + 1)
			return
		}
		first = first[:max(blank, 0)]
	}
}

// postgresCSVLevel returns the level in a row of PostgreSQL's csvlog. It precedes the five characters of the SQLSTATE
// and the quoted message.
func postgresCSVLevel(row []byte) Level {
	for i := 0; ; {
		n := bytes.IndexByte(row[i:], ',')
		if n < 0 {
			return NoLevel
		}
		i += n + 1
		if level, _, end := levelAt(row, i); level != NoLevel {
			if at(row, end) == ',' && hasPrefixAt(row, end+len(",42P01"), `,"`) {
				return level
			}
		}
	}
}
