package syntax

import "slices"

// promises says what a kind of stage never does, whatever its fields are. Other packages decide by the functions of
// this file, and ask for a stage's type only if they need its fields. The zero value promises nothing and allows no
// shortcut, so an omission here only costs time.
type promises uint16

const (
	// keepsEntries promises that the stage drops no entry.
	keepsEntries promises = 1 << iota
	// keepsLine promises that it leaves the line as it was given.
	keepsLine
	// These three are about all labels but those that a failure sets.
	addsNoLabel
	replacesNoLabel
	removesNoLabel
	// neverFails promises that it sets the error of no entry.
	neverFails
	// ignoresStages promises that it reads nothing that other stages write, except for the line.
	ignoresStages
	// readsOnlyLabels promises that it reads neither the line nor the timestamp.
	readsOnlyLabels
	// inLoki promises that Loki has the stage, too. Such a stage reads no label that it does not name, unless one of
	// its templates takes them all.
	inLoki

	keepsLabels   = replacesNoLabel | removesNoLabel
	leavesLabels  = keepsLabels | addsNoLabel
	onlyFilters   = keepsLine | leavesLabels
	onlyLabels    = keepsEntries | keepsLine
	onlyFormats   = keepsEntries | leavesLabels
	onlyAdds      = onlyLabels | keepsLabels
	selectsLabels = keepsLine | addsNoLabel | replacesNoLabel | readsOnlyLabels
)

func (*LineFilter) promises() promises       { return inLoki | onlyFilters | neverFails | ignoresStages }
func (*LabelFilterStage) promises() promises { return inLoki | onlyFilters | readsOnlyLabels }
func (*JSONParser) promises() promises       { return inLoki | onlyAdds }
func (*LogfmtParser) promises() promises     { return inLoki | onlyAdds }
func (*RegexpParser) promises() promises     { return inLoki | onlyAdds | neverFails }
func (*PatternParser) promises() promises    { return inLoki | onlyAdds | neverFails }
func (*UnpackParser) promises() promises     { return inLoki | keepsEntries | keepsLabels }
func (*LineFormat) promises() promises       { return inLoki | onlyFormats }
func (*LabelFormat) promises() promises      { return inLoki | onlyLabels }
func (*Decolorize) promises() promises       { return inLoki | onlyFormats | neverFails }
func (*Drop) promises() promises             { return inLoki | keepsEntries | selectsLabels | neverFails }
func (*Keep) promises() promises             { return inLoki | keepsEntries | selectsLabels | neverFails }
func (*Search) promises() promises           { return onlyFilters | neverFails | ignoresStages }
func (*LabelSearch) promises() promises      { return onlyFilters | neverFails }
func (*Extract) promises() promises          { return onlyLabels | removesNoLabel | neverFails }

// madeBy reports whether a stage makes all of these promises. A nil stage makes none.
func (p promises) madeBy(st Stage) bool { return st != nil && st.promises()&p == p }

// DropsEntries reports whether a stage may drop an entry.
func DropsEntries(st Stage) bool { return !keepsEntries.madeBy(st) }

// WritesLine reports whether a stage may leave another line than it was given.
func WritesLine(st Stage) bool { return !keepsLine.madeBy(st) }

// RemovesLabels reports whether a stage may remove a label. What a template leaves empty is removed, too.
func RemovesLabels(st Stage) bool { return !removesNoLabel.madeBy(st) }

// ChangesLabels reports whether a label that an entry has may have another value, or none, after a stage.
func ChangesLabels(st Stage) bool { return !keepsLabels.madeBy(st) }

// IsAddition reports whether Loki lacks a stage. Such a stage may read labels that it does not name, as a search reads
// those that name the service.
func IsAddition(st Stage) bool { return !inLoki.madeBy(st) }

// IsFilter reports whether a stage does nothing but drop entries, or fail.
func IsFilter(st Stage) bool { return onlyFilters.madeBy(st) }

// IsLineFilter reports whether a stage is a filter that reads nothing that other stages write, except for the line.
func IsLineFilter(st Stage) bool { return (onlyFilters | ignoresStages).madeBy(st) }

// IsLabelFilter reports whether a stage is a filter that reads nothing but labels.
func IsLabelFilter(st Stage) bool { return (onlyFilters | readsOnlyLabels).madeBy(st) }

// IsLineOrLabelFilter leaves out the filters that read both the stored entry and the labels that stages have set.
func IsLineOrLabelFilter(st Stage) bool { return IsLineFilter(st) || IsLabelFilter(st) }

// SelectsLabels reports whether a stage reads nothing but labels, and at most removes some of them or drops the entry.
func SelectsLabels(st Stage) bool { return selectsLabels.madeBy(st) }

// Parses reports whether a stage takes labels from the line, and keeps the labels that the entry has.
func Parses(st Stage) bool { return (keepsEntries | keepsLabels).madeBy(st) && !addsNoLabel.madeBy(st) }

// OnlyParses reports whether a stage is a parser that leaves the line alone.
func OnlyParses(st Stage) bool { return Parses(st) && !WritesLine(st) }

// OnlyWritesLine reports whether a stage does nothing but change the line, or fail.
func OnlyWritesLine(st Stage) bool { return onlyFormats.madeBy(st) }

// CanFail reports whether a stage may set the error of an entry.
func CanFail(st Stage) bool {
	switch st := st.(type) {
	case *LabelFilterStage:
		return ComparesNumbers(st.Filter)
	case *LogfmtParser:
		return st.Strict
	case *LabelFormat:
		return slices.ContainsFunc(st.Ops, func(op LabelFormatOp) bool { return !op.Rename })
	}
	return !neverFails.madeBy(st)
}

// ComparesNumbers reports whether a label filter may fail to read a number.
func ComparesNumbers(f LabelFilter) bool {
	switch f := f.(type) {
	case *AndFilter:
		return ComparesNumbers(f.Left) || ComparesNumbers(f.Right)
	case *OrFilter:
		return ComparesNumbers(f.Left) || ComparesNumbers(f.Right)
	}
	_, ok := f.(*NumberFilter)
	return ok
}

// ExtractionsOf returns the expression list of a parser, and nil for any other stage.
func ExtractionsOf(st Stage) []Extraction {
	switch st := st.(type) {
	case *JSONParser:
		return st.Extractions
	case *LogfmtParser:
		return st.Extractions
	}
	return nil
}
