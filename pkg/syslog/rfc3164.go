package syslog

import (
	"bytes"
	"net/netip"
	"strings"

	"logstore/pkg/format/logline"
)

const (
	// maxTag bounds a tag with its process ID. RFC 3164 allows 32 characters, which many programs exceed.
	maxTag = 100
	// cutTag is the length at which rsyslog cuts a tag that it forwards, also within the process ID.
	cutTag = 32
	// maxTime bounds the text of a timestamp.
	maxTime = 64
)

// readRFC3164 reads the text after the priority. Devices leave out any field of the header, so each field is
// recognized by its shape:
//
//	[sequence: ][host: ][time ][host ][device: ][tag[pid]: ]text
//
// In doubt a word belongs to the text.
func (m *message) readRFC3164(b []byte) {
	m.text = b
	b = m.readCiscoPrefix(skipSpaces(b))
	if rest, ok := m.readTime(b); ok {
		b, m.text = rest, rest
	}
	if m.host != nil || m.readNexusHost(b) || m.readTag(b) {
		return
	}
	host, rest := cutWord(b)
	if !isHost(host) {
		return
	}
	if again, after := cutWord(rest); bytes.Equal(again, host) { // UniFi's consoles write their name twice.
		rest = after
	}
	rest = bytes.TrimPrefix(rest, []byte(": ")) // The tag is empty.
	tagged := *m
	tagged.host, tagged.text = host, rest
	switch found := tagged.readTag(rest); {
	case m.time == nil:
		// The first two words of a sentence must not pass for a header: "Connection refused: retrying".
		if tagged.evidence == bySyntax {
			*m = tagged
		}
	case found, len(rest) > 0 && isSyslogTime(m.time):
		*m = tagged
	}
}

// readCiscoPrefix reads the counters and the host name that Cisco's devices write before the time, each with a colon.
// It returns b unless a time or a mnemonic follows them.
func (m *message) readCiscoPrefix(b []byte) []byte {
	var sequence, host []byte
	rest := b
	for i := range 3 {
		word, after := cutWord(rest)
		field, ok := bytes.CutSuffix(word, []byte{':'})
		switch {
		case !ok:
			return b
		case countDigits(field) == len(field) && sequence == nil:
			sequence = field
		case host == nil && isCiscoHost(field) && (i > 0 || beginsWithCiscoTime(after)):
			host = field
		default:
			return b
		}
		rest = after
		if n := countDigits(rest); n > 0 && bytes.HasPrefix(rest[n:], []byte(": ")) {
			sequence, rest = rest[:n], rest[n+2:] // The counter of "service sequence-numbers" follows that of syslog.
		}
		if _, ok := new(message).readTime(rest); ok || isMnemonic(rest) {
			m.sequence, m.host, m.text, m.evidence = sequence, host, rest, byColon
			return rest
		}
	}
	return b
}

// isCiscoHost tells a host name or an address from an uptime such as 1w2d, which may stand in the same place.
func isCiscoHost(field []byte) bool {
	return isHost(field) && (isLetter(field[0]) || bytes.ContainsAny(field, ".-"))
}

// beginsWithCiscoTime reports whether b begins with a time that shows the word before it to be a host name. Any other
// time may begin the text after a tag.
func beginsWithCiscoTime(b []byte) bool {
	var m message
	rest, ok := m.readTime(b)
	return ok && (isNexusTime(m.time) || isMnemonic(rest))
}

// readNexusHost reads a host name with a colon between the time of a Nexus and a mnemonic. A word of capital letters
// alone may be an unknown zone.
func (m *message) readNexusHost(b []byte) bool {
	if !isNexusTime(m.time) {
		return false
	}
	word, rest := cutWord(b)
	host, ok := bytes.CutSuffix(word, []byte{':'})
	notCapital := func(c rune) bool { return c < 'A' || c > 'Z' }
	if !ok || !isMnemonic(rest) || !isHost(host) || !bytes.ContainsFunc(host, notCapital) {
		return false
	}

	m.host = host
	return m.readTag(rest)
}

// isNexusTime reports whether a timestamp begins like "2025 Mar".
func isNexusTime(text []byte) bool {
	return countDigits(text) == 4 && at(text, 4) == ' ' && isLetter(at(text, 5))
}

// readTime reads a timestamp and the separator after it.
func (m *message) readTime(b []byte) (rest []byte, ok bool) {
	if c := at(b, 0); c == '*' || c == '.' { // Cisco marks a clock that is not synchronized.
		b = b[1:]
	}
	stamp, n := scanTime(b)
	if n > 0 && !endsField(b[n:]) {
		// The beginning of the host name was taken for a zone or a year, as in WEST-1 or 2001:db8::1.
		stamp, n = scanTime(b[:max(bytes.LastIndexByte(b[:n], ' '), 0)])
	}
	if n == 0 || !endsField(b[n:]) {
		return nil, false
	}
	m.time, m.stamp = b[:n], stamp
	return skipSpaces(bytes.TrimPrefix(b[n:], []byte{':'})), true
}

