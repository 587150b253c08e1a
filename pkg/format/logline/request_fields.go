package logline

import "time"

// partEndings has the endings of the names under which loggers write each part of a request. Case and separators do not
// count, so "statuscode" is also http.response.status_code and res.statusCode.
var partEndings = [Parts][]string{
	Status:    {"status", "code", "response"},
	Method:    {"method", "verb"},
	Path:      {"path", "uri", "url", "target", "route", "endpoint", "uristem", "urlfull", "urloriginal", "request"},
	Client:    {"client", "clientip", "clientaddress", "clienthost", "remoteaddr", "remoteaddress", "remoteip"},
	UserAgent: {"useragent", "useragentoriginal"},
	Referrer:  {"referer", "referrer"},
	Bytes:     {"bytessent", "bytesout", "responsesize", "responsebodysize", "responsebodybytes"},
}

// NamedBy reports whether a field of a name may hold the part.
func (p Part) NamedBy(name []byte) bool {
	if p == Duration {
		return IsLatencyName(name)
	}
	return hasEnding(name, partEndings[p]...)
}

// hasEnding reports whether a name ends with one of some words in small letters, apart from case and separators.
func hasEnding(name []byte, endings ...string) bool {
	for _, ending := range endings {
		left := len(ending)
		for i := len(name) - 1; i >= 0 && left > 0; i-- {
			if name[i]|0x20 == ending[left-1] {
				left--
			} else if name[i] != '_' && name[i] != '.' {
				break
			}
		}
		if left == 0 {
			return true
		}
	}
	return false
}

// RequestFields finds a request among named values: the fields of a line, or the structured metadata of an entry. The
// first value of each part counts.
type RequestFields struct {
	// Last is the last part that is read. Method, path and status always are.
	Last Part
	// Pathless is set if a method and a status suffice, as they do in the attributes of OpenTelemetry.
	Pathless bool

	found Request
	// final is set if no later field can have a better status.
	final bool
}

// Add looks at one field, and returns the part that it holds. The request retains the value.
func (r *RequestFields) Add(name, value []byte) Part {
	a := &r.found
	if status := statusOf(value); status != 0 && !r.final && Status.NamedBy(name) {
		r.final = isOwnStatus(name)
		if a.Status == 0 || r.final {
			a.Status = status
		}
		return Status
	}

	if isUpper(at(value, 0)) {
		method := value[:lettersAt(value, 0)]
		rest := value[len(method):]
		switch {
		case !IsMethod(method):
		case len(rest) == 0 && a.Method == nil && Method.NamedBy(name):
			a.Method = method
			return Method
		case a.Path == nil && at(rest, 0) == ' ' && isTarget(rest[1:]): // the request line, under any name
			a.Method = method
			a.Path = withoutQuery(rest[1:])
			return Path
		}
	}
	if a.Path == nil && isTarget(value) && Path.NamedBy(name) {
		a.Path = withoutQuery(value)
		return Path
	}
	return r.addDetail(name, value)
}

// isOwnStatus reports whether a name surely means the status of the response, and not that of an upstream server or the
// code of an error.
func isOwnStatus(name []byte) bool {
	return hasEnding(name, "status", "statuscode", "responsecode", "httpcode") &&
		!hasEnding(name, "upstreamstatus", "upstreamstatuscode", "originstatus", "backendstatus", "targetstatuscode")
}

func (r *RequestFields) addDetail(name, value []byte) Part {
	a := &r.found
	if r.Last >= Duration && !a.HasDuration && isDigit(at(value, 0)) && IsLatencyName(name) {
		a.Duration, a.HasDuration = durationOf(name, value)
		return Duration
	}

	for p := Client; p <= r.Last && p < Parts; p++ {
		if text := a.text(p); *text == nil && p.NamedBy(name) {
			*text = value
			return p
		}
	}
	return NoPart
}

// durationOf reads a value that has a unit of time, or whose name has one.
func durationOf(name, value []byte) (time.Duration, bool) {
	text := string(value)
	if unit := UnitOfName(name); unit != 0 && isDigit(value[len(value)-1]) {
		text += unit.String()[len("1"):]
	}
	d, err := time.ParseDuration(text)
	return d, err == nil && text != "0"
}

// settled reports whether further fields would change nothing.
func (r *RequestFields) settled() bool {
	return r.Last <= Path && r.final && r.found.Method != nil && r.found.Path != nil
}

// Request returns the request, and reports whether the fields have one.
func (r *RequestFields) Request() (Request, bool) {
	if r.found.Status == 0 || r.found.Method == nil || r.found.Path == nil && !r.Pathless {
		return Request{}, false
	}
	return r.found, true
}
