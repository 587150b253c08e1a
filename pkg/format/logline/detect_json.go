package logline

import (
	"bytes"
	"cmp"

	"logstore/internal/jsonscan"
)

// maxLevelDepth bounds the nesting of objects in which a level is looked for.
const maxLevelDepth = 60

// ofJSON looks for a member with the level, in the object and in nested ones up to the depth in the limits. The
// shallowest counts, then the first. Of a malformed object, or one with text after it, the part before is read.
//
// If there is no level, message is the text that a container runtime or a shipper has wrapped, with its escapes.
func (f *Detector) ofJSON(line []byte) (found Level, message []byte) {
	most := maxLevelDepth
	if f.depth > 0 {
		most = min(f.depth, most)
	}
	found, _ = f.ofObject(line, 1, most, &message)
	if found == NoLevel && bytes.HasPrefix(line, []byte(`{"@t":"`)) {
		return Info, nil // Serilog's compact format leaves out this level.
	}
	if found == Info && most > 1 {
		return cmp.Or(levelOfPostgresRecord(line), found), nil
	}
	return found, message
}

// ofObject returns the level in an object at a depth, and the depth at which it was found: most at most.
func (f *Detector) ofObject(object []byte, depth, most int, message *[]byte) (found Level, at int) {
	jsonscan.Each(object, func(name, value []byte) bool {
		switch {
		case len(value) > 1 && value[0] == '"' && hasField(f, name):
			if l := LevelOfName(value[1 : len(value)-1]); l != NoLevel {
				found, at = l, depth
				return false
			}
		case len(value) > 1 && value[0] == '{' && depth < most:
			if l, deep := f.ofObject(value, depth+1, most, message); l != NoLevel {
				found, at, most = l, deep, deep-1
			}
		case depth == 1 && len(value) > 0 && isDigit(value[0]) && hasField(f, name):
			if l := levelOfJSONNumber(value, object); l != NoLevel {
				found, at = l, depth
				return false
			}
		case depth == 1 && at != 1 && len(value) > 2 && value[0] == '"':
			// A configured field that follows at this depth still takes precedence.
			if l := levelOfLoggerField(name, value[1:len(value)-1], object); l != NoLevel {
				found, at, most = l, depth, depth
			} else if isMessageName(name) {
				*message = value[1 : len(value)-1]
			}
		}
		return true
	})
	return found, at
}

func isMessageName(name []byte) bool {
	return string(name) == "log" || string(name) == "message" || string(name) == "msg"
}

// escapedQuote begins and ends the strings of JSON that is itself a string.
var escapedQuote = []byte(`\"`)

// ofInnerJSON looks for \"level\":\"info\": containers and shippers wrap the lines of others, which may be JSON, into a
// string. The first one counts.
func (f *Detector) ofInnerJSON(line []byte) Level {
	_, rest, more := bytes.Cut(line, escapedQuote)
	for key, colon := []byte(nil), []byte(nil); more; {
		var text []byte
		text, rest, more = bytes.Cut(rest, escapedQuote)
		if more && len(colon) > 0 && colon[0] == ':' && hasField(f, key) {
			if l := LevelOfName(text); l != NoLevel {
				return l
			}
		}
		key, colon = colon, bytes.TrimLeft(text, " ")
	}
	return NoLevel
}
