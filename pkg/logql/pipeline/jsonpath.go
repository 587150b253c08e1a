package pipeline

import (
	"fmt"
	"regexp"
	"strconv"

	"logstore/internal/truncate"
)

// pathStep is a field of an object or, if field is nil, an index into an array.
type pathStep struct {
	field *string
	index int
}

// leadsTo reports whether the step is to a field of that name, or to element i of an array, where there are no names.
func (s *pathStep) leadsTo(name []byte, i int) bool {
	if s.field == nil {
		return name == nil && i == s.index
	}
	return name != nil && string(name) == *s.field
}

// identifier is a name that needs no quotes in the expressions of json and logfmt.
const identifier = `[\pL_][\pL\p{Nd}_]*`

// pathStart is the first step of a path, and pathNext one that follows: [0], ["name"], name or .name.
var (
	pathStart = regexp.MustCompile(`^(?:\[(\d+)\]|\[("(?:[^"\\]|\\.)*")\]|(` + identifier + `))`)
	pathNext  = regexp.MustCompile(`^(?:\[(\d+)\]|\[("(?:[^"\\]|\\.)*")\]|\.(` + identifier + `))`)
)

// parsePath reads an expression of the json parser such as a.b[0]["c d"].
func parsePath(expr string) ([]pathStep, error) {
	var steps []pathStep
	for rest, next := expr, pathStart; rest != "" || steps == nil; next = pathNext {
		m := next.FindStringSubmatch(rest)
		if m == nil {
			return nil, fmt.Errorf("cannot parse json expression [%s]: syntax error at %q", truncate.Short(expr), truncate.Short(rest))
		}
		step, err := pathStep{field: &m[3]}, error(nil)
		switch {
		case m[1] != "":
			step.field = nil
			step.index, err = strconv.Atoi(m[1])
		case m[2] != "":
			m[3], err = strconv.Unquote(m[2])
		}
		if err != nil {
			return nil, fmt.Errorf("cannot parse json expression [%s]: %w", truncate.Short(expr), err)
		}
		steps = append(steps, step)
		rest = rest[len(m[0]):]
	}
	return steps, nil
}
