package logline

import (
	"bytes"
	"unicode/utf8"
)

// expectsLevel reports whether the next field may be the level.
func (p *parser) expectsLevel() bool {
	return p.level == NoLevel && (p.pending.words == 0 || !p.time.empty())
}

// readLevel reads a level that is a word or a letter.
func (p *parser) readLevel(i int) int {
	if !p.expectsLevel() {
		return 0
	}
	if t := translationAt(p.line, i); t != nil {
		return p.readTranslatedLevel(i, t)
	}
	end := i + lettersAt(p.line, i)
	if end == i+1 {
		return p.readLetterLevel(i)
	}
	if isDigit(at(p.line, end)) { // DEBUG1
		end++
	}
	word := p.line[i:end]
	level, kind := lookUpLevel(word)
	after := skipColors(p.line, end)
	if level == NoLevel {
		if string(word) != "fail" || !p.isDotNetLevel(after) {
			return 0
		}
		level = Error
	}
	if string(word) == "panic" && hasPrefixAt(p.line, after, ": ") {
		return 0 // This is the message of Go's runtime, whether or not a time precedes it.
	}
	capitals := isUpper(word[0]) && isUpper(word[1])
	if !p.isLevelField(word, kind, capitals, after) && !p.isLevelAfterProcess(i, level, after) {
		return 0
	}
	return p.commitLevel(level, end, after)
}

// commitLevel extends the header by a level whose name ends at end. Color codes may lie between end and after.
func (p *parser) commitLevel(level Level, end, after int) int {
	if p.level = level; p.pending.pairs {
		return stop // The pairs stay in the message, since patterns tell jobs apart by them.
	}
	if wideAt(p.line, after) == ':' {
		return p.commit(after + wideLen)
	}
	if at(p.line, after) != ':' {
		return p.commit(end)
	}
	p.commit(after + 1)
	if n := bytes.IndexByte(p.line[after+1:wordEnd(p.line, after)], ':'); n > 0 && isLetter(p.line[after+1]) {
		p.logger.fill(spanOf(after+1, after+1+n)) // Python writes ERROR:root:message.
		p.closed = true
		p.commit(after + n + 2)
	}
	return p.end
}

// isLevelField reports whether the name of a level, which ends at after, is a field of the header and not a word of the
// message.
func (p *parser) isLevelField(word []byte, kind spelling, capitals bool, after int) bool {
	w := &p.pending
	delimited := false
	switch at(p.line, after) {
	case ':':
		if at(p.line, after+1) == ':' || isDigit(at(p.line, after+1)) && !capitals {
			return false // A module or an address.
		}
		delimited = true
	case '\t', '|':
		delimited = true
	case ',', ';', '[':
		if !capitals {
			return false
		}
		delimited = true
	case ' ':
		switch at(p.line, after+1) {
		case '=':
			return false
		case ' ', '[', '|', ':':
			delimited = true
		case '-':
			delimited = at(p.line, after+2) == ' '
		}
	case 0, '\n', '\r':
	default:
		if wideAt(p.line, after) != ':' {
			return false
		}
		delimited = true
	}
	switch {
	case w.pairs && hasPrefixAt(p.line, after, postgresColon):
		return false // readPostgresLevel takes the pairs into the header.
	case w.pairs && (w.text || !capitals || IsMethod(word) && at(p.line, after+1) == '/'):
		return false
	case kind == ordinaryWord:
		return capitals && delimited
	case capitals:
		return true
	case w.words > 0 && !w.delimited:
		return false
	case kind == rareName && (p.time.empty() || p.closed):
		return len(word) == 4 && p.isDotNetLevel(after)
	}
	return delimited || p.isColored(after)
}

