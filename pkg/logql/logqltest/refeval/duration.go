package refeval

import (
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Package logline says what the duration of an entry is. This file evaluates the terms and conversions of that name.

func (l *Line) duration() logline.Latency {
	return new(logline.Reader).Latency(l.entry.Stream, l.entry.Metadata, []byte(l.Text))
}

func (l *Line) hasDuration(t *searchexpr.Term) bool {
	all := []logline.Latency{l.duration()}
	if stated := logline.StatementOf(l.entry.Stream, l.entry.Metadata); all[0].Compound && stated.Field == "" {
		for _, v := range l.valuesOf(&t.Name)[1:] {
			element := logline.OwnLatency([]byte(v.text))
			element.Restate(stated.Unit)
			all = append(all, element)
		}
	}

	for _, d := range all {
		for _, test := range t.Tests {
			text := string(d.AppendText(nil))
			hasUnit := len(test.Bounds) > 0 && test.Bounds[0].Unit == searchexpr.Duration
			matches := text != "" && passes(t, &test, found{text: text})
			if hasUnit && d.HasLength() {
				length := searchexpr.Quantity{Value: d.In(time.Nanosecond), Unit: searchexpr.Duration}
				violated := func(b searchexpr.Bound) bool { return !b.Holds(length, searchexpr.Scale{}) }
				matches = !slices.ContainsFunc(test.Bounds, violated)
			}
			if matches {
				return true
			}
		}
	}
	return false
}

// durationFor returns the value that {{number}}, {{bucket}} or {{unit}} convert.
func (l *Line) durationFor(st *syntax.Extract) []found {
	if st.Convert == syntax.ToTimeUnit {
		return nonEmpty(l.timeUnit())
	}
	if d := l.duration(); st.In != 0 && d.HasLength() {
		return nonEmpty(strconv.FormatFloat(d.In(st.In), 'g', -1, 64))
	}
	stream := labels.NewBuilder(l.entry.Stream).Del(logline.DurationUnitLabel, logline.DurationFieldLabel).Labels()
	metadata := slices.DeleteFunc(slices.Clone(l.entry.Metadata), func(p model.Pair) bool {
		return logline.NamesStatement(p.Name)
	})
	d := new(logline.Reader).Latency(stream, metadata, []byte(l.Text))
	if st.In != 0 {
		return nil
	}
	if d.Form == logline.Absent {
		return nonEmpty(string(d.Substitute))
	}
	return nonEmpty(string(d.AppendText(nil)))
}

// timeUnit returns the result of {{timeunit}}.
func (l *Line) timeUnit() string {
	switch d := l.duration(); {
	case !d.Exists():
		return ""
	case !d.HasLength():
		return "text"
	case d.Source == logline.Stated, d.Form == logline.InSeconds, !d.Bare && !d.Spaced:
		return "s"
	case d.Number == 0:
		return "any"
	default:
		return logline.SymbolOf(d.Unit)
	}
}
