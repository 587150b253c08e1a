package pipeline

import (
	"cmp"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// This file has what syntax.LabelSearch and Extract.LabelsFirst add to searches: a label that a stage has set hides all
// other places of its name. Neither the stream nor a skip index can tell what stages will set, so these searches have
// none of the shortcuts of search_plan.go.

func labelSearchStage(st *syntax.LabelSearch, c *clause) stage {
	return func(s *Stream) boundStage {
		e := &entryReader{s: s, labelsFirst: !st.OnlyStatement, durations: st.Durations}
		rest := c
		if st.OnlyStatement {
			rest, _ = c.within(s.stream)
		}
		return func(line []byte) ([]byte, bool) {
			e.line = s.stored
			if st.OnlyStatement {
				e.line = line
			}
			return line, e.holds(rest) == yes
		}
	}
}

// labelsSearchedBy returns the labels that a search or an extraction takes from other stages.
func labelsSearchedBy(st syntax.Stage) (n needs) {
	var d syntax.DurationLabels
	switch st := st.(type) {
	case *syntax.Extract:
		d = st.Durations
		if st.LabelsFirst {
			n = n.with(searchexpr.NameOf(st.Name).Label)
		}
	case *syntax.LabelSearch:
		d = st.Durations
		for _, t := range syntax.SearchedTerms([]syntax.Stage{st}) {
			n.names = append(n.names, t.Label)
		}
	}
	if d.Unit {
		n = n.with(logline.DurationUnitLabel)
	}
	if d.Field {
		n = n.with(logline.DurationFieldLabel)
		if n.all = d.ConstantField == ""; !n.all {
			n = n.with(string(logline.AppendName(nil, raw(d.ConstantField))))
		}
	}
	return n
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

// parsedLabel returns the value that a stage has given to a label, or "".
func (e *entryReader) parsedLabel(label string) string {
	if sl := e.s.byName[label]; sl != nil && sl.seq == e.s.seq && sl.cat == catParsed {
		return sl.val
	}
	return ""
}

// stagedStatement returns what the stages state about the duration.
func (e *entryReader) stagedStatement() (s logline.Statement) {
	if e.durations.Unit {
		s.Add(logline.DurationUnitLabel, cmp.Or(e.durations.ConstantUnit, e.parsedLabel(logline.DurationUnitLabel)))
	}
	if e.durations.Field {
		s.Add(logline.DurationFieldLabel, cmp.Or(e.durations.ConstantField, e.parsedLabel(logline.DurationFieldLabel)))
	}
	return s
}

// statement returns what the stages state about the duration, or else what the entry states.
func (e *entryReader) statement() logline.Statement {
	staged, stored := e.stagedStatement(), logline.StatementOf(e.s.stream, e.s.meta)
	return logline.Statement{Unit: cmp.Or(staged.Unit, stored.Unit), Field: cmp.Or(staged.Field, stored.Field)}
}

// durationLabel returns the label duration that a stage has set, or "". A parser's copy of the field does not count
// if another field is stated.
func (e *entryReader) durationLabel(s logline.Statement) string {
	if s.Field != "" && s.Field != durationName.Label && !e.durations.Duration {
		return ""
	}
	return e.stageLabel(&durationName)
}

// stageDuration returns the duration that a stage has set, given that of the stored entry. If a parser has only copied
// its number, it keeps its unit.
func (e *entryReader) stageDuration(stored logline.Latency, s logline.Statement) logline.Latency {
	name, value := durationName.Label, e.durationLabel(s)
	if value == "" && e.stagedStatement().Field != "" {
		e.fieldLabel = logline.AppendName(e.fieldLabel[:0], raw(s.Field))
		name = text(e.fieldLabel)
		value = e.parsedLabel(name)
	}
	if value == "" {
		return stored
	}
	own := logline.NamedLatency(name, raw(value))
	if own.Bare && stored.HasLength() && own.Number == stored.Number {
		return stored
	}
	own.Restate(s.Unit)
	return own
}

// DurationAfter returns the duration that a search finds after some stages, and the statement that applies to it.
// parsed has the labels that these stages have given to the stored entry.
func DurationAfter(
	stages syntax.DurationLabels, stream, metadata, parsed labels.Labels, line string,
) (logline.Latency, logline.Statement) {
	s := &Stream{stream: stream}
	s.byName = map[string]*slot{}
	s.seq++
	metadata.Range(func(l labels.Label) { s.meta = append(s.meta, model.Pair{Name: l.Name, Value: l.Value}) })
	parsed.Range(func(l labels.Label) { s.set(s.slotFor(l.Name), catParsed, l.Value) })

	e := &entryReader{s: s, line: raw(line), labelsFirst: true, durations: stages}
	statement := e.statement()
	l, _ := e.duration(statement)
	return l, statement
}
