package linematch

import (
	resyntax "regexp/syntax"
	"slices"

	"logstore/pkg/logql/syntax"
)

// KeepsEveryLine reports whether one alternative of a line filter is found in every line.
func KeepsEveryLine(f *syntax.LineFilter) bool {
	return slices.ContainsFunc(f.Alternatives, func(alt syntax.LineMatch) bool {
		switch {
		case alt.IP:
			return false
		case f.Op == syntax.LineContains:
			return alt.Text == ""
		case f.Op == syntax.LineMatches:
			re, err := parseRegexp(alt.Text)
			return err == nil && (matchesEmptyAnywhere(re) || matchesEveryText(re))
		}
		return false
	})
}

// MatchesEveryValue reports whether the regular expression of a label matcher, which must match a value as a whole,
// accepts every value.
func MatchesEveryValue(expr string) bool {
	re, err := parseRegexp(expr)
	return err == nil && matchesEveryText(re)
}

// parseRegexp parses the expression of a filter, whose dot matches newlines, too.
func parseRegexp(expr string) (*resyntax.Regexp, error) {
	re, err := resyntax.Parse(expr, resyntax.Perl|resyntax.DotNL)
	if err != nil {
		return nil, err
	}
	return stripCaptures(re), nil
}

// matchesEmptyAnywhere reports whether an expression matches the empty text at every position.
func matchesEmptyAnywhere(re *resyntax.Regexp) bool {
	switch re.Op {
	case resyntax.OpAlternate:
		return slices.ContainsFunc(re.Sub, matchesEmptyAnywhere)
	case resyntax.OpConcat:
		return !slices.ContainsFunc(re.Sub, func(sub *resyntax.Regexp) bool { return !matchesEmptyAnywhere(sub) })
	}
	return optional(re)
}

// matchesEveryText reports whether an expression matches every text as a whole.
func matchesEveryText(re *resyntax.Regexp) bool {
	switch re.Op {
	case resyntax.OpStar:
		return re.Sub[0].Op == resyntax.OpAnyChar
	case resyntax.OpAlternate:
		return slices.ContainsFunc(re.Sub, matchesEveryText)
	case resyntax.OpConcat:
		parts := re.Sub
		if parts[0].Op == resyntax.OpBeginText {
			parts = parts[1:]
		}
		if last := len(parts) - 1; last >= 0 && parts[last].Op == resyntax.OpEndText {
			parts = parts[:last]
		}
		return slices.ContainsFunc(parts, matchesEveryText) &&
			matchesEmptyAnywhere(&resyntax.Regexp{Op: resyntax.OpConcat, Sub: parts})
	}
	return false
}
