package logline

import (
	"iter"
	"regexp"
	"time"

	"logstore/internal/bytesize"
)

// NameWords yields the words of a name in small letters: "http", "response" and "time" for http_responseTime. A word is
// valid until the next one.
func NameWords(name []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		word := make([]byte, 0, 32)
		for i, c := range name {
			if c != '_' {
				word = append(word, c|0x20)
			}
			ends := c == '_' || i+1 == len(name) || isLower(c) && isUpper(name[i+1])
			if !ends || len(word) == 0 {
				continue
			}
			if !yield(word) {
				return
			}
			word = word[:0]
		}
	}
}

// UnitOfName returns the unit of time that the name of a field gives its numbers, or 0: took_ms, latencySeconds.
func UnitOfName(name []byte) (unit time.Duration) {
	switch string(name) {
	case "rt", "request_time", "upstream_response_time", "upstream_connect_time", "upstream_header_time":
		return time.Second // These are variables of nginx.
	case "http_server_request_duration", "http_client_request_duration", "db_client_operation_duration":
		return time.Second // These are semantic conventions of OpenTelemetry.
	}

	for word := range NameWords(name) {
		unit = unitOf(word)
	}
	if len(name) <= len("ns") && string(name) != "ms" {
		return 0 // a namespace, or the United States
	}
	return unit
}

// sizeName matches a unit of size among the words of a name, each of which is followed by a blank. MiB is two words.
var sizeName = regexp.MustCompile(`\b(?:(k|m|g|t|kilo|mega|giga|tera) ?(i)? ?b(?:ytes?)?|bytes?) `)

// BytesOfName returns the bytes of the unit of size that the name of a field gives its numbers, or 0: free_mb, heapMiB,
// kb_read, bytes_sent.
func BytesOfName(name []byte) float64 {
	var words []byte
	for word := range NameWords(name) {
		words = append(append(words, word...), ' ')
	}
	m := sizeName.FindSubmatch(words)
	if m == nil {
		return 0
	}

	prefix := m[1][:min(1, len(m[1]))]
	size, _ := bytesize.ParseFloat("1" + string(prefix) + string(m[2]) + "b") // The expression admits only known units.
	return size
}

// IsUnit reports whether a word is a unit of time or of size.
func IsUnit(word string) bool {
	_, err := bytesize.ParseFloat("1" + word)
	return unitOf([]byte(word)) != 0 || word == "min" || (err == nil && hasEnding([]byte(word), "b"))
}

// IsLatencyName reports whether the name of a field says how long some work took.
func IsLatencyName(name []byte) bool {
	for word := range NameWords(name) {
		switch string(word) {
		case "duration", "dur", "latency", "elapsed", "took", "rt":
			return !IsSettingName(name)
		}
	}

	for end := len("reqtime"); end <= len(name); end++ {
		ends := !isLower(at(name, end)) && isLetter(name[end-1])
		if ends && hasEnding(name[:end], latencyPhrases...) {
			return !IsSettingName(name)
		}
	}
	return false
}

var latencyPhrases = []string{
	"responsetime", "resptime", "requesttime", "reqtime", "processtime", "processingtime", "executiontime", "exectime",
	"totaltime", "timespent", "timetaken",
}

// IsSettingName reports whether a duration of this name is a setting or a clock, and not the time that work took.
func IsSettingName(name []byte) bool {
	for word := range NameWords(name) {
		switch string(word) {
		case "timeout", "deadline", "ttl", "interval", "period", "retry", "backoff", "delay", "max", "min", "limit",
			"threshold", "expected", "age", "uptime", "at":
			return true
		}
	}
	return false
}