// scanTime reads a date that begins with the name of a month or a weekday or with the year, and the time of day. It
// returns the length of the timestamp, or 0.
func scanTime(b []byte) (logline.Stamp, int) {
	var stamp logline.Stamp
	if !isLetter(at(b, 1)) && countDigits(b) != 4 {
		return stamp, 0
	}
	n := stamp.Scan(b[:min(len(b), maxTime)], logline.OrderUnknown)
	if n == 0 || stamp.Month == 0 {
		return logline.Stamp{}, 0
	}
	return stamp, n
}

// isSyslogTime reports whether a timestamp has the form of one of the RFCs, or of a Nexus. Another form may be the
// beginning of a program's own line, in which no host name follows.
func isSyslogTime(text []byte) bool {
	return isLetter(text[0]) || at(text, len("2025-03-14")) == 'T' || isNexusTime(text)
}

// endsField reports whether the text after a field begins with a separator, or is empty.
func endsField(rest []byte) bool {
	rest = bytes.TrimPrefix(rest, []byte{':'})
	return len(rest) == 0 || rest[0] == ' '
}

// readTag reads "name:" or "name[pid]:", and takes what follows as the text. A mnemonic stands in place of a tag, but
// stays in the text, where people search for it.
func (m *message) readTag(b []byte) bool {
	if isMnemonic(b) {
		m.text, m.evidence = b, byColon
		return true
	}
	var device []byte
	if word, rest := cutWord(b); isDevice(word) {
		device, b = word[:len(word)-1], rest
	}
	n := bytes.IndexAny(b[:min(len(b), maxTag)], "[: ")
	if n <= 0 {
		return false
	}
	name, rest := b[:n], b[n:]
	var pid []byte
	if digits := countDigits(rest[1:]); rest[0] == '[' && digits > 0 && at(rest, 1+digits) == ']' {
		pid, rest = rest[1:1+digits], rest[2+digits:]
	} else if rest[0] == '[' && n+1+digits == cutTag && at(rest, 1+digits) <= ' ' {
		pid, rest = rest[1:1], rest[1+digits:] // The ID may lack digits, so it is left out.
	}
	// An at sign is part of systemd's units. Without a process ID the word is more likely an email address, which
	// must stay in the text: ingest rules do not mask labels.
	switch {
	case pid == nil && (rest[0] != ':' || !endsField(rest) || !isName(name, "._-/()+") || namesLevel(name)):
		return false
	case pid != nil && (at(rest, 0) != ':' && !endsField(rest) || !isName(name, "._-/()+@")):
		return false
	}
	m.app, m.procID, m.device, m.evidence = name, pid, device, byColon
	if pid != nil {
		m.evidence = bySyntax
	}
	m.text = bytes.TrimPrefix(bytes.TrimPrefix(rest, []byte{':'}), []byte{' '})
	return true
}

// isMnemonic reports whether b begins like Cisco's %LINK-3-UPDOWN or Huawei's %%01SHELL.
func isMnemonic(b []byte) bool { return at(b, 0) == '%' && (isLetter(at(b, 1)) || at(b, 1) == '%') }

// isDevice reports whether a word is like UniFi's "784558aabbcc,U6-Lite-6.5.28+14491:".
func isDevice(word []byte) bool {
	name, ok := bytes.CutSuffix(word, []byte{':'})
	return ok && bytes.IndexByte(name, ',') > 0 && isName(name, ",._-+")
}

func isHost(word []byte) bool {
	if isName(word, "._-") {
		return !namesLevel(word)
	}
	if len(word) > maxName {
		return false
	}
	addr, err := netip.ParseAddr(string(word))
	return err == nil && addr.Zone() == ""
}

// isName reports whether a word has a letter, and otherwise only digits and some punctuation.
func isName(word []byte, punctuation string) bool {
	if len(word) > maxName {
		return false
	}
	hasLetter := false
	for _, c := range word {
		if isLetter(c) {
			hasLetter = true
		} else if !isDigit(c) && strings.IndexByte(punctuation, c) < 0 {
			return false
		}
	}
	return hasLetter
}

// namesLevel reports whether a word is a level such as ERROR or Warning, with which programs begin their text.
func namesLevel(word []byte) bool {
	return 'A' <= word[0] && word[0] <= 'Z' && logline.LevelOfName(word) != logline.NoLevel
}
