package logline

import "bytes"

// maxPriority is the largest value of syslog's <PRI>: facility 23, severity 7.
const maxPriority = 191

// readPriority reads the <PRI> at the beginning of a line, and after it the whole header of RFC 5424.
func (p *parser) readPriority() int {
	if at(p.line, 0) != '<' {
		return 0
	}
	n := digitsAt(p.line, 1)
	if n == 0 || n > 3 || at(p.line, 1+n) != '>' || number(p.line[1:1+n]) > maxPriority {
		return 0
	}
	p.priority = LevelOfSeverity(number(p.line[1:1+n]) % 8)
	i := p.commit(n + 2)
	if !hasPrefixAt(p.line, i, "1 ") {
		return i
	}
	i++
	for _, field := range [...]*span{&p.time, &p.host, &p.process, &p.pid, &p.logger} {
		if at(p.line, i) != ' ' {
			break
		}
		end := wordEnd(p.line, i+1)
		if string(p.line[i+1:end]) != "-" {
			*field = spanOf(i+1, end)
		}
		i = end
	}
	p.closed = true
	return p.commit(skipStructuredData(p.line, i))
}

// skipStructuredData skips the last field of RFC 5424's header, a dash or elements such as [id key="value"], and the
// byte order mark after it.
func skipStructuredData(b []byte, i int) int {
	if hasPrefixAt(b, i, " -") && at(b, i+2) <= ' ' {
		i += 2
	} else if hasPrefixAt(b, i, " [") {
		quoted := false
		for j := i + 1; j < len(b); j++ {
			switch {
			case b[j] == '\\':
				j++
			case b[j] == '"':
				quoted = !quoted
			case b[j] == ']' && !quoted && at(b, j+1) != '[':
				return skipByteOrderMark(b, j+1)
			}
		}
	}
	return skipByteOrderMark(b, i)
}

func skipByteOrderMark(b []byte, i int) int {
	if hasPrefixAt(b, i, " \ufeff") {
		return i + len(" \ufeff")
	}
	return i
}

// maxTagWords bounds the words of a tag. Names of programs have spaces on macOS.
const maxTagWords = 4

// readSyslogTag reads "host program[812]:" after a time. After the time of RFC 3164 (traditional), any two words before
// a colon are host and program. After other times they could begin a sentence, so one of them must not look like prose.
func (p *parser) readSyslogTag(i int, traditional bool) int {
	hostEnd, hostShape := scanWord(p.line, i)
	if hostEnd == i || !isWord(p.line[i]) || at(p.line, hostEnd) != ' ' || p.level != NoLevel ||
		hostShape&(hasEquals|hasBracket|hasComma) != 0 || hostShape == hasDigit || p.line[hostEnd-1] == ':' ||
		hostShape == hasUpper && !traditional || holdsLevel(p.line[i:hostEnd]) {
		return 0
	}
	from := hostEnd + 1
	for j, words := from, 0; words < maxTagWords; words++ {
		end := wordEnd(p.line, j)
		if end == j || words == 0 && holdsLevel(p.line[j:end]) {
			return 0
		}
		name, pid := splitProcess(p.line[j:end])
		switch {
		case !pid.empty():
			p.pid.fill(spanOf(j+int(pid.from), j+int(pid.to)))
			return p.commitTag(spanOf(i, hostEnd), spanOf(from, j+name), end)
		case p.line[end-1] == ':':
			name := p.line[j : end-1]
			if words > 0 || !traditional && hostShape.prose() && string(name) != "kernel" && string(name) != "sudo" {
				return 0
			}
			return p.commitTag(spanOf(i, hostEnd), spanOf(from, end-1), end)
		case !traditional || at(p.line, end) != ' ' || !isUpper(p.line[from]):
			return 0
		}
		j = end + 1
	}
	return 0
}

// holdsLevel reports whether a word is a level such as ERROR:, daemon.err or E/Shop, and so is neither host nor tag.
func holdsLevel(word []byte) bool {
	if at(word, 1) == '/' {
		return LevelOfLetter(word[0]) != NoLevel
	}
	if facility, name, ok := bytes.Cut(word, []byte{'.'}); ok {
		return IsFacility(facility) && LevelOfName(name) != NoLevel
	}
	name, _, _ := bytes.Cut(word, []byte{':'})
	if t := translationAt(name, 0); t != nil && len(t.name) == len(name) {
		return t.capitals
	}
	level, kind := lookUpLevel(name)
	return level != NoLevel && (kind != ordinaryWord || isUpper(name[0]))
}

func (p *parser) commitTag(host, process span, end int) int {
	p.host, p.process, p.closed = host, process, true
	if p.line[end-1] != ':' && hasPrefixAt(p.line, end, " (") { // macOS adds the client: launchd[1] (com.shop[812]):
		if to := closingBracket(p.line, end+1); to > 0 && at(p.line, to+1) == ':' {
			end = to + 2
		}
	}
	return p.commit(end)
}

// readContainerStream reads "stdout F" after the time that a container runtime wrote.
func (p *parser) readContainerStream(i int) int {
	if !hasPrefixAt(p.line, i, "stdout ") && !hasPrefixAt(p.line, i, "stderr ") {
		return 0
	}
	if tag := at(p.line, i+7); tag != 'F' && tag != 'P' || at(p.line, i+8) > ' ' {
		return 0
	}
	p.closed = true
	return p.commit(i + 8)
}

// IsFacility reports whether a name is one of syslog's facilities, which some write before the level: daemon.err.
func IsFacility(name []byte) bool {
	switch string(name) {
	case "kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp",
		"local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7":
		return true
	}
	return false
}
