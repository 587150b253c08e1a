package fieldgen

import (
	"fmt"
	"strings"

	"logstore/pkg/logql/logqltest/rangegen"
)

// This file draws panels as people write them: with filters behind line_format, and with metrics that have no grouping.

// NewPanelScene returns a Scene whose queries are such panels. For odd seeds its values are texts, some of which
// consist of two other values, or of a value and a template's own text. Some values can be parsed again.
func NewPanelScene(seed uint64) *Scene {
	s := NewScene(seed)
	s.panels = true
	if seed%2 == 1 {
		s.values = []string{"word", "pass", "password", "7", "x=word", `{"y":"word"}`, "PA\u017fS"}[:4+s.IntN(4)]
	}
	return s
}

// template returns a template in quotes.
func (s *Scene) template() string {
	field := func() string {
		return "{{" + s.Of("."+s.name(), ".x", ".x", ".y", s.Of(".pod", ".z", "__line__", ".x | upper")) + "}}"
	}
	text := func() string { return s.Of("", "", " ", " ", "word", "pass", "wo", "rd ", "y=", "7") }
	return "`" + s.Of(field(), field(), text()+field()+text(), field()+text()+field()) + "`"
}

// formatStages returns a stage that writes the line, and filters that see its result.
func (s *Scene) formatStages() string {
	format := s.Of("| line_format "+s.template(), "| line_format "+s.template(), "| line_format `{{.x}}`",
		s.Of("| decolorize", "| unpack", "| label_format z="+s.template()+" | line_format `{{.z}}`"))
	text := func() string { return s.Of(s.value(), s.value(), s.value()+s.Of("", " ")+s.value(), "sword", "WORD") }
	switch s.IntN(8) {
	case 0:
		return format + s.Of(` | __error__=""`, ` | __error__!=""`)
	case 1:
		return format + " | " + s.filter()
	case 2:
		return format + " " + s.parser() + " | " + s.filter()
	case 3:
		return format + " |~ `" + s.Of("(?i)pass", "(?i)PASSword", "pass.*word", "^word$", "word|7") + "`"
	case 4:
		return format + fmt.Sprintf(" %s %q or %q", s.Of("|=", "!="), text(), text())
	}
	return format + fmt.Sprintf(" |= %q", text())
}

// panel returns a log query or a metric query.
func (s *Scene) panel() string {
	stages := []string{s.stages()}
	formats := []int{0, 0, 0, 1, 1, 2}[s.IntN(6)]
	for range formats {
		stages = append(stages, s.formatStages())
	}
	if formats > 0 && s.IntN(3) == 0 {
		return strings.Join(stages, " ")
	}
	if s.IntN(2) == 0 {
		stages = append(stages, "| keep "+s.Of(s.name(), "x", "app", s.name()+", "+s.name(), "pod, x"))
	}
	if s.IntN(4) == 0 {
		stages = append(stages, s.Of(s.labelStage(), "| line_format "+s.template(), s.parser()))
	}
	functions := rangegen.Sums
	if s.IntN(2) == 0 {
		stages, functions = append(stages, "| unwrap "+fmt.Sprintf(s.conversion, s.name())), rangegen.Grouped
	}
	stages = append(stages, s.Of("", `| __error__=""`, `| __error__=""`), s.Of("[1m])", "[1h])"))
	inner := rangegen.Open(s.Rand, functions...) + strings.Join(stages, " ")
	if s.IntN(2) == 0 {
		return inner
	}
	grouping := s.Of("", "by ("+s.name()+")", "without ("+s.name()+")")
	return s.Of("sum", "sum", "max", "avg", "count") + " " + grouping + " (" + inner + ")"
}

// FewerSeries returns a metric query that may have fewer series than its scan finds. Its windows may leave gaps.
func (s *Scene) FewerSeries() string {
	q := rangegen.Open(s.Rand, rangegen.OfLines...) + s.Of(`{app="a"}`, `{app="a"} |= "x"`, s.stages())
	if s.IntN(2) == 0 {
		q = rangegen.Open(s.Rand, rangegen.Unwrapped...) + s.stages() + " | unwrap " + fmt.Sprintf(s.conversion, "x")
	}
	q += ` | __error__="" ` + s.Of("[1s])", "[1m])", "[3h])")
	for range s.IntN(3) {
		q = fmt.Sprintf(s.Of("sum by (y) (%s)", "max by (pod) (%s)", "avg without (x) (%s)", "count(%s)", "sort(%s)",
			"(%s > 1)", "(2 < %s)", "(%s > bool 1)", "(%s / 0)", "(%s or vector(0))", "(vector(0) or on () %s)",
			"(%s and vector(1))", "(%s unless on () vector(1))", "(%s + vector(1))", "topk(1, %s)",
			"ln(%s)", "(time() - %s)", "(%s > time())", "clamp(%s, 0, 1)", "clamp(%s, 1, 0)", "clamp(%s, time(), 1)",
			"absent(%s)", "vector(scalar(%s))", "clamp_min(vector(1), scalar(%s))"), q)
	}
	return q
}
