package pipeline

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/format/logline"
)

// The column of durationQuestion has the result of logline.Reader.LineLatency without a statement, so it depends on the
// lines alone. A statement is applied when the column is read.
//
// A value in the cache is latencyMark, and for a duration two bytes of facts, the number, and after a space its
// substitute. A column of a skip index has the values of the field duration instead, which are valid UTF-8 and so lack
// that mark.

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
	dst = strconv.AppendFloat(dst, l.Number, 'g', -1, 64)
	if len(l.Substitute) > 0 {
		dst = append(append(dst, ' '), l.Substitute...)
	}
	return dst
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
	number, substitute := value[header:], ""
	if logline.Origin(facts>>5) != logline.OwnField {
		number, substitute, _ = strings.Cut(number, " ")
	}
	l = logline.OwnLatency(raw(number))
	l.Substitute = raw(substitute)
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
	mayEndInInteger := s.Unit != 0 && !l.Exists() && e.outline().status() != ""
	return l, !namesOtherField && !mayAdmitBetterField && !mayEndInInteger
}
