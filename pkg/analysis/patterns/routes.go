package patterns

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline"
)

const (
	// minNames is the number of different segments in one place from which they are names, such as those of users.
	minNames = 40
	// standsOut is the factor by which a segment must have more lines than the median of such names to be kept.
	standsOut = 5
)

// outerWildcard matches a wildcard at the beginning or the end of a regular expression for lines.
var outerWildcard = regexp.MustCompile(`^\.\+|\.\+\$$`)

// foldNames replaces the segments of paths that are names by wildcards. A name has no digit that gives it away, so that
// only the number of its siblings does. The caller merges the patterns that have become equal.
func foldNames(patterns []Pattern) {
	type place struct {
		pattern *Pattern
		name    string
	}
	for depth := 1; depth < logline.MaxRouteSegments; depth++ {
		byParent := map[string][]place{}
		for i := range patterns {
			p := &patterns[i]
			path, _, _ := strings.Cut(p.Path, "?")
			if segments := strings.Split(path, "/"); depth < len(segments) && segments[depth] != "" {
				parent := strings.Join(segments[:depth], "/") + "/"
				byParent[parent] = append(byParent[parent], place{p, segments[depth]})
			}
		}
		for parent, places := range byParent {
			lines := map[string]int64{}
			for _, at := range places {
				lines[at.name] += at.pattern.Lines()
			}
			if len(lines) < minNames {
				continue
			}
			median := slices.Sorted(maps.Values(lines))[len(lines)/2]
			for _, at := range places {
				if lines[at.name] <= standsOut*median {
					at.pattern.replace(parent+at.name, parent+miner.Wildcard)
				}
			}
		}
	}
}

// routeExpression returns a regular expression for the lines of a pattern with wildcards in its path, or "". In the
// filter |>, such a wildcard would also match further segments, and the rest of the line up to the slash of HTTP/1.1.
func (p *Pattern) routeExpression() string {
	const segment, segments = `[^/?"\s]+`, `[^?"\s]+`
	before, after, found := strings.Cut(p.narrowest(), p.route)
	last := strings.LastIndex(p.route, miner.Wildcard)
	if !found || last < 0 || !utf8.ValidString(p.narrowest()) {
		return ""
	}
	quote := func(text, wildcard string) string {
		return strings.ReplaceAll(regexp.QuoteMeta(text), miner.Wildcard, wildcard)
	}
	end := segment
	if p.shortened || strings.Count(p.Path, "/") >= logline.MaxRouteSegments {
		end = segments
	}
	expr := quote(before, ".+") + quote(p.route[:last], segment) + quote(p.route[last:], end) + quote(after, ".+") + "$"
	// One byte is enough for a wildcard at either end, and spares the matcher the rest of the line.
	return outerWildcard.ReplaceAllString(expr, ".")
}

// replace replaces the beginning of the pattern's path by a more general one.
func (p *Pattern) replace(old, general string) {
	path, _, _ := strings.Cut(p.Path, "?")
	folded := general + path[len(old):]
	for _, text := range []*string{&p.Text, &p.Exact, &p.Message, &p.Path, &p.route} {
		*text = squash(strings.ReplaceAll(*text, path, folded))
	}
}