// isLevelAfterProcess reports whether a name at i that is also a word of prose is a level because it follows the time
// and the process: the LOG of PgBouncer, and "notice:" as Pacemaker and others write it after syslog's tag.
func (p *parser) isLevelAfterProcess(i int, level Level, after int) bool {
	w := &p.pending
	if p.time.empty() || w.words > 0 {
		return false
	}
	if hasPrefixAt(p.line, i, "LOG ") {
		return !w.numbers[0].empty() || at(p.line, i-2) == ']' && isDigit(at(p.line, i-3))
	}
	return (level == Notice || level == Critical) && isLower(p.line[i]) && hasPrefixAt(p.line, after, ": ")
}

// isColored reports whether a color code ends at the index.
func (p *parser) isColored(after int) bool {
	return at(p.line, after-1) == 'm' && (isDigit(at(p.line, after-2)) || at(p.line, after-2) == '[')
}

// isDotNetLevel reports whether ": Shop.Orders[17]" follows a word, as it follows the levels of .NET's console logger.
func (p *parser) isDotNetLevel(after int) bool {
	if !hasPrefixAt(p.line, after, ": ") {
		return false
	}
	_, pid := splitProcess(p.line[after+2 : wordEnd(p.line, after+2)])
	return !pid.empty()
}

// readLetterLevel reads the levels of logcat (E Shop: and E/Shop( 812):), MongoDB (E or D2), etcd (E |), Telegraf (E!)
// and SAP HANA (e Backup Saver.cpp(41)).
func (p *parser) readLetterLevel(i int) int {
	w := &p.pending
	level, end := LevelOfLetter(p.line[i]), i+1
	afterIDs := !w.numbers[1].empty() && w.words == 0
	if p.line[i] == 'A' && afterIDs { // logcat's "assert"
		level = Fatal
	}
	if isLower(p.line[i]) && precedesSourceLine(p.line, end) {
		level, afterIDs = LevelOfLetter(p.line[i]-'a'+'A'), true
	}
	// Android Studio writes process-thread, and then the package and perhaps the tag, before the level.
	afterIDs = afterIDs || w.words > 0 && !p.time.empty() && isIDPair(w.first.in(p.line))
	if level == NoLevel || w.words > 0 && !afterIDs || w.prose > 0 && at(p.line, end+1) != ' ' {
		return 0
	}
	if at(p.line, end) == '/' {
		return p.readLogcatTag(level, i)
	}
	if c := at(p.line, end); c == '!' || level == Debug && isDigit(c) {
		end++
	}
	next := at(p.line, end+1)
	switch {
	case p.time.empty() || at(p.line, end) != ' ' && at(p.line, end) != '\t' && at(p.line, end) != '|':
		return 0
	case !afterIDs && end == i+1 && isLower(next) && at(p.line, end) == ' ' &&
		p.line[wordEnd(p.line, end+1)-1] != ':':
		return 0 // "I am" is prose, but "I guardd:" is not.
	case p.closed && end == i+1 && next != '|':
		return 0
	}
	p.level, p.letterLevel = level, true
	return p.commit(end)
}

// precedesSourceLine reports whether a component and a place in the source, such as Saver.cpp(41), follow b[:i].
func precedesSourceLine(b []byte, i int) bool {
	from := skipBlanks(b, wordEnd(b, skipBlanks(b, i)))
	file, line, _ := bytes.Cut(b[from:wordEnd(b, from)], []byte{'('})
	n := digitsAt(line, 0)
	return bytes.IndexByte(file, '.') > 0 && n > 0 && at(line, n) == ')'
}

// isIDPair reports whether a word is 812-813, alone or before a slash.
func isIDPair(word []byte) bool {
	first := digitsAt(word, 0)
	second := digitsAt(word, first+1)
	next := at(word, first+1+second)
	return first > 0 && second > 0 && word[first] == '-' && (next == 0 || next == '/')
}

// postgresColon follows the level of PostgreSQL.
const postgresColon = ":  "

// maxPrefix bounds the prefix of PostgreSQL.
const maxPrefix = 256

