package pipeline

import (
	"cmp"

	"logstore/internal/jsonscan"
)

const packedEntry = "_entry"

// boundUnpack has the keys of the packed labels as the json parser has them.
type boundUnpack struct {
	boundJSON
	found []packedLabel
}

type packedLabel struct {
	key *key
	val string
}

// newUnpackParser returns the stage that undoes what promtail's pack stage did: labels and line come out of a JSON object
// whose field _entry is the line.
func newUnpackParser(h parserHints) stage {
	if h.nothing && !h.line {
		return nil
	}
	return func(s *Stream) boundStage {
		return (&boundUnpack{boundJSON: boundJSON{extractor: extractor{s: s, hints: &h}}}).process
	}
}

func (u *boundUnpack) process(line []byte) ([]byte, bool) {
	if len(line) == 0 || !u.hints.line && u.done() {
		return line, true
	}
	from := jsonscan.Blanks(line, 0)
	if from == len(line) || line[from] != '{' {
		u.s.setError(errJSON, jsonNoObject)
		return line, true
	}
	u.renew()
	u.found = u.found[:0]
	entry, packed, problem := "", false, ""
	whole := jsonscan.Each(line, func(name, value []byte) bool {
		switch problem = jsonProblem(value); {
		case problem != "":
			return false
		case value[0] != '"':
		case string(name) == packedEntry:
			entry, packed = u.s.jsonString(value[1:len(value)-1]), true
		default:
			k := u.root.byRaw[string(name)]
			if k == nil {
				k = u.newKey(u.root, name, false)
			}
			u.found = append(u.found, packedLabel{&k.key, u.s.jsonString(value[1 : len(value)-1])})
		}
		return true
	})
	if !whole || problem != "" {
		u.s.setError(errJSON, cmp.Or(problem, jsonBadObject))
		return line, true
	}
	if !packed {
		return line, true
	}
	for _, f := range u.found {
		if v := u.put(f.key, f.val); v == giveUp {
			return nil, false
		}
	}
	return raw(entry), true
}
