package pipeline

import (
	"logstore/internal/jsonscan"
	"logstore/pkg/logql/syntax"
)

// boundJSONExpr extracts the values at given paths of a JSON document.
type boundJSONExpr struct {
	extractor
	labels []exprLabel
	// selectors has the fields to which the paths lead after each number of steps.
	selectors []jsonscan.Selector
	// left is how many labels of the line are not settled yet.
	left int
}

// exprLabel is a label of an expression list.
type exprLabel struct {
	key
	slot *slot
	path []pathStep
	// steps is how many steps of the path lead to the current value, or settled.
	steps int
}

// settled is for labels that have their value, or get none.
const settled = -1

func newJSONExpressions(st *syntax.JSONParser, h parserHints) (stage, error) {
	paths := make([][]pathStep, len(st.Extractions))
	for i, e := range st.Extractions {
		var err error
		if paths[i], err = parsePath(e.Expression); err != nil {
			return nil, err
		}
	}
	if h.nothing {
		return nil, nil
	}
	h.try = nil
	return func(s *Stream) boundStage {
		b := &boundJSONExpr{extractor: extractor{s: s, hints: &h}, selectors: selectorsOf(paths)}
		for i, e := range st.Extractions {
			s.pin(e.Name + extractedSuffix)
			b.labels = append(b.labels, exprLabel{key: b.key(e.Name), slot: s.pin(e.Name), path: paths[i]})
		}
		return b.process
	}, nil
}

func selectorsOf(paths [][]pathStep) (out []jsonscan.Selector) {
	for _, path := range paths {
		for i, step := range path {
			if i == len(out) {
				out = append(out, jsonscan.Selector{})
			}
			if step.field != nil {
				out[i].Names = append(out[i].Names, *step.field)
			}
		}
	}
	return out
}

func (j *boundJSONExpr) process(line []byte) ([]byte, bool) {
	if len(line) == 0 || j.done() {
		return line, true
	}
	from := jsonscan.Blanks(line, 0)
	if from == len(line) || line[from] != '{' && line[from] != '[' && line[from] != '"' {
		j.s.setError(errJSON, jsonNoObject)
		return line, true
	}
	for i := range j.labels {
		j.labels[i].steps = 0
	}
	j.left = len(j.labels)
	j.walk(line, 0)
	for i := range j.labels {
		j.fillMissing(&j.labels[i].key, j.labels[i].slot)
	}
	return line, true
}

// walk settles the labels to whose values so many steps lead through this one, or up to it. Only what is on the way is
// parsed: the rest may be malformed.
func (j *boundJSONExpr) walk(value []byte, steps int) {
	inside := false
	for i := range j.labels {
		switch l := &j.labels[i]; {
		case l.steps != steps:
		case len(l.path) > steps:
			inside = true
		default:
			j.settle(l)
			// Values that are not needed are parsed as well, for the errors in them count.
			if problem := jsonProblem(value); problem != "" {
				j.s.setError(errJSON, problem)
			} else if j.put(&l.key, j.s.jsonText(value)) == enough {
				j.left = 0
			}
		}
	}
	if !inside {
		return
	}
	n := 0
	j.selectors[steps].Each(value, func(name, v []byte) bool {
		next := false
		for i := range j.labels {
			if l := &j.labels[i]; l.steps == steps && l.path[steps].leadsTo(name, n) {
				l.steps, next = steps+1, true
			}
		}
		if n++; next {
			j.walk(v, steps+1)
		}
		return j.left > 0
	})
	for i := range j.labels {
		if l := &j.labels[i]; l.steps == steps {
			j.settle(l) // even if there is another field of the same name
		}
	}
}

func (j *boundJSONExpr) settle(l *exprLabel) {
	l.steps = settled
	j.left--
}

// jsonText returns the text of a valid value: a string unescaped, nothing for null, others as they are written.
func (s *lineState) jsonText(value []byte) string {
	switch {
	case value[0] == '"':
		return s.jsonString(value[1 : len(value)-1])
	case string(value) == "null":
		return ""
	}
	return s.cleanText(value)
}

// jsonProblem returns the error details for a value of jsonscan.Each that is missing, truncated or no JSON; else "".
func jsonProblem(value []byte) string {
	switch {
	case value == nil:
		return jsonBadString
	case len(value) == 0:
		return jsonEndOfInput
	case value[0] == '{' && jsonscan.ValueEnd(value, 0) < 0:
		return jsonBadObject
	case value[0] == '[' && jsonscan.ValueEnd(value, 0) < 0:
		return jsonBadArray
	case value[0] != '"' && value[0] != '{' && value[0] != '[' && !isWord(value):
		return jsonBadValue
	}
	return ""
}
