package syntax

import (
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
)

// DurationLabels says which labels about durations the earlier stages of a query set by name. A parser that copies all
// fields of a line names none, so adding it to a query changes neither the field nor the unit of a duration.
//
// The value follows from the stages, and has no syntax.
type DurationLabels struct {
	// Unit and Field are set for the labels duration_unit and duration_field.
	Unit  bool
	Field bool
	// ConstantUnit and ConstantField are their values if the query has them as constants. Like a stream's labels,
	// these outlast keep and drop.
	ConstantUnit  string
	ConstantField string
	// Duration is set for the label duration.
	Duration bool
}

// DurationLabelsOf returns the labels that some stages set.
func DurationLabelsOf(stages []Stage) (d DurationLabels) {
	for _, stage := range stages {
		d.add(stage)
	}
	return d
}

// States reports whether a stage states the unit or the field.
func (d DurationLabels) States() bool { return d.Unit || d.Field }

func (d *DurationLabels) add(stage Stage) {
	d.Duration = d.Duration || setsByName(stage, logline.Duration.String())
	if setsByName(stage, logline.DurationUnitLabel) {
		d.Unit = true
		d.ConstantUnit = constantOf(stage, logline.DurationUnitLabel)
	}
	if setsByName(stage, logline.DurationFieldLabel) {
		d.Field = true
		d.ConstantField = constantOf(stage, logline.DurationFieldLabel)
	}
}

// constantOf returns the value that a stage gives a label in every entry, or "".
func constantOf(stage Stage, label string) string {
	if format, ok := stage.(*LabelFormat); ok {
		for _, op := range format.Ops {
			if op.Name == label && !op.Rename && !strings.Contains(op.Value, "{{") {
				return op.Value
			}
		}
	}
	return ""
}

func setsByName(stage Stage, label string) bool {
	names := func(e Extraction) bool {
		isCopy := label == logline.Duration.String() && e.Expression == label
		return e.Name == label && !isCopy
	}
	switch stage := stage.(type) {
	case *LabelFormat:
		return slices.ContainsFunc(stage.Ops, func(op LabelFormatOp) bool { return op.Name == label })
	case *Extract:
		return stage.Label == label && stage.Name != label // A table groups by a field under its own name.
	case *RegexpParser:
		return strings.Contains(stage.Pattern, "<"+label+">")
	case *PatternParser:
		return strings.Contains(stage.Pattern, "<"+label+">")
	}
	return slices.ContainsFunc(ExtractionsOf(stage), names)
}

// Apply returns the stage that reads durations with these labels. It may change its argument.
func (d DurationLabels) Apply(stage Stage) Stage {
	if d == (DurationLabels{}) {
		return stage
	}
	searchesDuration := slices.ContainsFunc(SearchedTerms([]Stage{stage}), func(t *searchexpr.Term) bool {
		return t.IsDuration()
	})
	switch stage := stage.(type) {
	case *Extract:
		if name := searchexpr.NameOf(stage.Name); name.IsDuration() && stage.ReadsStatement() {
			stage.Durations = d
		}
	case *LabelSearch:
		if searchesDuration {
			stage.Durations = d
		}
	case *Search:
		if searchesDuration && d.States() {
			return &LabelSearch{Search: stage.Search, Durations: d, OnlyStatement: true}
		}
	}
	return stage
}
