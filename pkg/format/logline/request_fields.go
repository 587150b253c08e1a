package logline

import "bytes"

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
	if p == Route {
		p = Path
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

// RequestFields finds a request among named values: the fields of a line, or the structured metadata of an entry. Of
// the values with the best name for a part (request_names.go), the first counts.
type RequestFields struct {
	// Last is the last part that is read. Method, path and status always are, and beside Route no other part is.
	Last Part
	// Pathless is set if a method and a status suffice, as they do in the attributes of OpenTelemetry.
	Pathless bool

	found Request
	// ranks has the rank of the name from which each part was taken.
	ranks [Parts]nameRank
	// timed is the field from which the duration was taken. Its texts are not valid.
	timed candidate
}

// Add looks at one field, and returns the part that it holds. The request retains the value.
func (r *RequestFields) Add(name, value []byte) Part {
	a := &r.found
	if r.Last == Route && a.route == nil && len(value) > 0 && bytes.HasSuffix(name, []byte(RouteAttribute)) {
		a.route = value
	}
	if status := statusOf(value); status != 0 && Status.NamedBy(name) {
		if r.take(Status, name) {
			a.Status = status
			return Status
		}
		if r.ranks[Status] == doubtfulName {
			return Status
		}
	}

	if isUpper(at(value, 0)) {
		method := value[:lettersAt(value, 0)]
		rest := value[len(method):]
		switch {
		case !IsMethod(method):
		case len(rest) == 0 && Method.NamedBy(name) && r.take(Method, name):
			a.Method = method
			return Method
		case a.Path == nil && at(rest, 0) == ' ' && isTarget(rest[1:]): // the request line, under any name
			a.Method = method
			a.Path = withoutQuery(rest[1:])
			r.ranks[Method], r.ranks[Path] = guessedName, guessedName
			return Path
		}
	}
	if isTarget(value) && Path.NamedBy(name) && r.take(Path, name) {
		a.Path = withoutQuery(value)
		return Path
	}
	return r.addDetail(name, value)
}

// take reports whether a name is the best so far for a part, and if so remembers its rank.
func (r *RequestFields) take(p Part, name []byte) bool {
	rank := rankOf(p, name, r.Pathless)
	if rank <= r.ranks[p] {
		return false
	}
	r.ranks[p] = rank
	return true
}

// isOwnStatus reports whether a name surely means the status of the response, and not that of an upstream server or the
// code of an error.
func isOwnStatus(name []byte) bool {
	return hasEnding(name, "status", "statuscode", "responsecode", "httpcode") &&
		!hasEnding(name, "upstreamstatus", "upstreamstatuscode", "originstatus", "backendstatus", "targetstatuscode")
}

func (r *RequestFields) addDetail(name, value []byte) Part {
	a := &r.found
	if r.Last == Route {
		return NoPart
	}
	if r.Last >= Duration && r.addDuration(name, value) {
		return Duration
	}

	for p := Client; p <= r.Last && p < Route; p++ {
		if p.NamedBy(name) && r.take(p, name) {
			*a.text(p) = value
			return p
		}
	}
	return NoPart
}

// addDuration reports whether a field is named like a duration. Only one with a written unit is a part of the request.
func (r *RequestFields) addDuration(name, value []byte) bool {
	var c candidate
	if !c.read(name, value) {
		return false
	}
	if a := &r.found; c.HasUnit() && (!a.HasDuration || c.outranks(&r.timed)) {
		a.Duration, a.HasDuration, r.timed = c.length(), true, c
	}
	return true
}

// settled reports whether further fields would change nothing.
func (r *RequestFields) settled() bool {
	pathIsKnown := r.ranks[Path] == exactName || (r.Last < Path && r.found.Path != nil)
	return r.Last <= Path && r.ranks[Status] > doubtfulName && r.found.Method != nil && pathIsKnown
}

// Partial returns the parts that were found, even if they make no request.
func (r *RequestFields) Partial() Request { return r.found }

// AppendValue appends the value that searches find under the name of the last part. A route that is written as such
// needs no request.
func (r *RequestFields) AppendValue(dst []byte) []byte {
	a, _ := r.Request()
	if r.Last == Duration && a.HasDuration {
		return append(a.Append(dst, Duration), 's')
	}
	a.route = r.found.route
	return a.Append(dst, r.Last)
}

// Request returns the request, and reports whether the fields have one.
func (r *RequestFields) Request() (Request, bool) {
	if r.found.Status == 0 || r.found.Method == nil || r.found.Path == nil && !r.Pathless {
		return Request{}, false
	}
	return r.found, true
}
