package syntax

import (
	"errors"
	"fmt"
	"regexp"

	"logstore/internal/truncate"
)

// PatternPart is a literal, or a capture: the text up to the next literal.
type PatternPart struct {
	Literal string
	Capture bool
	// Name is that of a capture, "_" for one without.
	Name string
}

var errConsecutiveCaptures = errors.New("found consecutive capture")

// patternCapture is a capture of a pattern; other angle brackets are literal.
var patternCapture = regexp.MustCompile(`<([A-Za-z_]\w*)>`)

// SplitPattern splits the expression of a pattern parser or filter.
func SplitPattern(expr string) ([]PatternPart, error) {
	var parts []PatternPart
	from := 0
	for _, at := range patternCapture.FindAllStringSubmatchIndex(expr, -1) {
		switch {
		case at[0] > from:
			parts = append(parts, PatternPart{Literal: expr[from:at[0]]})
		case at[0] > 0:
			return nil, fmt.Errorf("%w '%s'", errConsecutiveCaptures, truncate.Short(expr[at[0]:at[1]]))
		}
		parts = append(parts, PatternPart{Capture: true, Name: expr[at[2]:at[3]]})
		from = at[1]
	}
	if from < len(expr) {
		parts = append(parts, PatternPart{Literal: expr[from:]})
	}
	return parts, nil
}
