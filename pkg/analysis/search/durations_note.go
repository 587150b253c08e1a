package search

import (
	"fmt"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model/warn"
)

// doubt is a reason for a note on the durations of a service. The doubts about units come first. A note
// that becomes a warning must begin with one of the first three, by which warn.DoubtsUnit recognizes it.
type doubt int

const (
	twoUnits doubt = iota
	invalidUnit
	unitUnlikely
	unitUnknown
	unitGuessed
	invalidField
	noStatedField
	farBelowOther
	onlyStep
	otherField
	noDuration
	doubts
)

// doubtTexts has a sentence for each doubt, with a place for its services.
var doubtTexts = [doubts]string{
	twoUnits:      warn.TwoUnits + "%s.",
	invalidUnit:   warn.InvalidUnit + "%s.",
	unitUnlikely:  warn.UnlikelyUnit + "%s.",
	unitUnknown:   "Durations of an unknown unit are skipped in %s.",
	unitGuessed:   "The unit of durations is guessed in %s.",
	invalidField:  "An invalid name for the duration field is ignored in %s.",
	noStatedField: "In %s, none of the newest lines has a duration in the stated field.",
	farBelowOther: "In %s, the duration is far below another timing field.",
	onlyStep:      "In %s, the duration may cover only one step of the request.",
	otherField:    "In %s, a field is not used as the duration, because it may measure something else.",
	noDuration:    "No duration is recognised in the newest lines of %s.",
}

// noteDurations adds one note with all doubts about some services, and the stage that settles them.
func (a *adviser) noteDurations(checks []*durationCheck) {
	const withExample = 3
	var sentences []string
	doubtsUnit, doubtsField, looksWrong := false, false, false
	for d := range doubts {
		var named []string
		for _, c := range checks {
			switch example, ok := c.examples[d]; {
			case !ok:
			case example == "" || len(named) >= withExample:
				named = append(named, c.service)
			default:
				named = append(named, fmt.Sprintf("%s (%s)", c.service, example))
			}
		}
		if named != nil {
			sentences = append(sentences, fmt.Sprintf(doubtTexts[d], strings.Join(named, ", ")))
			looksWrong = looksWrong || d == twoUnits || d == unitUnlikely
			doubtsUnit = doubtsUnit || d <= unitGuessed
			doubtsField = doubtsField || d > unitGuessed
		}
	}

	// The stage has placeholders, because any real value would be wrong for some reader who pastes it.
	const field, unit = `duration_field="NAME"`, `duration_unit="UNIT" (ns, us, ms or s)`
	add := "add"
	if len(slices.DeleteFunc(slices.Clone(checks), func(c *durationCheck) bool { return c.lines == 0 })) > 1 {
		add = "search one service and add"
	}
	var advice string
	switch {
	case doubtsUnit && doubtsField:
		advice = fmt.Sprintf("To state both, %s | label_format %s, %s", add, field, unit)
	case doubtsUnit:
		advice = fmt.Sprintf("To state the unit, %s | label_format %s", add, unit)
	case doubtsField:
		advice = fmt.Sprintf("To state the field, %s | label_format %s", add, field)
	default:
		return
	}
	if a.durationTerms() != nil {
		advice += ", and compare after it, as in | where duration>1s"
	}
	note := fmt.Sprintf("%s %s.", strings.Join(sentences, " "), advice)
	if a.note("%s", note); looksWrong && a.unitDoubt == "" {
		a.unitDoubt = note
	}
	a.suggestUnits(checks)
}

// durationTerms returns the terms about durations that stand before all stages, so that no stage can act on them.
func (a *adviser) durationTerms() (nodes []*searchexpr.Node) {
	if a.part == nil {
		return nil
	}
	for _, n := range a.part.nodes {
		if comparesDuration(n) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// suggestUnits proposes a search for each of the two units in which a field is read. The statement applies only to the
// services of such fields.
func (a *adviser) suggestUnits(checks []*durationCheck) {
	checks = slices.DeleteFunc(slices.Clone(checks), func(c *durationCheck) bool { return len(c.compared) == 0 })
	for i := range 2 {
		var template string
		for _, c := range checks {
			both := c.inTwoUnits()
			if both == nil {
				continue
			}
			symbol := logline.SymbolOf(both[i].unit)
			if len(checks) > 1 {
				symbol = fmt.Sprintf("{{if eq .%s %q}}%s{{end}}", searchexpr.ServiceName, c.service, symbol)
			}
			template += symbol
		}
		if template != "" && a.part != nil && a.err == nil {
			a.suggestStage(fmt.Sprintf("| label_format %s=%s", logline.DurationUnitLabel, syntax.Readable(template)))
		}
	}
}

// suggestStage proposes the search with one more stage, after which it compares durations.
func (a *adviser) suggestStage(stage string) {
	moved := a.durationTerms()
	if moved != nil {
		stage += " | where " + conjunction(a.parsed.search.Texts(moved))
	}
	text := a.parsed.withStage(a.part, stage)
	if text == "" {
		return
	}
	// withStage has trimmed the text, and has changed nothing else before the stage.
	original := a.parsed.search.Text
	text = original[:len(original)-len(strings.TrimLeft(original, " \t\r\n"))] + text
	for i, n := range slices.Backward(moved) {
		rest := strings.TrimLeft(text[n.To:], " ")
		if i == 0 && len(moved) == len(a.part.nodes) && a.part.selector == "" {
			rest = "* " + rest
		}
		text = text[:n.From] + rest
	}
	if _, err := Parse(text); err == nil {
		a.advice.suggest(original, searchexpr.Span{To: len(original)}, text)
	}
}
