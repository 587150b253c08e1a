package warn

import (
	"fmt"
	"strings"
)

// Kind says what a warning means for its answer.
type Kind int

const (
	// LinesMissing means that lines which belong to the answer were not read. Strict reads and exports then fail, and
	// commands exit with 3. completeness.MissesLines recognizes the kind, since its verdicts have further beginnings.
	LinesMissing Kind = iota
	// DoubtedUnit means that the figures depend on a unit of durations that looks wrong. Commands exit with 3.
	DoubtedUnit
	// Remark is any other warning.
	Remark
)

// Lost begins a warning of the kind LinesMissing.
const Lost = "lines may be missing: "

// The writer of a DoubtedUnit begins it with one of these, and continues with the names of services.
const (
	TwoUnits     = "The figures are probably wrong, because one field is read in two units in "
	InvalidUnit  = "An invalid duration unit is ignored in "
	UnlikelyUnit = "The guessed unit of durations looks wrong in "
)

// Text returns a warning of this kind.
func (k Kind) Text(format string, args ...any) string {
	if k == LinesMissing {
		format = Lost + format
	}
	return fmt.Sprintf(format, args...)
}

// DoubtsUnit reports whether a warning is of the kind DoubtedUnit.
func DoubtsUnit(warning string) bool {
	return strings.HasPrefix(warning, TwoUnits) || strings.HasPrefix(warning, InvalidUnit) ||
		strings.HasPrefix(warning, UnlikelyUnit)
}
