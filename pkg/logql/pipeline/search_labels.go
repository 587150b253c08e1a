package pipeline

import (
	"strings"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// This file has what syntax.LabelSearch and Extract.LabelsFirst add to searches: a label that a stage has set hides all
// other places of its name. Neither the stream nor a skip index can tell what stages will set, so these searches have
// none of the shortcuts of search_plan.go.

func labelSearchStage(c *clause) stage {
	return func(s *Stream) boundStage {
		e := &entryReader{s: s, labelsFirst: true}
		return func(line []byte) ([]byte, bool) {
			e.line = s.stored
			return line, e.holds(c) == yes
		}
	}
}

// labelsSearchedBy returns the labels that a search or an extraction takes from other stages.
func labelsSearchedBy(st syntax.Stage) (names []string) {
	switch st := st.(type) {
	case *syntax.Extract:
		if st.LabelsFirst {
			return []string{searchexpr.NameOf(st.Name).Label}
		}
	case *syntax.LabelSearch:
		for _, t := range syntax.SearchedTerms([]syntax.Stage{st}) {
			names = append(names, t.Label)
		}
	}
	return names
}

// stageLabel returns the value that a stage has given to the label of a name, or "".
func (e *entryReader) stageLabel(name *searchexpr.Name) string {
	// Names beyond ASCII share their labels with other names, so only the line tells them apart.
	if !e.labelsFirst || !strings.HasPrefix(name.Label, name.Key) {
		return ""
	}
	switch sl := e.s.pin(name.Label); {
	case sl.special:
		return e.s.specialValue(sl)
	case sl.seq == e.s.seq && sl.cat == catParsed:
		return sl.val
	}
	return ""
}

// matchesLabels returns maybe if neither a stage nor the stream decides a term, which is not about durations.
func (e *entryReader) matchesLabels(t *term) truth {
	switch value := e.stageLabel(&t.Name); {
	case value == "":
		return t.within(e.s.stream)
	case t.accepts(e.s.cpu, fieldValue{text: value}):
		return yes
	case t.Kind == searchexpr.Level && value[0] >= '0' && value[0] <= '9':
		return e.hasLevel(t) // Only the logger of the entry says what a number means, if it is a level at all.
	case t.Kind == searchexpr.Level:
		return e.passesAs(t, logline.ReadStoredLevel(raw(value)).Of(e.line))
	}
	return no
}

var durationName = searchexpr.NameOf(logline.Duration.String())

// stageDuration returns the duration that a stage has set, given that of the stored entry. If a parser has only copied
// its number, it keeps its unit.
func (e *entryReader) stageDuration(stored logline.Latency, s logline.Statement) logline.Latency {
	value := e.stageLabel(&durationName)
	if value == "" {
		return stored
	}
	own := logline.OwnLatency(raw(value))
	if own.Bare && stored.HasLength() && own.Number == stored.Number {
		return stored
	}
	own.Restate(s.Unit)
	return own
}
