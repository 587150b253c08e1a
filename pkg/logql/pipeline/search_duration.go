package pipeline

import (
	"slices"
	"strconv"
	"time"

	"logstore/internal/cpupool"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// Package logline decides what the duration of an entry is. This file compares and converts the result.

// duration returns the duration of the entry. known is false if the columns do not suffice.
func (e *entryReader) duration(s logline.Statement) (l logline.Latency, known bool) {
	known = true
	l = e.reader.LatencyAround(e.s.stream, e.s.meta, s, func() (ofLine logline.Latency) {
		if e.columns == nil {
			return e.reader.LineLatency(e.line, s)
		}
		ofLine, known = e.columnLatency(s)
		return ofLine
	})
	known = known && (e.columns == nil || !l.Compound)
	if e.labelsFirst || e.durations.Field {
		l = e.stageDuration(l, s)
	}
	return l, known
}

func (e *entryReader) matchesDuration(t *term) truth {
	s := e.statement()
	l, known := e.duration(s)
	if !known {
		return maybe
	}
	accepted := t.acceptsDuration(e.s.cpu, &l)
	if t.strict && !t.isCertain(e.s.cpu, l, accepted) {
		return maybe
	}

	if l.Compound && !accepted && s.Field == "" {
		e.values(&t.Name, t.part, true, func(v fieldValue) bool {
			element := logline.OwnLatency(raw(v.text))
			if element.Bare && l.Bare {
				element.Unit, element.Source = l.Unit, l.Source
			}
			element.Restate(s.Unit)
			accepted = t.acceptsDuration(e.s.cpu, &element)
			return !accepted
		})
	}
	return truthOf(accepted)
}

// isCertain reports whether the verdict on a duration is a reason to destroy its entry. It must not rest on a guess at
// the field, nor on a guess at the logger: a better guess would let an unchanged rule destroy more.
func (t *term) isCertain(cpu *cpupool.Slot, l logline.Latency, accepted bool) bool {
	switch {
	case l.Origin == logline.Nowhere:
		return true
	case l.Origin == logline.RequestEnd:
		return false
	case l.IsStep:
		return l.Origin == logline.OtherField // Outside of a request, the field measures something else.
	case l.Source == logline.Stated:
		// A bare bound may be meant in the stated unit or in milliseconds.
		written, converted := l, l
		written.Form, converted.Form = logline.AsWritten, logline.InSeconds
		isBare := func(test valueTest) bool { return len(test.Bounds) > 0 && test.Bounds[0].Unit == searchexpr.Plain }
		return !slices.ContainsFunc(t.tests, isBare) ||
			t.acceptsDuration(cpu, &written) == t.acceptsDuration(cpu, &converted)
	case l.Origin != logline.OwnField:
		return l.IsPartOfRequest()
	case l.Form == logline.InSeconds:
		return true
	}
	alone := logline.OwnLatency(l.Value)
	return t.acceptsDuration(cpu, &alone) == accepted
}

// acceptsDuration is accepts for the duration of an entry.
func (t *term) acceptsDuration(cpu *cpupool.Slot, l *logline.Latency) bool {
	if !l.HasLength() || t.found != nil {
		return l.Exists() && t.accepts(cpu, fieldValue{text: text(l.AppendText(nil))})
	}
	for i := range t.tests {
		test := &t.tests[i]
		passes := test.Any
		if test.Bounds != nil {
			passes = !slices.ContainsFunc(test.Bounds, func(b searchexpr.Bound) bool { return !isWithin(l, b) })
		} else if !passes {
			passes = t.passes(cpu, test, text(l.AppendText(nil)))
		}
		if passes {
			return true
		}
	}
	return false
}

// isWithin compares a duration with a bound. Two bare numbers are compared as they are written, because stored rules
// rely on that. Any other bare bound means milliseconds.
func isWithin(l *logline.Latency, b searchexpr.Bound) bool {
	q := searchexpr.Quantity{Value: l.In(time.Nanosecond), Unit: searchexpr.Duration}
	if b.Unit != searchexpr.Duration && (l.Bare || l.Spaced) && l.Form == logline.AsWritten {
		q = searchexpr.Quantity{Value: l.Number}
	}
	return b.Holds(q, searchexpr.Scale{})
}

// isUnstatedNumber reports whether neither the value of a field, nor its name, nor a statement has the unit.
func isUnstatedNumber(l *logline.Latency) bool {
	return (l.Bare || l.Spaced) && l.Form != logline.InSeconds && l.Source != logline.Stated
}

// readsUnit reports whether the verdict of the term depends on the unit of a bare duration.
func (t *term) readsUnit() bool {
	return slices.ContainsFunc(t.tests, func(test valueTest) bool {
		return slices.ContainsFunc(test.Bounds, func(b searchexpr.Bound) bool { return b.Unit == searchexpr.Duration })
	})
}

// extractsDuration reports whether an extraction reads the duration of the entry, and not one field.
func extractsDuration(st *syntax.Extract, name *searchexpr.Name) bool {
	return st.Convert != "" && name.IsDuration()
}

// takesLabelAsWritten reports whether an extraction of the duration reads a stage's label like that of any field.
func (e *entryReader) takesLabelAsWritten(st *syntax.Extract) bool {
	if st.ReadsUnit() || e.stageLabel(&durationName) == "" {
		return false
	}
	return !st.ReadsStatement() || e.durationLabel(e.statement()) != ""
}

// appendDuration appends what an extraction makes of the duration of the entry.
func (e *entryReader) appendDuration(dst []byte, st *syntax.Extract, name *searchexpr.Name) (_ []byte, known bool) {
	keepsNumbers := !st.ReadsStatement()
	var s logline.Statement
	if !keepsNumbers {
		s = e.statement()
	}
	l, known := e.duration(s)

	switch {
	case known && keepsNumbers && len(l.Substitute) > 0:
		return appendConverted(dst, st, text(l.Substitute)), true
	case !known, !l.Exists(), keepsNumbers && l.Form == logline.Absent, st.In != 0 && !l.HasLength():
		return dst, known
	case l.Compound && s.Field == "" && st.FindsArrays() && e.hasSeveralValues(name, logline.Duration):
		return append(dst, syntax.SeveralValues...), true
	case st.Convert == syntax.ToTimeUnit:
		return append(dst, timeUnitOf(&l)...), true
	case st.In != 0:
		return appendExtracted(dst, st, l.In(st.In)), true
	case st.Convert == syntax.ToValues && l.Compound && s.Field == "":
		return e.appendValues(dst, name, logline.Duration)
	}
	e.scratch = l.AppendText(e.scratch[:0])
	if st.Convert == syntax.ToValues {
		return strconv.AppendQuote(append(dst, ' '), text(e.scratch)), true
	}
	return appendConverted(dst, st, text(e.scratch)), true
}

// timeUnitOf implements syntax.ToTimeUnit.
func timeUnitOf(l *logline.Latency) string {
	switch {
	case !l.HasLength():
		return searchexpr.NoNumber
	case !isUnstatedNumber(l):
		return logline.SymbolOf(time.Second)
	case l.Number == 0:
		return syntax.AnyUnit
	}
	return logline.SymbolOf(l.Unit)
}
