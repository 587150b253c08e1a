package syslog

import (
	"bytes"

	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

const (
	// maxPriority is facility 23 with severity 7.
	maxPriority = 191
	noPriority  = -1
	// maxName bounds the words of a header. It is RFC 5424's limit for a host name.
	maxName       = 255
	byteOrderMark = "\ufeff"
)

var facilities = [...]string{
	"kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp",
	"ntp", "audit", "alert", "clock", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7",
}

// evidence says how sure the parser is that host and app of a message are names, and not words of its text.
type evidence uint8

const (
	// byPosition is the evidence for a host name that only follows the time.
	byPosition evidence = iota
	// byColon is the evidence of a tag without a process ID. A sentence can have a colon, too.
	byColon
	// bySyntax is the evidence of RFC 5424, and of a tag with a process ID.
	bySyntax
)

// message is a parsed syslog message. Its slices point into the frame, and are empty if the message lacks the field.
type message struct {
	priority int
	// time is the text of the timestamp. stamp is its value, or zero if the text cannot be read.
	time     []byte
	stamp    logline.Stamp
	host     []byte
	app      []byte
	evidence evidence
	procID   []byte
	msgID    []byte
	// sequence is Cisco's message counter, and device the MAC address and the model that UniFi writes before the tag.
	sequence []byte
	device   []byte
	// structured has the parameters of RFC 5424's structured data.
	structured []model.Pair
	text       []byte
	// unparsed is set if the message could not be read to its end. The line is then the whole frame.
	unparsed bool
}

// hasHeader reports whether the message has a priority, or a header that is recognized without one.
func (m *message) hasHeader() bool { return m.priority != noPriority || m.evidence != byPosition }

// parse reads a frame in any format. It never fails: the worst result is an unparsed message.
func parse(frame []byte) message {
	var m message
	var rest []byte
	m.priority, rest = cutPriority(bytes.TrimPrefix(frame, []byte(byteOrderMark)))
	if m.priority != noPriority && looksLikeRFC5424(rest) {
		m.unparsed = !m.readRFC5424(rest)
	} else {
		m.readRFC3164(rest)
		// Any line of a log may begin with a time. Without a priority, only a whole header shows that it is syslog.
		if m.priority == noPriority && (m.time == nil || m.evidence == byPosition) {
			m = message{priority: noPriority, unparsed: true}
		}
	}
	if m.unparsed {
		m.text = frame
	} else {
		m.text = bytes.TrimPrefix(m.text, []byte(byteOrderMark))
	}
	return m
}

// cutPriority reads <PRI>. It returns noPriority and all of b if b has none.
func cutPriority(b []byte) (priority int, rest []byte) {
	if at(b, 0) != '<' {
		return noPriority, b
	}
	n := countDigits(b[1:])
	if n == 0 || n > 3 || at(b, 1+n) != '>' || number(b[1:1+n]) > maxPriority {
		return noPriority, b
	}
	return number(b[1 : 1+n]), b[n+2:]
}

// trimFrame removes the terminators that senders append to a message.
func trimFrame(frame []byte) []byte { return bytes.TrimRight(frame, "\x00\r\n") }

// cutWord returns the text before the first space, and the text after that space.
func cutWord(b []byte) (word, rest []byte) {
	word, rest, _ = bytes.Cut(b, []byte{' '})
	return word, rest
}

func skipSpaces(b []byte) []byte { return bytes.TrimLeft(b, " ") }

// at returns b[i], or 0 beyond the end of b.
func at(b []byte, i int) byte {
	if i < len(b) {
		return b[i]
	}
	return 0
}

func isDigit(c byte) bool  { return '0' <= c && c <= '9' }
func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }

// countDigits returns the number of digits at the beginning of b.
func countDigits(b []byte) int {
	n := 0
	for isDigit(at(b, n)) {
		n++
	}
	return n
}

// number returns the value of at most nine digits.
func number(digits []byte) int {
	n := 0
	for _, c := range digits {
		n = n*10 + int(c-'0')
	}
	return n
}
