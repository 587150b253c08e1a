package pipeline

import (
	"slices"
	"strconv"
	"time"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
)

// The column of durationQuestion has the result of logline.Reader.LineLatency without a statement, so it depends on the
// lines alone. A statement is applied when the column is read.
//
// A value in the cache is latencyMark, and for a duration two bytes of facts and the number. A column of a skip index
// has the values of the field duration instead, which are valid UTF-8 and so lack that mark.

var durationQuestion = question{latencyOfLine, logline.Duration.String()}

const latencyMark = 0xfe

var latencyUnits = []time.Duration{time.Nanosecond, time.Microsecond, time.Millisecond, time.Second}

func flagsOf(l *logline.Latency) [4]*bool {
	return [...]*bool{&l.Bare, &l.Spaced, &l.IsStep, &l.Skipped}
}

func appendLatency(dst []byte, l *logline.Latency) []byte {
	switch {
	case l.Compound:
		return append(dst, unread...)
	case l.Origin == logline.Nowhere:
		return append(dst, latencyMark)
	}
	unitAndFlags := byte(max(0, slices.Index(latencyUnits, l.Unit))) << 4
	for i, flag := range flagsOf(l) {
		if *flag {
			unitAndFlags |= 1 << i
		}
	}
	dst = append(dst, latencyMark, byte(l.Origin)<<5|byte(l.Source)<<2|byte(l.Form), unitAndFlags)
	if l.Origin == logline.OwnField {
		return append(dst, l.Value...)
	}
	return strconv.AppendFloat(dst, l.Number, 'g', -1, 64)
}

// latencyIn reads a value of the column that is not unread.
func latencyIn(value string) (l logline.Latency) {
	const header = 3
	switch {
	case value == "":
		return l
	case value[0] != latencyMark:
		return logline.OwnLatency(raw(value))
	case len(value) < header:
		return l
	}
	facts, unitAndFlags := value[1], value[2]
	l = logline.OwnLatency(raw(value[header:]))
	l.Origin, l.Source, l.Form = logline.Origin(facts>>5), logline.UnitSource(facts>>2&7), logline.Form(facts&3)
	l.Unit = latencyUnits[unitAndFlags>>4&3]
	for i, flag := range flagsOf(&l) {
		*flag = unitAndFlags&(1<<i) != 0
	}
	return l
}

// columnLatency is logline.Reader.LineLatency over columns.
func (e *entryReader) columnLatency(s logline.Statement) (l logline.Latency, known bool) {
	value := e.column(durationQuestion).Text
	isStored := value == "" || value[0] != latencyMark
	restsOnParser := isStored || e.columns.copied.labels != nil
	if value == unread || (restsOnParser && e.isExempt()) || (value == "" && e.outline().status() != "") {
		return l, false
	}

	l = latencyIn(value)
	namesOtherField := s.Field != "" && (s.Field != durationQuestion.name || l.Origin != logline.OwnField)
	mayAdmitBetterField := s.Unit != 0 && l.IsStep
	l.Restate(s.Unit)
	return l, !namesOtherField && !mayAdmitBetterField
}

// mayShowUnit reports whether a line of a block may show the unit of a bare number in its field duration. The stored
// column of that field does not suffice then.
func mayShowUnit(b *skipindex.Block) (found bool) {
	parser, _, _ := mainParser(b)
	own, _ := b.Field(parser, durationQuestion.name)
	if own.Column == nil || own.Kind == skipindex.Duration {
		return false
	}

	listed := b.EachField(func(f *skipindex.Field) {
		if name := raw(f.Name); f.Parser == parser && f.Name != durationQuestion.name && logline.IsLatencyName(name) {
			isBare := f.Kind == skipindex.Int || f.Kind == skipindex.Float
			found = found || logline.UnitOfName(name) != 0 || (!isBare && logline.NamesWholeWork(name))
		}
	})
	if found || !listed || b.Coverage(parser) != skipindex.Complete {
		return true
	}

	mayHave := func(key string) bool {
		_, presence := b.Field(parser, key)
		return presence != skipindex.Absent
	}
	mayReach := func(bound float64) bool {
		var c column.Column
		return !c.DecodeValues(own.Column) || slices.ContainsFunc(c.Values, func(value string) bool {
			number, err := parseNumber(value)
			return err == nil && number >= bound
		})
	}
	return parser == skipindex.JSON && logline.LoggerMayKnowUnit(mayHave, own.Kind != skipindex.Int, mayReach)
}
