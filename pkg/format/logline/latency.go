package logline

import (
	"bytes"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Latency is how long the work of an entry took. It decides which value that is and which unit the value has, for
// searches, rows, traces and the list of services alike. The zero value is no duration.
type Latency struct {
	// Length is known if the value, the name or the format has a unit. Loggers of Go write a bare number for
	// nanoseconds or seconds, and those of Node.js for milliseconds.
	Length  time.Duration
	HasUnit bool

	// number is the value if it is a bare number, and rank is 0 if there is no value.
	number float64
	rank   int
	// ofRequest is set if the name speaks of a request or a response, as those of Node's request loggers do.
	ofRequest bool
	// inDoubt is set if the name or the format suggests another unit than searches would assume.
	inDoubt bool
	// nanosBeside is a text by which a line shows that the bare number counts nanoseconds.
	nanosBeside string

	// known is the best of the durations that have a unit, if knownRank is not 0.
	known     time.Duration
	knownRank int
	// ofPostgres is set if a field shows that the line is in PostgreSQL's jsonlog.
	ofPostgres bool
}

// The ranks of names begin at bestRank, and the lowest rank counts. Each flaw of a name adds to its rank.
const (
	bestRank = 1
	// mostWords bounds what the words of a bare number's name add: Envoy's duration comes before request_duration.
	mostWords  = 3
	lacksUnit  = 4
	isIndirect = 8
	// NamesPart is added for each word that may name a part of the work or another thing, as in db_duration.
	NamesPart = 32
	// isAside exceeds the rank of any likely name.
	isAside = 1 << 12
)

// ServedDuration is the name that the semantic conventions give the latency of a service. It outranks all others.
const ServedDuration = "http_server_request_duration"

// LatencyRank orders the names of durations. A rank below NamesPart means the whole work of an entry.
func LatencyRank(name []byte, hasUnit bool) int {
	if string(name) == ServedDuration {
		return bestRank
	}
	rank, indirect, words := bestRank+1, 0, 0
	for word := range NameWords(name) {
		if unitOf(word) != 0 || slices.Contains([]string{"human", "pretty", "str", "string"}, string(word)) {
			continue
		}
		words++
		switch string(word) {
		case "duration", "dur", "latency", "elapsed", "took", "rt", "time", "total", "spent", "taken", "http",
			"request", "req", "response", "resp", "res":
		case "process", "processing", "execution", "exec", "server", "client",
			"meta", "attr", "attributes", "fields", "context", "extra", "data", "state", "properties", "event":
			indirect = isIndirect // Loggers put the fields of the caller into objects with the latter names.
		default:
			if !slices.Contains(latencyPhrases, string(word)) {
				rank += NamesPart
			}
		}
	}
	if !hasUnit {
		rank += lacksUnit + min(words, mostWords)
	}
	return rank + indirect
}

// namesRequest reports whether a name speaks of a request or a response.
func namesRequest(name []byte) bool {
	for word := range NameWords(name) {
		if bytes.HasPrefix(word, []byte("req")) || bytes.HasPrefix(word, []byte("resp")) {
			return true
		}
	}
	return false
}

// UnitOf returns the unit of time that a name gives a number, or 0.
func UnitOf(name []byte, number float64) time.Duration {
	unit := UnitOfName(name)
	if slices.Contains(exactNames[Duration], string(name)) && number*unit.Seconds() > time.Hour.Seconds() {
		return 0 // The logger has written a unit of its own, as slog does with nanoseconds.
	}
	return unit
}

// unixNanos is less than any recent Unix time. Some loggers call such a time request_time, too.
const unixNanos = 1e18

// postgresMark ends the name of a field that each line of PostgreSQL's jsonlog has.
const postgresMark = "error_severity"

// MayGiveLatency reports whether a field of a name can give a searchable duration to a line of JSON or logfmt that has
// no request.
func MayGiveLatency(name []byte) bool {
	return bytes.HasSuffix(name, []byte(postgresMark)) || IsLatencyName(name) && LatencyRank(name, true) < NamesPart
}

// Add looks at one field, and reports whether it is the best duration so far. aside is as in Field.
func (l *Latency) Add(name, value []byte, aside bool) bool {
	l.ofPostgres = l.ofPostgres || bytes.HasSuffix(name, []byte(postgresMark))
	if !isDigit(at(value, 0)) || !IsLatencyName(name) {
		return false
	}

	var next Latency
	var err error
	if isDigit(value[len(value)-1]) {
		next.number, err = strconv.ParseFloat(string(value), 64)
		unit := UnitOf(name, next.number)
		if nanos := next.number * float64(unit); unit != 0 && nanos < unixNanos {
			next.Length, next.HasUnit = time.Duration(math.Round(nanos)), true
		}
	} else {
		next.Length, err = time.ParseDuration(strings.ReplaceAll(string(value), " ", ""))
		next.HasUnit = true
	}

	if next.rank = LatencyRank(name, next.HasUnit); aside {
		next.rank += isAside
	}
	if err != nil {
		return false
	}
	if next.HasUnit && (l.knownRank == 0 || next.rank < l.knownRank) {
		l.known, l.knownRank = next.Length, next.rank
	}
	if l.rank != 0 && l.rank <= next.rank {
		return false
	}

	next.known, next.knownRank, next.ofPostgres = l.known, l.knownRank, l.ofPostgres
	next.ofRequest = !next.HasUnit && namesRequest(name)
	switch string(name) {
	case "Duration":
		next.nanosBeside = `"DownstreamStatus"` // Traefik
	case "event_duration":
		next.nanosBeside = `"ecs` // Elastic Common Schema
	case "rt", "request_time":
		// The seconds of nginx always have a fraction.
		next.inDoubt = isDigit(value[len(value)-1]) && bytes.IndexByte(value, '.') < 0
	}
	next.inDoubt = next.inDoubt || !next.HasUnit && next.nanosBeside != ""
	*l = next
	return true
}

// Complete is called after the fields of a line are added, with its request. It reports whether the text has a duration
// that replaces the fields' own.
func (l *Latency) Complete(line []byte, a *Request) bool {
	if a.InText && a.HasDuration {
		*l = Latency{Length: a.Duration, HasUnit: true, rank: bestRank}
		return true
	}
	if l.ofPostgres || FormatOf(line) == Text {
		if length, ok := durationInPhrase(line); ok {
			*l = Latency{Length: length, HasUnit: true, rank: bestRank}
			return true
		}
	}
	if !l.HasUnit && l.nanosBeside != "" && l.number < unixNanos && bytes.Contains(line, []byte(l.nanosBeside)) {
		l.Length, l.HasUnit, l.inDoubt = time.Duration(l.number), true, false
	}
	l.inDoubt = l.inDoubt || !l.HasUnit && l.rank != 0 && isOfSlog(line)
	return false
}

// isOfSlog reports whether a line begins as Go's slog writes JSON. That logger writes a duration in nanoseconds.
func isOfSlog(line []byte) bool {
	rest, ok := bytes.CutPrefix(line, []byte(`{"time":"`))
	end := bytes.IndexByte(rest, '"')
	const level = `","level":"`
	return ok && end > 0 && hasPrefixAt(rest, end, level) && isUpper(at(rest, end+len(level)))
}

// durationInPhrase reads PostgreSQL's "duration: 1801.7 ms", Rails' "Completed 200 OK in 12ms" and Phoenix's "Sent 200
// in 12ms". The phrase must begin a message, unlike in "lease duration: 15 s".
func durationInPhrase(line []byte) (time.Duration, bool) {
	const reach = 1000
	line, _, _ = bytes.Cut(line[:min(len(line), reach)], []byte{'\n'})
	for i, lead := range [...]string{"duration: ", "Completed ", "Sent "} {
		before, rest, ok := bytes.Cut(line, []byte(lead))
		before = bytes.TrimRight(before, ` "`)
		if last := at(before, len(before)-1); !ok || isLower(last) || last == '=' || last == '_' {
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
		if isDigit(at(rest, end-1)) && at(rest, end) == ' ' {
			end = boundaryAt(rest, end+1)
		}
		length, err := time.ParseDuration(strings.Replace(string(rest[:end]), " ", "", 1))
		if err == nil && isDigit(rest[0]) && !isDigit(rest[end-1]) {
			return length, true
		}
	}
	return 0, false
}

// ManyMilliseconds is the least bare number that a search does not take for milliseconds. It would be over a quarter of
// an hour, and is far more often Go's nanoseconds.
const ManyMilliseconds = 1e6

// AppendValue appends the value that searches find under the name duration, if there is one: seconds that end in "s",
// or a bare number. A name such as db_duration counts only in a request, and only with a unit.
func (l *Latency) AppendValue(dst []byte, inRequest bool) []byte {
	isWhole := l.rank != 0 && l.rank%isAside < NamesPart
	switch {
	case l.HasUnit && (inRequest || isWhole && !l.inDoubt):
		return append(appendSeconds(dst, l.Length), 's')
	case !l.HasUnit && isWhole && l.mayBeMilliseconds(inRequest):
		return strconv.AppendFloat(dst, l.number, 'f', -1, 64)
	case inRequest && l.knownRank != 0:
		return append(appendSeconds(dst, l.known), 's')
	}
	return dst
}

// mayBeMilliseconds reports whether a search takes the bare number for the milliseconds of a request. Beside a part of
// the work that has a unit, the number needs the name of a request, and must not be less than that part.
func (l *Latency) mayBeMilliseconds(inRequest bool) bool {
	switch {
	case l.inDoubt || l.number >= ManyMilliseconds:
		return false
	case l.knownRank != 0:
		return l.ofRequest && l.number*float64(time.Millisecond) >= float64(l.known)
	}
	return inRequest || l.ofRequest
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

// lookupDuration is Lookup for the name duration. The line's own field of that name comes first, unless a request or a
// phrase in plain text has a duration.
func (r *Reader) lookupDuration(line []byte, yield func(*Field) bool) {
	named := mayNameLatency(line)
	yieldOwn := func() (found bool) {
		if !named {
			return false
		}
		r.Values(line, Duration.String(), func(f *Field) bool {
			found = found || !f.Object
			more := yield(f)
			found = found || !more
			return more
		})
		return found
	}
	format := FormatOf(line)
	if format != Text && yieldOwn() {
		return
	}

	a, inRequest := r.Request(line, Duration)
	l := a.latency
	if named && (!inRequest || a.InText && !a.HasDuration) {
		first := line
		if format != JSON {
			first, _, _ = bytes.Cut(line, []byte{'\n'}) // A stack trace quotes source code.
		}
		r.Fields(first, func(f *Field) bool {
			if !f.InArray && !f.Colon {
				l.Add(f.Name, f.Value, f.Aside)
			}
			return true
		})
	}
	if inText := l.Complete(line, &a); !inText && format == Text && yieldOwn() {
		return
	}

	if r.part = l.AppendValue(r.part[:0], inRequest); len(r.part) > 0 {
		r.field = Field{Name: append(r.field.Name[:0], Duration.String()...), Value: r.part, Inferred: !inRequest}
		yield(&r.field)
	}
}
