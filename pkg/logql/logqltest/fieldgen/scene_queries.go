package fieldgen

import (
	"fmt"
	"strings"

	"logstore/pkg/logql/logqltest/rangegen"
)

// parser returns a parser, mostly one that can read the lines.
func (s *Scene) parser() string {
	form := s.Of(s.forms...)
	if s.IntN(8) == 0 {
		form = s.Of("json", "logfmt", "regexp", "pattern")
	}
	switch form {
	case "unpack":
		return s.Of("| unpack", "| unpack", "| json")
	case "regexp":
		return fmt.Sprintf("| regexp `(?P<%s>[0-9]+)(?P<z>s)?`", s.name())
	case "pattern":
		return fmt.Sprintf("| pattern `<_>=<%s> <z>`", s.name())
	case "logfmt":
		form += s.Of("", "", "", " --strict", " --keep-empty")
	}
	renamed := fmt.Sprintf(" %s=%q", s.name(), s.name())
	return "| " + form + s.Of("", "", "", " "+s.name(), " "+s.name(), " x, y", renamed, renamed+", z")
}

// filter returns a label filter without its bar.
func (s *Scene) filter() string {
	switch s.IntN(8) {
	case 0:
		return s.filter() + s.Of(" and ", " or ") + s.filter()
	case 1, 2, 3:
		return s.name() + s.Of(s.comparisons...)
	}
	return fmt.Sprintf("%s%s%q", s.name(), s.Of("=", "!=", "!=", "=~"), s.Of(s.value(), s.value(), ""))
}

// labelStage returns a stage that reads or changes labels, and does not read the line.
func (s *Scene) labelStage() string {
	switch s.IntN(12) {
	case 0, 1:
		return "| drop " + s.Of(s.name(), s.name(), "pod", fmt.Sprintf("%s=%q", s.name(), s.value()))
	case 2:
		return "| keep " + s.name() + ", " + s.Of(s.name(), fmt.Sprintf("%s=%q", s.name(), s.value()))
	case 3, 4:
		template := s.Of("`{{."+s.name()+"}}`", "`"+s.value()+"`", "``")
		return "| label_format " + s.Of(s.name(), "z") + "=" + s.Of(s.name(), template)
	case 5:
		return s.Of(`| __error__=""`, `| __error__!=""`, "| drop __error__, __error_details__")
	}
	return "| " + s.filter()
}

// lineStage returns a stage that columns cannot replace.
func (s *Scene) lineStage() string {
	return s.Of("| line_format `y={{.x}}`", "| decolorize", "| label_format x=`{{ len __line__ }}`",
		"| label_format y=`{{ __timestamp__ | unixEpoch }}`", "| line_format `{{.y}}` |= `7`")
}

// searchTerm returns a word or a term of a search.
func (s *Scene) searchTerm() string {
	term := s.Of("word", "extracted", `"`+s.value()+`"`, s.name()+":"+s.value(), s.name()+":*", s.name()+">1")
	return s.Of("", "", "-") + term
}

// stages returns a log query. Most have a shape that columns answer, the others miss one by a stage.
func (s *Scene) stages() string {
	stages := []string{`{app="a"}`, ""}
	if s.IntN(3) == 0 {
		stages[1] = s.Of(`|= "7"`, `!= "7"`, `|= "7" or "2"`, `|= "7" |= "2"`, `|~ "7"`)
	}
	if s.Searches && s.IntN(2) == 0 {
		stages = append(stages, "| __search__=~`? "+s.searchTerm()+s.Of("", "", " "+s.searchTerm())+"`")
	}
	if s.IntN(3) == 0 { // stages that remove labels may free a name of the stream for the parser
		stages = append(stages, s.Of(s.labelStage(), s.labelStage(), "| drop pod", "| label_format z=pod"))
	}
	for range []int{0, 1, 1, 1, 1, 1, 2, 2}[s.IntN(8)] {
		stages = append(stages, s.parser())
		if s.IntN(16) == 0 {
			stages = append(stages, s.lineStage())
		}
		if s.IntN(3) == 0 {
			stages = append(stages, s.labelStage())
		}
	}
	if s.IntN(4) == 0 {
		stages = append(stages, s.labelStage())
	}
	return strings.Join(stages, " ")
}

// Query returns a log query or a metric query.
func (s *Scene) Query() string {
	if s.panels {
		return s.panel()
	}
	q := s.stages()
	if s.IntN(6) == 0 {
		return q + " | " + s.filter()
	}
	by := s.Of(s.name(), s.name(), s.name(), s.name()+", "+s.name(), "app", "app", "pod", "z", "__error__")
	by = "by (" + by + ")"
	if s.IntN(10) == 0 {
		by = "without (" + s.name() + ")"
	}
	end := s.Of("", ` | __error__=""`) + s.Of(" [1m])", " [1h])")
	if s.IntN(2) == 0 {
		return "sum " + by + " (" + rangegen.Open(s.Rand, rangegen.Sums...) + q + end + ")"
	}
	q += " | unwrap " + fmt.Sprintf(s.conversion, s.name()) + s.Of("", "", "", " | "+s.filter()) + end
	if s.IntN(2) == 0 {
		return "sum " + by + " (sum_over_time(" + q + ")"
	}
	return rangegen.Open(s.Rand, rangegen.Grouped...) + q + " " + by
}
