package patterns

import (
	"cmp"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
)

// savedMerge completes the patterns of a sample with the saved patterns, which were mined from all lines. Earlier
// releases word some patterns differently, so the sampled lines decide which saved patterns the sample has missed.
type savedMerge struct {
	step  int64
	saved []savedMatches
	// byStep has the patterns by the steps in which they have counts, so that a line is compared with few patterns.
	byStep map[levelStep][]*savedMatches
}

type levelStep struct {
	level string
	start int64
}

// savedMatches is a saved pattern with the weight of the sampled lines that it matches.
type savedMatches struct {
	Pattern
	filter *pipeline.Pipeline
	weight int64
}

func newSavedMerge(saved []Pattern, step int64) *savedMerge {
	m := &savedMerge{step: step, saved: make([]savedMatches, len(saved)), byStep: map[levelStep][]*savedMatches{}}
	for i, p := range saved {
		filter, err := pipeline.Build([]syntax.Stage{&syntax.LineFilter{
			Op:           syntax.LinePattern,
			Alternatives: []syntax.LineMatch{{Text: cmp.Or(p.Exact, p.Text)}},
		}})
		m.saved[i] = savedMatches{Pattern: p, filter: filter}
		if err != nil {
			continue // Only its text can show that the sample has this pattern.
		}
		for _, s := range p.Samples {
			at := levelStep{p.Level, s.T}
			m.byStep[at] = append(m.byStep[at], &m.saved[i])
		}
	}
	return m
}

// observe compares a line of the sample with the saved patterns.
func (m *savedMerge) observe(l Line) {
	for _, s := range m.byStep[levelStep{l.Level, floor(l.Timestamp, m.step)}] {
		// One match is enough, unless the weight decides about an exact text.
		if (s.weight == 0 || s.Exact != "") && s.filter.MatchLine(nil, l.Text) {
			s.weight += l.Weight
		}
	}
}

// complete adds the saved patterns that the sample has missed to the patterns of the sample.
func (m *savedMerge) complete(found []Pattern) []Pattern {
	type identity struct{ text, level string }
	index := map[identity]int{}
	for i := range found {
		index[identity{found[i].Text, found[i].Level}] = i
	}

	for _, s := range m.saved {
		i, listed := index[identity{s.Text, s.Level}]
		switch {
		case !listed && s.weight == 0:
			found = append(found, s.Pattern)
		case listed && s.Exact != "" && s.weight >= found[i].Lines():
			found[i].Exact = s.Exact // A sample alone cannot show that all lines agree.
		}
	}
	sortByLines(found)
	return found
}
