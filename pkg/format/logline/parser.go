package logline

import "unicode/utf8"

// Bounds of a header.
const (
	maxHeader  = 1024 // bytes
	maxFields  = 24
	maxPending = 4 // words between two anchors
)

// stop is returned in place of the index of the next field when the header has ended.
const stop = -1

// parser walks the fields of a header, as the package's comment describes. Its methods for a field take the index at
// which the field begins. They return the index after the field, 0 if the field is of another kind, or stop.
type parser struct {
	line []byte
	// end is the index after the last field of the header, and previousEnd the value that it had before.
	end         int
	previousEnd int
	pending     pending
	// timeEnd is the index after the last timestamp.
	timeEnd int
	// laterTime is the end that the header had before a second time, and laterLevel the level that it had there.
	laterTime  int
	laterLevel Level

	time     span
	host     span
	process  span
	pid      span
	thread   span
	logger   span
	callSite span
	level    Level
	priority Level

	levelOnly bool
	// closed is set after a field that ends a header, such as syslog's tag. Only another header can follow.
	closed bool
	// epoch is set while the only time is a number since 1970, after which some write the time again.
	epoch bool
	// letterLevel is set if the level is one letter. Loggers of that style write the name of a component after it.
	letterLevel bool
	// lastSeparator is the first byte of the separator at which the header ends, or 0.
	lastSeparator byte
}

// pending describes the words after the end of the header, which join it if an anchor follows.
type pending struct {
	// first is the first word that is no number, and shape its shape.
	first   span
	shape   shape
	bracket span
	numbers [2]span
	words   uint8
	prose   uint8
	// delimited is set if a separator or a bracket is among the words, and pairs if a key=value is.
	delimited bool
	pairs     bool
	// text is set once the words may be of a message: there is prose, a pair that goes on, or a word after a pair.
	text bool
}

func (p *parser) run() {
	i := p.readPriority()
	for range maxFields {
		i = skipBlanks(p.line, i)
		if i >= len(p.line) || p.levelOnly && p.level != NoLevel {
			break
		}
		if i = p.readField(i); i == stop {
			break
		}
	}
	if p.level == NoLevel && !p.time.empty() {
		p.readPostgresLevel()
	}
	if p.level == NoLevel {
		p.readSecondLineLevel()
	}
}

func (p *parser) readField(i int) int {
	next := 0
	switch c := p.line[i]; {
	case c == '[' || c == '(' || c == '<':
		return p.readBracket(i)
	case isDigit(c):
		next = p.readTime(i)
	case isUpper(c):
		if next = p.readTime(i); next == 0 {
			next = p.readLevel(i)
		}
	case isLower(c):
		if next = p.readLevel(i); next == 0 && p.closed {
			return stop
		}
	case c == '{' && p.level == NoLevel && !p.time.empty() && isBracedID(p.line[i:wordEnd(p.line, i)]),
		c == '{' && p.time.empty() && at(p.line, i-1) == ']' && at(p.line, i+1) != '"':
		return p.readBracket(i)
	case c == '"' || c == '{':
		return stop
	case c >= utf8.RuneSelf:
		next = p.readLevelBeyondASCII(i)
	default:
		next = p.readSeparator(i)
	}
	if next != 0 {
		return next
	}
	return p.readWord(i)
}

// commit extends the header to end, and assigns the pending words to its fields.
func (p *parser) commit(end int) int {
	if p.levelOnly {
		p.pending = pending{}
	} else if w := &p.pending; *w != (pending{}) {
		p.pid.fill(w.numbers[0])
		p.thread.fill(w.numbers[1])
		if !w.bracket.empty() {
			p.assignBracket(w.bracket)
		}
		if !w.pairs && (w.words == 1 || w.shape.qualified(w.first.in(p.line))) {
			p.logger.fill(w.first)
		}
		*w = pending{}
	}
	p.previousEnd, p.end, p.lastSeparator = p.end, end, 0
	return end
}

// readTime reads a timestamp, and the fields that certain loggers write directly after it.
func (p *parser) readTime(i int) int {
	var stamp Stamp
	n := stamp.Scan(p.line[i:], OrderUnknown)
	if n == 0 || !p.acceptsTime(&stamp) {
		return 0
	}
	end := i + n
	redis := p.redisProcess()
	p.commitTime(&stamp, i, end)
	switch {
	case isDigit(at(p.line, i+1)) && isLetter(p.line[i]):
		p.setLevel(LevelOfLetter(p.line[i]))
		return end
	case redis:
		return p.readRedisLevel(end)
	case at(p.line, end) != ' ':
		return end
	}
	if at(p.line, end+1) == 's' {
		if next := p.readContainerStream(end + 1); next != 0 {
			return next
		}
	}
	if next := p.readSyslogTag(end+1, isLetter(p.line[i]) && stamp.Year == 0); next != 0 {
		return next
	}
	return end
}

