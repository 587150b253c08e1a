package patterns

import (
	"context"
	"encoding/binary"
	"slices"
	"strings"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/logql/linematch"
	"logstore/pkg/logql/syntax"
)

const (
	// maxExampleBytes limits the lines that one request keeps as examples.
	maxExampleBytes = 4 << 20
	// denseExamples is the number of a pattern's lines that all become examples. Ever fewer of its later lines do.
	denseExamples = 128
	// gramSize is the length of the pieces of text by which patterns are looked up.
	gramSize = 4
)

// keepExample may keep a line of the series as an example. room is the number of bytes that examples may still take.
func (s *series) keepExample(line string, room *int) {
	s.offered++
	if s.offered%(1+s.offered/denseExamples) == 0 && len(line) < *room {
		s.examples = append(s.examples, line)
		*room -= len(line) + 1
	}
}

// overlap has the lines of one pattern that the filter of another pattern finds.
type overlap struct {
	lines [][]byte
	// whole is set if the texts of the two patterns show that the filter finds every line of the first.
	whole bool
}

// overlaps says which patterns find the lines of others. A wildcard of the filter |> matches any text, while the miner
// gives a line with further words to another pattern.
type overlaps struct {
	// filters has the filter of each pattern, or nil for entries without a body.
	filters []*linematch.Filter
	// found has for each pattern the overlaps with the other patterns, by their indexes.
	found []map[int]*overlap
}

// findOverlaps runs the filters of the patterns on the examples of all others. To keep that linear, a filter runs only
// on lines that have the rarest gram of its pattern.
func findOverlaps(ctx context.Context, all []Pattern) (*overlaps, error) {
	o := &overlaps{filters: make([]*linematch.Filter, len(all)), found: make([]map[int]*overlap, len(all))}
	uses := map[uint32]int{}
	for i := range all {
		for _, gram := range gramsOf(all[i].narrowest()) {
			uses[gram]++
		}
	}
	byGram := map[uint32][]int{}
	var withoutGram []int
	for i := range all {
		text := all[i].narrowest()
		op, match := syntax.LinePattern, text
		if expr := all[i].routeExpression(); expr != "" {
			op, match = syntax.LineMatches, expr
		}
		filter, err := linematch.NewFilter(&syntax.LineFilter{Op: op, Alternatives: []syntax.LineMatch{{Text: match}}})
		if err != nil || all[i].Filter != "" {
			continue
		}
		o.filters[i] = filter
		o.found[i] = map[int]*overlap{}
		if grams := gramsOf(text); len(grams) > 0 {
			rarest := slices.MinFunc(grams, func(a, b uint32) int { return uses[a] - uses[b] })
			byGram[rarest] = append(byGram[rarest], i)
		} else {
			withoutGram = append(withoutGram, i)
		}
	}

	var candidates []int
	for owner := range all {
		if o.filters[owner] == nil {
			continue
		}
		// No literal has this byte, so only a wildcard matches it. Such a line represents all lines of the pattern.
		general := strings.ReplaceAll(all[owner].narrowest(), miner.Wildcard, "\xff")
		for n, text := range append([]string{general}, all[owner].examples...) {
			line := []byte(text)
			candidates = append(candidates[:0], withoutGram...)
			for at := 0; at+gramSize <= len(line); at++ {
				candidates = append(candidates, byGram[binary.LittleEndian.Uint32(line[at:])]...)
			}
			slices.Sort(candidates)
			for _, i := range slices.Compact(candidates) {
				if i == owner || !o.filters[i].Keeps(nil, line) {
					continue
				}
				if o.found[i][owner] == nil {
					o.found[i][owner] = &overlap{whole: n == 0}
				}
				if n > 0 || len(all[owner].examples) == 0 {
					o.found[i][owner].lines = append(o.found[i][owner].lines, line)
				}
			}
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}
	return o, nil
}

// gramsOf returns the grams in the literals of a pattern.
func gramsOf(pattern string) (grams []uint32) {
	for literal := range strings.SplitSeq(pattern, miner.Wildcard) {
		for at := 0; at+gramSize <= len(literal); at++ {
			grams = append(grams, binary.LittleEndian.Uint32([]byte(literal[at:at+gramSize])))
		}
	}
	return grams
}

// covers reports whether the filter of the pattern i finds every line that the pattern j can have.
func (o *overlaps) covers(i, j int) bool { return o.found[i][j] != nil && o.found[i][j].whole }
