package patterns

import (
	"maps"
	"slices"
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/patterns/miner"
)

const (
	// minNames is the number of different segments in one place from which they are names, such as those of users.
	minNames = 40
	// standsOut is the factor by which a segment must have more lines than the median of such names to be kept.
	standsOut = 5
)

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

// replace replaces the beginning of the pattern's path by a more general one.
func (p *Pattern) replace(old, general string) {
	path, _, _ := strings.Cut(p.Path, "?")
	folded := general + path[len(old):]
	for _, text := range []*string{&p.Text, &p.Exact, &p.Message, &p.Path} {
		*text = squash(strings.ReplaceAll(*text, path, folded))
	}
}
