package labelpolicy

import (
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/prometheus/prometheus/model/labels"
)

// plusMarker stands for + in a regular expression. It is a character for private use, so no named class ends beside it.
const plusMarker = '\uE100'

var markPlus = strings.NewReplacer(`\\`, `\\`, `\+`, string(plusMarker), `+`, string(plusMarker))

// readsAsSpace reports whether each + in the value of = or =~ may be read as a space. That reading must only name a
// space where the + stands. It must not lift an exclusion, as [^ ] would for [^+]. A + at the end of a value, as in .+
// or c++, is refused, too: as a space it would match no stream, and nobody would learn why.
func readsAsSpace(m *labels.Matcher) bool {
	if strings.HasSuffix(m.Value, "+") {
		return false
	}
	if m.Type == labels.MatchEqual {
		return true
	}

	re, err := syntax.Parse(markPlus.Replace(m.Value), syntax.Perl)
	return err == nil && !excludesMarker(re)
}

// excludesMarker reports whether a character class of the expression has a gap for plusMarker.
func excludesMarker(re *syntax.Regexp) bool {
	if re.Op == syntax.OpCharClass {
		return slices.Contains(re.Rune, plusMarker+1)
	}
	return slices.ContainsFunc(re.Sub, excludesMarker)
}
