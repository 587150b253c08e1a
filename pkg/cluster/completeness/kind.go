package completeness

import (
	"fmt"
	"slices"
	"strings"
)

// Kind says what a warning means for its answer. Loki's API and the calls between members have only texts, so the kind
// travels in the beginning of the text: Kind.Text writes it, and MissesLines reads it.
type Kind int

const (
	// LinesMissing means that lines which belong to the answer were not read. Strict reads and exports then fail, and
	// commands exit with 3.
	LinesMissing Kind = iota
	// Remark is any other warning.
	Remark
)

// Text returns a warning of this kind.
func (k Kind) Text(format string, args ...any) string {
	if k == LinesMissing {
		format = WarnLost + format
	}
	return fmt.Sprintf(format, args...)
}

// MissesLines reports whether a warning is of the kind LinesMissing.
func MissesLines(warning string) bool {
	// The warnings of a verdict have beginnings of their own, which other releases and the runbook know.
	beginnings := []string{WarnLost, WarnTooMany, WarnUnreplicated, WarnRejected, WarnUnread, WarnUnflushed, WarnLoki}
	return slices.ContainsFunc(beginnings, func(b string) bool { return strings.HasPrefix(warning, b) })
}
