package pipeline

import (
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/logline"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/format/skipindex/column"
)

// The stored column of the field duration has bare numbers, which a search takes as milliseconds. This file decides
// whether the rest of some line may give them another unit, in which case that column does not suffice.

// bareDurations returns the field duration of a block, unless it has no column or all its values have a unit.
func bareDurations(b *skipindex.Block) (own skipindex.Field, parser skipindex.Parser, ok bool) {
	parser, _, _ = mainParser(b)
	own, _ = b.Field(parser, durationQuestion.name)
	return own, parser, own.Column != nil && own.Kind != skipindex.Duration
}

// timingFields returns the other fields of a block that can show a unit other than milliseconds by an equal value. A
// step can only lend the unit of its name. ok is false if the list may be incomplete.
func timingFields(b *skipindex.Block, parser skipindex.Parser) (names []string, ok bool) {
	listed := b.EachField(func(f *skipindex.Field) {
		name := raw(f.Name)
		if f.Parser != parser || f.Name == durationQuestion.name || !logline.IsLatencyName(name) {
			return
		}
		unit := logline.UnitOfName(name)
		isBare := f.Kind == skipindex.Int || f.Kind == skipindex.Float
		lendsUnit := unit != 0 && unit != time.Millisecond
		if lendsUnit || ((unit != 0 || !isBare) && logline.NamesWholeWork(name)) {
			names = append(names, strings.Clone(f.Name))
		}
	})
	return names, listed && b.Coverage(parser) == skipindex.Complete
}

// unitParts returns the parts of a skip index that mayShowUnit needs besides those of the field duration.
func unitParts(b *skipindex.Block) (parts skipindex.Parts) {
	if _, parser, ok := bareDurations(b); ok {
		names, _ := timingFields(b, parser)
		for _, name := range names {
			parts |= skipindex.FieldParts(name)
		}
	}
	return parts
}

// mayShowUnit reports whether a line of a block may show that its bare duration does not count milliseconds.
func mayShowUnit(b *skipindex.Block) bool {
	own, parser, ok := bareDurations(b)
	if !ok {
		return false
	}
	names, complete := timingFields(b, parser)
	mayEqualDuration := func(name string) bool {
		other, _ := b.Field(parser, name)
		return other.Irregular || mayBeEqual(own.Column, other.Column, name, b.Entries)
	}
	if !complete || slices.ContainsFunc(names, mayEqualDuration) {
		return true
	}

	mayHave := func(key string) bool {
		_, presence := b.Field(parser, key)
		return presence != skipindex.Absent
	}
	mayReach := func(bound float64) bool {
		var c column.Column
		return !c.DecodeValues(own.Column) || slices.ContainsFunc(c.Values, func(value string) bool {
			l := logline.OwnLatency(raw(value))
			return l.Bare && l.Number >= bound
		})
	}
	return parser == skipindex.JSON && logline.LoggerMayKnowUnit(mayHave, own.Kind != skipindex.Int, mayReach)
}

// mayBeEqual reports whether the duration of some entry, in a unit other than milliseconds, equals another field.
func mayBeEqual(own, other []byte, name string, entries int) bool {
	unitOfName := logline.UnitOfName(raw(name))
	ownIndex, numbers, hasNumbers := numbersOf(own, entries, 1)
	otherIndex, lengths, hasLengths := numbersOf(other, entries, float64(unitOfName))
	if !hasNumbers || !hasLengths {
		return true
	}
	units := []time.Duration{unitOfName}
	if logline.NamesWholeWork(raw(name)) {
		units = []time.Duration{time.Nanosecond, time.Microsecond, time.Second}
	}
	for i, k := range ownIndex {
		for u := 0; u < len(units) && k > 0 && otherIndex[i] > 0; u++ {
			if logline.EqualsIn(numbers[k-1], units[u], lengths[otherIndex[i]-1]) {
				return true
			}
		}
	}
	return false
}

// numbersOf decodes a column of durations. Bare numbers are multiplied by a factor, and other durations are in
// nanoseconds. index is as in column.Column.
func numbersOf(encoded []byte, entries int, factor float64) (index []uint64, numbers []float64, ok bool) {
	var c column.Column
	if numbers, ok = c.DecodeNumbers(encoded, entries, nil); ok {
		for i := range numbers {
			numbers[i] *= factor
		}
		return c.Index, numbers, true
	}
	if encoded == nil || !c.Decode(encoded, entries) {
		return nil, nil, false
	}
	numbers = make([]float64, len(c.Values))
	for i, value := range c.Values {
		l := logline.OwnLatency(raw(value))
		numbers[i] = l.Number
		if l.Bare {
			numbers[i] *= factor
		}
	}
	return c.Index, numbers, true
}
