package completeness

import (
	"slices"
	"strings"
)

// MissesLines reports whether a warning is of the kind warn.LinesMissing.
func MissesLines(warning string) bool {
	// The warnings of a verdict have beginnings of their own, which other releases and the runbook know.
	beginnings := []string{WarnLost, WarnTooMany, WarnUnreplicated, WarnRejected, WarnUnread, WarnUnflushed, WarnLoki}
	return slices.ContainsFunc(beginnings, func(b string) bool { return strings.HasPrefix(warning, b) })
}