// acceptsTime reports whether a timestamp after the pending words belongs to the header, not to the message.
func (p *parser) acceptsTime(stamp *Stamp) bool {
	w := &p.pending
	switch {
	case stamp.Epoch:
		return p.time.empty() && w.words == 0 && w.numbers[0].empty() && stamp.Unix < 2e18
	case w.words == 0:
		return true
	case w.pairs || stamp.Month == 0 && !w.delimited:
		return false
	case !p.time.empty():
		return p.epoch
	}
	return w.prose == 0 || w.delimited
}

// commitTime extends the header to the end of a timestamp. A word before the first time names the host.
func (p *parser) commitTime(stamp *Stamp, from, to int) {
	if w := &p.pending; w.words > 0 {
		if w.shape&hasComma == 0 {
			p.host.fill(w.first)
		}
		w.first = span{}
	}
	if !p.timeBeginsMessage() && p.addsTime(stamp) {
		p.laterTime = p.end
		p.laterLevel = p.level
	}
	p.epoch = stamp.Epoch
	p.closed = false
	p.time.fill(spanOf(from, to))
	p.timeEnd = p.commit(to)
}

// timeBeginsMessage reports whether a second time was read, and no level after it has shown a wrapped header.
func (p *parser) timeBeginsMessage() bool { return p.laterTime > 0 && p.laterLevel == p.level }

// addsTime reports whether a timestamp follows the header's own time, and is no repetition of it by a wrapped line.
// Before a level, the hours of two dates are not compared, since the wrapper may have another zone.
func (p *parser) addsTime(stamp *Stamp) bool {
	var first Stamp
	if p.levelOnly || first.Scan(p.line[p.time.from:p.time.to], OrderUnknown) == 0 {
		return false
	}
	inStep := first.Minute == stamp.Minute && first.Second == stamp.Second
	isSameYear := first.Year == stamp.Year || first.Year == 0 || stamp.Year == 0
	isSwapped := first.Day == stamp.Month && first.Month == stamp.Day // One line does not show the order of a date.
	isSameDay := isSameYear && (first.Day == stamp.Day && first.Month == stamp.Month || isSwapped)
	isSame := inStep && first.Hour == stamp.Hour && (!first.Dated() || !stamp.Dated() || isSameDay)
	if p.level != NoLevel {
		return !isSame || !stamp.Dated()
	}
	return !isSame && (!stamp.Dated() || !inStep && !p.epoch)
}

func (p *parser) setLevel(level Level) {
	if p.level == NoLevel {
		p.level = level
	}
}

// readSeparator reads punctuation between two fields: - -- --- | : , ; and >.
func (p *parser) readSeparator(i int) int {
	c, end := p.line[i], i+1
	switch c {
	case '|':
	case ',', ';':
		if i != p.end {
			return 0
		}
	case '-', ':', '>':
		for at(p.line, end) == c {
			end++
		}
		if at(p.line, end) > ' ' && i != p.end {
			return 0
		}
	default:
		return 0
	}
	w := &p.pending
	if p.end == 0 || p.closed || !p.separatorEndsField(c) {
		if p.level != NoLevel && w.words > 0 {
			return stop
		}
		w.delimited = true
		return end
	}
	named := w.words > 0 || !p.logger.empty()
	p.commit(end)
	p.lastSeparator = c
	p.closed = p.level != NoLevel && named && c != '|' && end == i+1
	return end
}

// separatorEndsField reports whether the pending words before a separator are a field of the header.
func (p *parser) separatorEndsField(separator byte) bool {
	w := &p.pending
	switch {
	case w.words == 0:
		return true
	case w.words > 1 || w.pairs:
		return false
	case w.prose == 0:
		return isLetter(p.line[w.first.from]) || p.line[w.first.from] == '_'
	}
	// One word of prose is a logger between two equal separators, or as the name of a class.
	return separator == p.lastSeparator || separator == ':' && p.letterLevel ||
		p.level != NoLevel && isUpper(p.line[w.first.from])
}
