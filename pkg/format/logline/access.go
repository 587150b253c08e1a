package logline

import (
	"bytes"
	"time"
)

// Access is the request that a line of an access log describes. The fields point into the line.
type Access struct {
	Method []byte
	// Path is the target of the request without its query.
	Path []byte
	// Status is the status code of the response.
	Status int
	// Duration is how long the request took, if HasDuration is set.
	Duration    time.Duration
	HasDuration bool
}

// ParseAccess reads a line of an access log, and reports whether it is one: it has a method, a path and a status. It
// knows the common and combined formats and their extensions (Apache, nginx, Envoy, Traefik, many frameworks), formats
// with the status before the request (HAProxy, load balancers of AWS, Gin), and "GET /path 200 12ms".
func ParseAccess(line []byte) (a Access, ok bool) {
	if at(line, 0) == '{' {
		return a, false
	}
	start, end := findRequest(line[:min(len(line), maxHeader)])
	if start < 0 {
		return a, false
	}
	a.Method = line[start:end]
	i := skipBlanks(line, end)
	if line[i] == '"' {
		i++
	}
	end = i
	for end < len(line) && line[end] > ' ' && line[end] != '"' {
		end++
	}
	a.Path, _, _ = bytes.Cut(line[i:end], []byte{'?'})
	if hasPrefixAt(line, end, " HTTP/") {
		for end++; end < len(line) && line[end] > ' ' && line[end] != '"'; {
			end++
		}
	}
	if at(line, end) == '"' {
		end++
	}
	if a.readAfter(line[end:]) || a.readBefore(line[:start]) {
		return a, true
	}
	return Access{}, false
}

// findRequest returns the place of the first method that is followed by a path or a URL, or -1.
func findRequest(b []byte) (start, end int) {
	for i := 0; i < len(b); i++ {
		if !isUpper(b[i]) {
			continue
		}
		start, end = i, i+lettersAt(b, i)
		i = end
		if before := at(b, start-1); isWord(before) && before != 'm' || before == '=' || !isMethod(b[start:end]) {
			continue
		}
		target := skipBlanks(b, end)
		if at(b, target) == '"' {
			target++
		}
		if at(b, end) == ' ' && (at(b, target) == '/' || at(b, target) == '*' || hasPrefixAt(b, target, "http")) {
			return start, end
		}
	}
	return -1, -1
}

func isMethod(word []byte) bool {
	switch string(word) {
	case "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "CONNECT", "PROPFIND":
		return true
	}
	return false
}

// nextField returns the field at or after b[i] and the index after it. A field in quotes or brackets may have spaces.
func nextField(b []byte, i int) (field []byte, next int) {
	i = skipBlanks(b, i)
	end := i + 1
	switch at(b, i) {
	case '"':
		for ; end < len(b) && b[end] != '"'; end++ {
			if b[end] == '\\' {
				end++
			}
		}
		end++
	case '[':
		end += bytes.IndexByte(b[end:], ']') + 1
	default:
		end = wordEnd(b, end)
	}
	end = min(end, len(b))
	return b[i:end], end
}

func statusOf(field []byte) int {
	field = bytes.TrimRight(field, ",:")
	if len(field) != 3 || !isNumber(field) || field[0] < '1' || field[0] > '5' {
		return 0
	}
	return number(field)
}

// readAfter reads the status after the request, and the duration after that.
func (a *Access) readAfter(b []byte) bool {
	field, i := nextField(b, 0)
	switch string(field) {
	case "-", "->", "=>", "status:", "status":
		field, i = nextField(b, i)
	}
	if a.Status = statusOf(bytes.TrimPrefix(field, []byte("status="))); a.Status == 0 {
		return false
	}
	if !a.readEnvoyDuration(b, i) {
		a.readDuration(b, i)
	}
	return true
}

