package meaning

import (
	"regexp"
	"strings"

	"logstore/internal/truncate"
)

const (
	// minID is the least length of the ID of a trace or a request.
	minID = 8
	// minRandomID is a length that no counter of requests reaches.
	minRandomID = 16
	// maxSearched is the number of bytes of a line in which an ID is looked for that is no field.
	maxSearched = 2000
)

var traceparent = regexp.MustCompile(`^00-([0-9a-f]{32})-[0-9a-f]{16}-`)

// tracesInText are the forms of an ID that is no field. Each expression is tried only where its hint occurs.
var tracesInText = []struct {
	hint string
	expr *regexp.Regexp
}{
	{"race", regexp.MustCompile(`^race[_.-]?[Ii][Dd][\\"=: ]+([\w-]+)`)},
	{"RACE", regexp.MustCompile(`^RACE[_.-]?ID[\\"=: ]+([\w-]+)`)},
	{"00-", traceparent},
	{"[", regexp.MustCompile(`^\[[\w.-]*,([0-9a-f]{16,32}),[0-9a-f]{16}`)}, // Spring's [service,trace,span]
}

// IDIn returns the ID in a value, or "".
func IDIn(value string) string {
	if m := traceparent.FindStringSubmatch(value); m != nil {
		value = m[1]
	}
	if end := strings.IndexAny(value, ",;])"); end >= 0 {
		value = value[:end]
	}
	isUnset := strings.Trim(value, "0-") == "" || value == "undefined"
	if len(value) < minID || isUnset || strings.ContainsAny(value, " \n") {
		return ""
	}
	return value
}

func (e *Entry) bestID(r role) Field {
	f := e.best(r, func(f Field) bool {
		// By default, the req.id of pino and the reqId of Fastify are counters, which each process starts anew.
		mayBeCounter := r == roleRequestID && f.rank%asidePenalty == guessed && len(f.Value) < minRandomID
		return IDIn(f.Value) != "" && !mayBeCounter
	})
	f.Value = IDIn(f.Value)
	return f
}

// Trace returns the ID of the entry's trace, or no field. An ID in the text has the name trace_id.
func (e *Entry) Trace() Field {
	named := e.bestID(roleTraceID)
	if named.Name != "" && named.rank < asidePenalty {
		return named
	}
	for _, form := range tracesInText {
		rest := truncate.Prefix(e.line, maxSearched)
		for i := strings.Index(rest, form.hint); i >= 0; i = strings.Index(rest, form.hint) {
			m := form.expr.FindStringSubmatch(rest[i:])
			// Without a digit it is a word of a sentence about trace IDs.
			if len(m) > 1 && IDIn(m[1]) != "" && strings.ContainsAny(m[1], "0123456789") {
				return Field{Name: "trace_id", Value: m[1]}
			}
			rest = rest[i+len(form.hint):]
		}
	}
	return named
}

// RequestID returns the ID that follows a request through services that have no traces, or no field.
func (e *Entry) RequestID() Field { return e.bestID(roleRequestID) }
