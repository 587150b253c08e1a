package logline

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"time"
)

// This file has what is known about the durations of particular programs. These defaults are frozen: a change would
// alter the answers of stored rules, and the label duration_unit serves every other program.

const (
	// ManyMilliseconds is the least bare number that is skipped under another name than duration. It would be over a
	// quarter of an hour, and is far more often Go's nanoseconds.
	ManyMilliseconds = 1e6
	// leastNanoseconds is the least integer that counts nanoseconds in the JSON of slog. Many programs pass that
	// logger their milliseconds.
	leastNanoseconds = 100_000
)

// nanosecondsMark returns the text by which a line shows that the bare number of a field counts nanoseconds, or "".
func nanosecondsMark(name []byte) string {
	switch string(name) {
	case "Duration":
		return `"DownstreamStatus"` // Traefik
	case "event_duration":
		return `"ecs` // Elastic Common Schema
	}
	return ""
}

// lacksFraction reports whether a field is named like the seconds of nginx, which always have a fraction, but has none.
func (l *Latency) lacksFraction() bool {
	return isOfNginx(l.Field) && l.Bare && bytes.IndexByte(l.Value, '.') < 0
}

func isOfNginx(name []byte) bool { return string(name) == "rt" || string(name) == "request_time" }

// NameSettlesUnit reports whether the numbers of a field have the unit of its name in every format. A logger may write
// its own integers under a name of nginx or of the semantic conventions.
func NameSettlesUnit(name []byte, hasFractions bool) bool {
	isConvention := isOfNginx(name) || slices.Contains(exactNames[Duration], string(name))
	return UnitOfName(name) != 0 && (hasFractions || !isConvention)
}

// unitOfLogger returns the unit in which the logger of a line writes a bare number, or 0.
func unitOfLogger(line []byte, number float64) time.Duration {
	if FormatOf(line) == Text {
		line = line[max(0, bytes.IndexByte(line, '{')):] // A container runtime or syslog may have added a prefix.
	}
	isInteger := number == math.Trunc(number)
	switch {
	case !isInteger && isOfZap(line):
		return time.Second
	case isInteger && number >= leastNanoseconds && isOfSlog(line):
		return time.Nanosecond
	}
	return 0
}

// LoggerMayKnowUnit reports whether unitOfLogger may return a unit for one of some lines of JSON. mayHave accepts
// their keys, and the other arguments describe their numbers.
func LoggerMayKnowUnit(mayHave func(key string) bool, hasFractions bool, mayReach func(float64) bool) bool {
	if !mayHave("level") {
		return false
	}
	return (hasFractions && mayHave("ts")) || (mayHave("time") && mayReach(leastNanoseconds))
}

// LoggerHasUnit reports whether the logger of a line gives some bare numbers another unit than milliseconds.
func LoggerHasUnit(line []byte) bool {
	return cmp.Or(unitOfLogger(line, 0.5), unitOfLogger(line, leastNanoseconds)) != 0
}

// isOfZap reports whether a line begins as zap writes JSON. Caddy uses that logger.
func isOfZap(line []byte) bool { return afterKeys(line, `{"level":"`, `","ts":`) != nil }

// isOfSlog reports whether a line begins as Go's slog writes JSON.
func isOfSlog(line []byte) bool { return isUpper(at(afterKeys(line, `{"time":"`, `","level":"`), 0)) }

// afterKeys returns the rest of a line that begins with two texts and one string between them, or else nil.
func afterKeys(line []byte, first, second string) []byte {
	if !hasPrefixAt(line, 0, first) {
		return nil
	}
	rest := line[len(first):]
	if end := bytes.IndexByte(rest, '"'); end > 0 && hasPrefixAt(rest, end, second) {
		return rest[end+len(second):]
	}
	return nil
}

// integerAtEnd reads the %D that Apache and Tomcat append to the common or the combined format. rest begins with the
// size of the response.
func integerAtEnd(rest []byte) Latency {
	rest, _, _ = bytes.Cut(rest, []byte{'\n'})
	size, i := nextField(rest, 0)
	var previous, last []byte
	for field, i := nextField(rest, i); len(field) > 0; field, i = nextField(rest, i) {
		previous, last = last, field
	}
	if !isNumber(last) || (!isNumber(size) && string(size) != "-") {
		return Latency{}
	}
	l := parseLatency(last)
	l.Origin, l.Form, l.Value = RequestEnd, InSeconds, nil

	// Apache's combinedio ends with the bytes of the request and of the response, each with its headers.
	const leastRequest, mostHeaders = 30, 4096
	headers := l.Number - parseLatency(size).Number
	if isNumber(previous) && parseLatency(previous).Number >= leastRequest && headers >= 0 && headers <= mostHeaders {
		return Latency{}
	}
	return l
}

// durationInPhrase reads PostgreSQL's "duration: 1801.7 ms", Rails' "Completed 200 OK in 12ms" and Phoenix's "Sent 200
// in 12ms". The phrase must begin a message, unlike in "lease duration: 15 s".
func durationInPhrase(line []byte) Latency {
	const reach = 1000
	line, _, _ = bytes.Cut(line[:min(len(line), reach)], []byte{'\n'})
	for i, lead := range [...]string{"duration: ", railsLead, phoenixLead} {
		rest := afterLead(line, lead)
		if rest == nil {
			continue
		}
		if i > 0 {
			var response []byte
			response, rest, _ = bytes.Cut(rest, []byte(" in "))
			status, reason, _ := bytes.Cut(response, []byte{' '})
			if registeredStatus(status) == 0 || isLower(at(reason, 0)) {
				continue
			}
		}

		end := boundaryAt(rest, 0)
		for isDigit(at(rest, end-1)) && at(rest, end) == ',' {
			end = boundaryAt(rest, end+1)
		}
		if isDigit(at(rest, end-1)) && at(rest, end) == ' ' {
			end = boundaryAt(rest, end+1)
		}
		if l := parseLatency(rest[:end]); l.Source == Written && isDigit(rest[0]) {
			l.Origin, l.Form = Phrase, InSeconds
			return l
		}
	}
	return Latency{}
}

// afterLead returns the text after the first words of a phrase, or nil if these do not begin a message.
func afterLead(line []byte, lead string) []byte {
	before, rest, _ := bytes.Cut(line, []byte(lead))
	before = bytes.TrimRight(before, ` "`)
	if last := at(before, len(before)-1); isLower(last) || last == '=' || last == '_' {
		return nil
	}
	return rest
}