// readEnvoyDuration reads the fields that Envoy writes after the status: flags, perhaps details, and then bytes
// received, bytes sent and milliseconds.
func (a *Access) readEnvoyDuration(b []byte, i int) bool {
	field, i := nextField(b, i)
	if len(field) == 0 || field[0] != '-' && !isUpper(field[0]) {
		return false
	}
	numbers := 0
	for range 7 {
		if field, i = nextField(b, i); !isNumber(field) {
			numbers = 0
		} else if numbers++; numbers == 3 {
			return a.setDuration(field, time.Millisecond)
		}
	}
	return false
}

// readDuration takes the first field from b[i] on that has a unit of time, or that is a decimal fraction, which servers
// write for seconds. A whole number without a unit could be a size.
func (a *Access) readDuration(b []byte, i int) {
	for range maxFields {
		var field []byte
		if field, i = nextField(b, i); len(field) == 0 {
			return
		}
		if key, value, ok := bytes.Cut(field, []byte{'='}); ok && field[0] != '"' {
			if !namesDuration(key) {
				continue
			}
			field = value
		}
		field = bytes.Trim(field, `"(),[]`)
		n := digitsAt(field, 0)
		fraction := n > 0 && at(field, n) == '.' && isDigit(at(field, n+1))
		if fraction {
			n += 1 + digitsAt(field, n+1)
		}
		unit := unitOf(field[n:])
		if n == len(field) {
			next, _ := nextField(b, i)
			if unit = unitOf(bytes.TrimRight(next, "),")); unit == 0 && fraction {
				unit = time.Second
			}
		}
		if n > 0 && unit != 0 && a.setDuration(field[:n], unit) {
			return
		}
	}
}

func namesDuration(key []byte) bool {
	switch string(key) {
	case "rt", "request_time", "duration", "latency", "took", "time", "elapsed", "response_time":
		return true
	}
	return false
}

func unitOf(name []byte) time.Duration {
	switch string(name) {
	case "s", "sec", "seconds":
		return time.Second
	case "ms", "msec", "msecs":
		return time.Millisecond
	case "us", "µs", "μs":
		return time.Microsecond
	case "ns":
		return time.Nanosecond
	}
	return 0
}

// setDuration sets the duration to a decimal number of units, unless the number is too large to be one.
func (a *Access) setDuration(decimal []byte, unit time.Duration) bool {
	n := digitsAt(decimal, 0)
	if n == 0 || n > 9 {
		return false
	}
	a.Duration, a.HasDuration = time.Duration(number(decimal[:n]))*unit, true
	for n++; isDigit(at(decimal, n)); n++ {
		unit /= 10
		a.Duration += time.Duration(decimal[n]-'0') * unit
	}
	return true
}

// readBefore reads a status before the request. Only its neighbors tell it from other numbers: HAProxy writes it after
// its timers (0/0/1/2/3), the load balancers of AWS after three times in seconds, and Gin between bars.
func (a *Access) readBefore(b []byte) bool {
	var previous [3][]byte
	for i := 0; i < len(b); {
		var field []byte
		field, i = nextField(b, i)
		status, last := statusOf(field), previous[2]
		switch {
		case status == 0:
		case bytes.Count(last, []byte{'/'}) == 4 && isDigit(last[len(last)-1]):
			a.setDuration(bytes.TrimPrefix(last[bytes.LastIndexByte(last, '/')+1:], []byte{'+'}), time.Millisecond)
			a.Status = status
		case isSeconds(previous[0]) && isSeconds(previous[1]) && isSeconds(last):
			a.setDuration(previous[1], time.Second)
			a.Status = status
		case string(last) == "|":
			a.readDuration(b, i)
			a.Status = status
		}
		if a.Status != 0 {
			return true
		}
		previous = [3][]byte{previous[1], last, field}
	}
	return false
}

// isSeconds reports whether a field is a decimal fraction, or the -1 that stands for a missing one.
func isSeconds(field []byte) bool {
	whole, fraction, _ := bytes.Cut(field, []byte{'.'})
	return isNumber(whole) && isNumber(fraction) || string(field) == "-1"
}
