package searchexpr

import "regexp"

// Terms may directly follow a filter of LogQL, as if "| where" stood between them. They begin only where LogQL cannot
// continue, so valid LogQL keeps its meaning. ui/src/search/terms.ts has the same rule.

const (
	logQLGap   = `(?:\s|(?:#|//).*\n|/\*(?:[^*]|\*+[^*/])*\*+/)*`
	logQLText  = logQLGap + `(?:` + quoted + "|`[^`]*`)"
	logQLValue = `(?:` + logQLText + `|` + logQLGap + `(?:ip` + logQLGap + `\(` + logQLText + logQLGap + `\)|` +
		`[-+]?` + logQLGap + `\.?\d[\pL\w.+-]*))`
	logQLComparison = `[\pL_][\pL\pN_]*` + logQLGap + `(?:[=!]~|[=!<>]=?)` + logQLValue
)

var (
	// wholeFilter matches a line filter with its alternatives, or a label filter with all its comparisons. It also
	// matches a stage that clears a label, because the exclusion of a pattern ends in one.
	wholeFilter = regexp.MustCompile(`(?i)^(?:[|!][=~>]` + logQLValue + `(?:` + logQLGap + `or` + logQLValue + `)*` +
		`|\|(?:(?:` + logQLGap + `(?:[(),]|and|or))*` + logQLGap + logQLComparison + `)+(?:` + logQLGap + `\))*` +
		`|\| label_format \w+="")`)
	// notATerm matches what continues or ends LogQL, and what is more likely a mistake in LogQL than a term.
	notATerm = regexp.MustCompile(`^(?:$|[|,){}=<>~]|![=~>]|\[\d\w*\]|(?i:and|or)(?:[^\pL\w]|$)|` +
		`(?:logfmt|line_format|label_format|decolorize|unwrap)(?:[\s|]|$)|(?:pattern|regexp)\s+["\x60]|` +
		`(?:json|unpack)\s*\|)`)
	// leadingAnd matches an AND before terms. One before a comparison of LogQL is a part of wholeFilter.
	leadingAnd = regexp.MustCompile(`^AND\s+`)
	// detachedUnit matches the end of "took > 1 s". As a term, the unit would be a word of nearly every line.
	detachedUnit = regexp.MustCompile(`(?i)^\d\s+(?:[nuµm]?s|[mhdwk%]|[kmgt]?i?b|` +
		`(?:m?sec|(?:milli)?second|milli|min|minute|hour|day|byte)s?)(?:[\s|),]|$)`)
)

// BeginsWithTerm reports whether the text after a filter of LogQL begins with a term.
func BeginsWithTerm(text string) bool {
	text = text[len(logQLSpace.FindString(text)):]
	return !notATerm.MatchString(text[len(leadingAnd.FindString(text)):])
}
