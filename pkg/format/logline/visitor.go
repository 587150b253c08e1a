package logline

import "bytes"

// A visitor chooses the target, the referrer and the agent of a request. If their words counted, anybody could raise
// an alert, or have a rule for debug lines drop a request.

// maxAccessFields bounds the fields of an access log that are examined.
const maxAccessFields = 64

// isOfVisitor reports whether a visitor chooses the value of a line's field. Outside of requests, a target or an agent
// is something else.
func isOfVisitor(name, line []byte) bool {
	return UserAgent.NamedBy(name) || Referrer.NamedBy(name) ||
		(Path.NamedBy(name) || hasEnding(name, "agent", "ua", "args", "query", "querystring")) && HasMethod(line)
}

// mayBeVisitors reports whether a level within a field of a line must not count. If the line's own fields describe a
// request, such a field may hold the parameters or the body, and a debug level there would get the request dropped.
func mayBeVisitors(level Level, line []byte) bool {
	if level != Debug && level != Trace || !HasMethod(line) {
		return false
	}
	r := readers.Get().(*Reader)
	defer readers.Put(r)
	fields := RequestFields{Last: Path}
	r.OwnValues(line, "", func(f *Field) bool {
		if WrappingOf(f.Name) == NeverWraps {
			fields.Add(f.Name, f.Value)
		}
		return true
	})
	request := fields.Partial()
	return request.Method != nil && (request.Path != nil || request.Status != 0)
}

// endsInRequest reports whether a header that ends at an offset has run into the request of an access log, where the
// method TRACE or a query looks like a level.
func endsInRequest(line []byte, end int) bool {
	a, ok := parseAccess(line, Status)
	return ok && cap(line)-cap(a.Method) < end
}

// withoutVisitor returns a line of text or logfmt with blanks for the parts that a visitor has chosen.
func withoutVisitor(line []byte) []byte {
	out := line
	hide := func(from, to int) {
		if &out[0] == &line[0] {
			out = bytes.Clone(line)
		}
		for i := from; i < to; i++ {
			out[i] = ' '
		}
	}
	s := scanPairs(line, FormatOf(line))
	for n := 0; n < maxAccessFields && bytes.IndexByte(line, '=') >= 0 && s.nextAssignment(); n++ {
		if isOfVisitor(line[s.key:s.keyEnd], line) {
			hide(s.key, s.to)
		}
	}

	method, end := findRequest(line[:min(len(line), maxHeader)])
	a, isAccess := parseWithoutMethod(line, Bytes)
	if method >= 0 {
		target := targetAfter(line, end)
		hide(target, wordEnd(line, target))
		if !isAccess {
			a, isAccess = parseAccess(line, Bytes)
		}
	}
	if !isAccess {
		return out
	}

	if captured := bytes.Index(line[:max(method, 0)], []byte(" {")); captured >= 0 {
		hide(captured, method) // HAProxy writes headers in braces.
	}
	// Formats differ in the places of referrer and agent. They quote these if they quote the request, and else a
	// referrer or an agent has a slash, or plus signs for its blanks.
	isQuoted := method < 0 || at(line, method-1) == '"'
	first, _, _ := bytes.Cut(line, lineBreak)
	for n, i := 0, 0; n < maxAccessFields && i < len(first); n++ {
		var field []byte
		field, i = nextField(first, i)
		if isQuoted && at(field, 0) == '"' || i > method && bytes.ContainsAny(field, "/+") {
			hide(i-len(field), i)
		}
		if a.UserAgent != nil && cap(unquoted(field)) == cap(a.UserAgent) {
			break // The agent is a slice of the line, and comes last.
		}
	}
	return out
}