// readPostgresLevel looks for LOG: and the like after the end of the header. The prefix between PostgreSQL's time and
// its level is configured freely, and may have the names of users, databases and applications.
func (p *parser) readPostgresLevel() {
	if at(p.line, int(p.time.to)) == ',' {
		p.level = postgresCSVLevel(p.line[p.time.to:])
		if p.level != NoLevel {
			return
		}
	}

	rest := p.line[p.end:min(len(p.line), p.end+maxPrefix)]
	end := bytes.Index(rest, []byte(postgresColon))
	start := end
	for start > 0 && (isUpper(rest[start-1]) || isDigit(rest[start-1]) || rest[start-1] >= utf8.RuneSelf) {
		start--
	}
	if end < 0 || isWord(at(rest, start-1)) || bytes.IndexByte(rest[:end], '"') >= 0 {
		return
	}
	if level, _, nameEnd := levelAt(rest, start); level != NoLevel && nameEnd == end {
		p.level = level
		p.pending = pending{}
		p.commit(p.end + end + 1)
	}
}

// readLogcatTag reads E/Shop( 812): and E/Shop:.
func (p *parser) readLogcatTag(level Level, i int) int {
	from := i + 2
	n := bytes.Index(p.line[from:min(len(p.line), from+64)], []byte(": "))
	if n < 2 {
		return 0
	}
	tag := p.line[from : from+n]
	if open := bytes.LastIndexByte(tag, '('); open > 0 && tag[n-1] == ')' {
		pid := spanOf(skipBlanks(p.line, from+open+1), from+n-1)
		if pid.from >= pid.to || !isNumber(pid.in(p.line)) {
			return 0
		}
		p.pid.fill(pid)
		tag = bytes.TrimRight(tag[:open], " ")
	} else if bytes.ContainsAny(tag, " /") {
		return 0 // "I/O error: reason"
	}
	p.level, p.closed = level, true
	p.logger.fill(spanOf(from, from+len(tag)))
	return p.commit(from + n + 1)
}

// readJoinedLevel reads a level after a name and a dot: Monolog's app.ERROR: and syslog's daemon.err.
func (p *parser) readJoinedLevel(i, end int) bool {
	word, colon := bytes.CutSuffix(p.line[i:end], []byte{':'})
	dot := bytes.LastIndexByte(word, '.')
	if dot < 1 || p.pending.pairs {
		return false
	}
	level, kind := lookUpLevel(word[dot+1:])
	switch {
	case level == NoLevel || kind == ordinaryWord:
		return false
	case IsFacility(word[:dot]):
		p.host.fill(p.pending.first)
		p.pending.first = span{}
		p.priority = level
		return true
	case colon && isUpper(word[len(word)-1]) && p.pending.words == 0:
		p.logger.fill(spanOf(i, i+dot))
		p.level, p.closed = level, true
		return true
	}
	return false
}

// redisProcess reports whether the pending word is the process ID and role that Redis writes before its time: 812:M.
func (p *parser) redisProcess() bool {
	w := &p.pending
	if w.words != 1 || w.shape != hasDigit|hasColon|hasUpper {
		return false
	}
	word := w.first.in(p.line)
	n := digitsAt(word, 0)
	if n == 0 || n != len(word)-2 || word[n] != ':' {
		return false
	}
	p.pid.fill(spanOf(int(w.first.from), int(w.first.from)+n))
	*w = pending{}
	return true
}

// readRedisLevel reads the mark after the time of Redis.
func (p *parser) readRedisLevel(i int) int {
	if at(p.line, i) != ' ' || at(p.line, i+2) != ' ' {
		return i
	}
	switch p.line[i+1] {
	case '.', '-':
		p.setLevel(Debug)
	case '*':
		p.setLevel(Notice)
	case '#':
		p.setLevel(Warn)
	default:
		return i
	}
	p.commit(i + 2)
	return stop
}
