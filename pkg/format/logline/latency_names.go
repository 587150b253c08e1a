package logline

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"
)

// ServedDuration is the name that the semantic conventions give the latency of a service. It outranks all others.
const ServedDuration = "http_server_request_duration"

// LatencyName is what the name of a field says about the duration in it.
type LatencyName struct {
	// Qualifiers counts the words that may name a step of the work or another thing, as db does in db_duration. A
	// name without such words means the whole work.
	Qualifiers int

	// words counts all words but the unit.
	words    int
	isServed bool
	// isIndirect is set for a word that makes the whole work less likely. ofProcessing is set if that word is often
	// used for one step.
	isIndirect   bool
	ofProcessing bool
	// ofRequest is set if the name speaks of a request or a response, as those of Node's request loggers do.
	ofRequest bool
}

// ReadLatencyName reads a name that IsLatencyName accepts.
func ReadLatencyName(name []byte) LatencyName {
	n := LatencyName{isServed: string(name) == ServedDuration}
	for word := range NameWords(name) {
		if unitOf(word) != 0 || slices.Contains([]string{"human", "pretty", "str", "string"}, string(word)) {
			continue
		}
		n.words++
		n.ofRequest = n.ofRequest || hasPrefixAt(word, 0, "req") || hasPrefixAt(word, 0, "resp")
		switch string(word) {
		case "duration", "dur", "latency", "elapsed", "took", "rt", "time", "total", "spent", "taken", "http",
			"request", "req", "response", "resp", "res":
		case "process", "processing", "execution", "exec":
			n.isIndirect, n.ofProcessing = true, true
		case "server", "client",
			"meta", "attr", "attributes", "fields", "context", "extra", "data", "state", "properties", "event":
			n.isIndirect = true // Loggers put the fields of the caller into objects with the latter names.
		default:
			if !slices.Contains(latencyPhrases, string(word)) {
				n.Qualifiers++
			}
		}
	}
	return n
}

// Compare orders two names. The one that is more likely to mean the whole work comes first, and then the shorter one:
// Envoy's duration comes before its request_duration.
func (n LatencyName) Compare(other LatencyName) int {
	const mostWords = 3
	return cmp.Or(n.compareMeaning(other), min(n.words, mostWords)-min(other.words, mostWords))
}

func (n LatencyName) compareMeaning(other LatencyName) int {
	return cmp.Or(
		trueFirst(n.isServed, other.isServed),
		n.Qualifiers-other.Qualifiers,
		trueFirst(!n.isIndirect, !other.isIndirect),
	)
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// UnitOf returns the unit of time that a name gives a number, or 0.
func UnitOf(name []byte, number float64) time.Duration {
	unit := UnitOfName(name)
	if slices.Contains(exactNames[Duration], string(name)) && number*unit.Seconds() > time.Hour.Seconds() {
		return 0 // The logger has written a unit of its own, as slog does with nanoseconds.
	}
	return unit
}

// postgresMark ends the name of a field that each line of PostgreSQL's jsonlog has.
const postgresMark = "error_severity"

// AnnouncesPhrase reports whether a field of a name lets a line of JSON or logfmt have its duration in a phrase.
func AnnouncesPhrase(name []byte) bool { return bytes.HasSuffix(name, []byte(postgresMark)) }

// NamesWholeWork reports whether a field of a name can give a duration to an entry that has no request.
func NamesWholeWork(name []byte) bool {
	return IsLatencyName(name) && ReadLatencyName(name).Qualifiers == 0
}

// stemEnds has the last two letters of each stem of mayNameLatency, by their lowest five bits.
var stemEnds = func() (t [1 << 10]bool) {
	for _, end := range strings.Fields("ur en ps ok rt me sp eq oc ec al nt") {
		t[int(end[0]&31)<<5|int(end[1]&31)] = true
	}
	return t
}()

// mayNameLatency reports whether a line may have a key that IsLatencyName accepts. Most lines have none, and this test
// costs less than reading their fields.
func mayNameLatency(line []byte) bool {
	var last uint32
	hasTime, hasWork := false, false
	for i, c := range line {
		last = last<<8 | uint32(c|0x20)
		if !stemEnds[last>>3&(31<<5)|last&31] {
			continue
		}
		stem := [...]byte{byte(last >> 24), byte(last >> 16), byte(last >> 8), byte(last)}
		switch string(stem[:]) {
		case "aten", "laps", "took":
			return true
		case "time":
			hasTime = true
		case "resp", "proc", "exec", "otal", "pent", "aken":
			hasWork = true
		}
		hasWork = hasWork || string(stem[1:]) == "req"
		// A color code ends in m.
		beginsWord := !isLower(at(line, i-2)) || line[i-2] == 'm' || line[i-1] == 'R'
		if string(stem[1:]) == "dur" || string(stem[2:]) == "rt" && beginsWord {
			return true
		}
	}
	return hasTime && hasWork || bytes.Contains(line, []byte(`\u00`))
}
