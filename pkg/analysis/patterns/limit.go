package patterns

import (
	"slices"
	"strings"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline"
)

// limit merges patterns until at most n remain beside the pattern <_>, and reports whether there were too many. The n/2
// most frequent patterns stay as they are. The others lose the ends of their paths, segment by segment. If that is not
// enough, the rarest patterns become <_>, errors last. Every line is still counted.
func limit(patterns []Pattern, n int) (_ []Pattern, cut bool) {
	var known, rest []Pattern
	for _, p := range Merge(patterns) {
		if p.Text == miner.Wildcard {
			rest = append(rest, p)
		} else {
			known = append(known, p)
		}
	}

	cut = len(known) > n
	for depth := logline.MaxRouteSegments; depth > 0 && len(known) > n; depth-- {
		for i := n / 2; i < len(known); i++ {
			known[i].shorten(depth)
		}
		known = Merge(known)
	}
	if len(known) > n {
		slices.SortStableFunc(known[n/2:], func(a, b Pattern) int { return urgency(b.Level) - urgency(a.Level) })
		for _, p := range known[n:] {
			p.Text, p.Message = miner.Wildcard, miner.Wildcard
			p.Exact, p.Path, p.Filter, p.route = "", "", "", ""
			rest = append(rest, p)
		}
		known = known[:n]
	}
	return append(known, Merge(rest)...), cut
}

func urgency(level string) int {
	if logline.ReadStoredLevel([]byte(level)).Named.IsError() {
		return 1
	}
	return 0
}

// shorten replaces all that follows so many slashes of the pattern's path by a wildcard.
func (p *Pattern) shorten(slashes int) {
	path, _, _ := strings.Cut(p.Path, "?")
	if parts := strings.SplitN(path, "/", slashes+1); len(parts) > slashes && parts[slashes] != "" {
		p.shortened = p.shortened || strings.Contains(parts[slashes], "/")
		p.replace(path, strings.TrimSuffix(path, parts[slashes])+miner.Wildcard)
	}
}
