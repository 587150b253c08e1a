package pipeline

import (
	"fmt"
	"strconv"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/syntax"
)

// condition is a compiled label filter. For a Stream it returns whether the labels of the current line satisfy it,
// which may set the error of the line.
type condition func(s *Stream) (holds func() bool)

func newCondition(f syntax.LabelFilter) (condition, error) {
	switch f := f.(type) {
	case *syntax.StringFilter:
		return stringCondition(f.Matcher), nil
	case *syntax.NumberFilter:
		return numericCondition(f), nil
	case *syntax.IPFilter:
		m, err := linematch.NewIPMatcher(f.Pattern)
		if err != nil {
			return nil, err
		}
		return ipCondition(f.Name, m, f.Op == syntax.CompareNotEqual), nil
	case *syntax.AndFilter:
		return pairCondition(f.Left, f.Right, true)
	case *syntax.OrFilter:
		return pairCondition(f.Left, f.Right, false)
	}
	return nil, fmt.Errorf("unknown label filter %T", f)
}

// filterNames returns the names of the labels that a filter reads.
func filterNames(f syntax.LabelFilter) []string {
	switch f := f.(type) {
	case *syntax.StringFilter:
		return []string{f.Matcher.Name}
	case *syntax.NumberFilter:
		return []string{f.Name}
	case *syntax.IPFilter:
		return []string{f.Name}
	case *syntax.AndFilter:
		return append(filterNames(f.Left), filterNames(f.Right)...)
	case *syntax.OrFilter:
		return append(filterNames(f.Left), filterNames(f.Right)...)
	}
	return nil
}

// pairCondition is a conjunction or a disjunction. Its right side is evaluated only if the left one does not decide
// (short-circuit), so that it sets no error otherwise.
func pairCondition(left, right syntax.LabelFilter, and bool) (condition, error) {
	l, err := newCondition(left)
	if err != nil {
		return nil, err
	}
	r, err := newCondition(right)
	if err != nil {
		return nil, err
	}
	return func(s *Stream) func() bool {
		left, right := l(s), r(s)
		if and {
			return func() bool { return left() && right() }
		}
		return func() bool { return left() || right() }
	}, nil
}

// stringCondition compares the text of a label; a missing label is the empty text.
func stringCondition(m *labels.Matcher) condition {
	name, ok := m.Name, newValueMatcher(m)
	negative := m.Type == labels.MatchNotEqual || m.Type == labels.MatchNotRegexp
	return func(s *Stream) func() bool {
		sl := s.pin(name)
		if isErrorLabel(name) {
			return func() bool {
				s.seen = s.err != ""
				return ok(s.cpu, s.specialValue(sl))
			}
		}
		return s.eachElement(sl, negative, func(v string) bool { return ok(s.cpu, v) }, func() bool {
			v, _ := s.get(sl)
			return ok(s.cpu, v)
		})
	}
}

// conversions read labels as numbers, for label filters and unwrap. Durations are in seconds.
var conversions = map[string]func(string) (float64, error){
	"":                 parseNumber,
	"bytes":            syntax.ParseSize,
	"duration":         syntax.ParseSeconds,
	"duration_seconds": syntax.ParseSeconds,

	syntax.ConversionHash: hashSample,
}

// compare reports whether the filter keeps a number.
func compare(f *syntax.NumberFilter, v float64) bool {
	switch f.Op {
	case syntax.CompareEqual:
		return v == f.Value
	case syntax.CompareNotEqual:
		return v != f.Value
	case syntax.CompareGreater:
		return v > f.Value
	case syntax.CompareGreaterOrEqual:
		return v >= f.Value
	case syntax.CompareLess:
		return v < f.Value
	}
	return v <= f.Value
}

// numericCondition compares a label as a number, a duration or a size. A missing label fails every comparison; a value
// that cannot be read keeps the entry and sets its error, if it has none yet.
func numericCondition(f *syntax.NumberFilter) condition {
	read := conversions[f.Conversion]
	return func(s *Stream) func() bool {
		sl := s.pin(f.Name)
		holds := func(element string) bool { return satisfies(f, element) }
		return s.eachElement(sl, f.Op == syntax.CompareNotEqual, holds, func() bool {
			text, _ := s.own(sl)
			if text == "" || !s.cpu.Work(len(text)) {
				return false
			}
			v, err := read(text)
			if err != nil {
				s.addError(errLabelFilter, err)
				return true
			}
			return compare(f, v)
		})
	}
}

// ipCondition keeps labels that are an address within the pattern, or with not those that are none of it.
func ipCondition(name string, m *linematch.IPMatcher, not bool) condition {
	return func(s *Stream) func() bool {
		sl := s.pin(name)
		holds := func(v string) bool {
			return v != "" && s.cpu.Work(len(v)) && m.MatchLine(raw(v)) != not // an empty label is none
		}
		return s.eachElement(sl, not, holds, func() bool {
			v, _ := s.get(sl)
			return holds(v)
		})
	}
}

// parseNumber reads a decimal number. Up to 15 digits and a point, which is what nearly all are, are read here: the quotient
// of two exact floats is the nearest float.
func parseNumber(s string) (float64, error) {
	n, scale, digits := uint64(0), 0.0, 0
	for i := range len(s) {
		switch c := s[i]; {
		case c-'0' <= 9:
			n, scale, digits = 10*n+uint64(c-'0'), 10*scale, digits+1
		case c == '.' && scale == 0:
			scale = 1
		default:
			return strconv.ParseFloat(s, 64)
		}
	}
	if digits == 0 || digits > 15 {
		return strconv.ParseFloat(s, 64)
	}
	return float64(n) / max(scale, 1), nil
}
