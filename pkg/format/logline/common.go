package logline

import "bytes"

// timeBytes are the bytes of a numeric timestamp, and of the numbers and punctuation around it.
var timeBytes = func() (set [256]bool) {
	for _, c := range []byte("0123456789-:.,/+TZ []\t|") {
		set[c] = true
	}
	return set
}()

// commonLevel is the fast path of the ingest. It reports whether a line has one of the most frequent forms, whose level
// is known without reading the fields: JSON, logfmt, the common log format and most lines of syslog have none in a
// header, and many loggers write it directly after the time. message is the index after syslog's tag, or 0.
func commonLevel(line []byte) (level Level, message int, ok bool) {
	switch first := at(line, 0); {
	case isDigit(first) || first == '[' && isDigit(at(line, 1)):
		level, ok = levelAfterTime(line, 0)
	case first == '[' && at(line, 4) == ' ' && at(line, 8) == ' ' && at(line, 14) == ':':
		level, ok = levelAfterTime(line, len("[Fri Mar "))
	case at(line, 3) == ' ' && at(line, 9) == ':' && at(line, 12) == ':' && at(line, 15) == ' ':
		message, ok = isPlainSyslog(line, len("Mar 14 08:15:01 "))
	default:
		ok = first == '{' || at(line, lettersAt(line, 0)) == '='
	}
	return level, message, ok
}

// levelAfterTime is commonLevel for a line with the digits of a time at line[i].
func levelAfterTime(line []byte, i int) (level Level, ok bool) {
	head, set := line[:min(len(line), 64)], &timeBytes
	for i < len(head) && set[head[i]] {
		i++
	}
	end := i + lettersAt(line, i)
	before, after := line[i-1], at(line, end)
	level, kind := lookUpLevel(line[i:end])
	switch {
	case end == i+1 && after == ' ' && before == ' ' && i > len("03-14 08:15:01.123 1 2") && line[2] == '-': // logcat
		level = LevelOfLetter(line[i])
		return level, level != NoLevel
	case level == NoLevel:
		return NoLevel, isCommonLogFormat(line)
	case i < len("8:15:01 ") || kind == ordinaryWord:
		return NoLevel, false
	case before == '[':
		return level, after == ']' || after == ' ' && isUpper(line[i+1])
	case before == '\t' || before == '|':
		return level, after == before
	}
	return level, before == ' ' && after == ' ' && isUpper(line[i+1]) && at(line, end+1) != '='
}

// isCommonLogFormat reports whether a line begins like 192.0.2.7 - ann [14/Mar/2025:08:15:01 +0000] "GET.
func isCommonLogFormat(line []byte) bool {
	i := bytes.IndexByte(line[:min(len(line), 80)], '[')
	const timeLen = len("[14/Mar/2025:08:15:01 +0000")
	return i > 0 && hasPrefixAt(line, i+timeLen, `] "`) && line[i+3] == '/' &&
		hasPrefixAt(line, bytes.IndexByte(line, ' ')+1, "- ")
}

// isPlainSyslog reports whether the text at line[i] is like "web1 sshd[812]: Accepted key": a host, a tag, and a word
// that begins no header. It also returns the index of that word.
func isPlainSyslog(line []byte, i int) (start int, ok bool) {
	host, rest, _ := bytes.Cut(line[i:], []byte{' '})
	tag, message, _ := bytes.Cut(rest, []byte{' '})
	if at(tag, len(tag)-1) != ':' || at(tag, len(tag)-2) != ']' && string(tag) != "kernel:" {
		return 0, false
	}
	for _, c := range line[i : i+len(host)+1+len(tag)] {
		if c < ' ' {
			return 0, false // It ends a word, which may be a priority such as daemon.err.
		}
	}
	word := message[:lettersAt(message, 0)]
	if level, _, _ := levelAt(message, 0); level != NoLevel || len(word) < 2 || string(word) == "fail" {
		return 0, false
	}
	name, _ := calendarNameAt(word, 0)
	ok = name == 0 && isWord(at(host, 0)) && !holdsLevel(host) && !hasPrefixAt(tag, 0, "postgres")
	return len(line) - len(message), ok
}
