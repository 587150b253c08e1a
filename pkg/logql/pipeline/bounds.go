package pipeline

import (
	"math"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/syntax"
)

// The skip index of a block has the least and the greatest value of each numeric field. These bounds hold for a
// conversion only if it reads every value of the field in the block, and none as NaN. So where they hold, no comparison
// or unwrap of the field sets an error. Entries without the field fail every comparison and yield no sample, whatever
// error they have.
//
// Bounds rule out blocks (bounds_guard.go), and answer some aggregations (bounds_summary.go).

// readings has the bit of each conversion for which bounds are stored.
var readings = map[string]skipindex.Readings{
	"":                 skipindex.AsNumber,
	"duration":         skipindex.AsDuration,
	"duration_seconds": skipindex.AsDuration,
	"bytes":            skipindex.AsBytes,
}

// setBounds gives a numeric field its bounds in a block of so many entries, unless the conversion of its kind fails for
// some value.
func (f *collected) setBounds(entries int) {
	b, convert := skipindex.Bounds{Readings: skipindex.AsNumber, Missing: entries - f.Lines}, parseNumber
	switch f.Kind {
	case skipindex.Int:
		b.Readings |= skipindex.AsBytes // Digits alone are also a size.
	case skipindex.Duration:
		b.Readings, convert = skipindex.AsDuration, syntax.ParseSeconds
	case skipindex.ByteSize:
		b.Readings, convert = skipindex.AsBytes, syntax.ParseSize
	}

	var least, greatest float64
	for i := range f.values.Values() {
		value := f.values.Value(i + 1)
		v, err := convert(value)
		if err != nil || math.IsNaN(v) {
			return
		}
		if f.Kind == skipindex.Int && decimalKind(value) != skipindex.Int {
			b.Readings = skipindex.AsNumber
		}
		if i == 0 || v < least {
			least, b.Least = v, value
		}
		if i == 0 || v > greatest {
			greatest, b.Greatest = v, value
		}
	}
	f.Bounds, f.Extremes = b.Encode(), [2]float64{least, greatest}
}

// bounds returns the bounds of the values that a parser yields for a label in a block. The label is Absent if no line
// has a value. Nothing is known of a block with lines that the parser of a query may read differently.
func (want *storedField) bounds(b *skipindex.Block) (skipindex.Bounds, skipindex.Presence) {
	if want.Parser == skipindex.JSON {
		if b.Coverage(skipindex.JSON) == skipindex.Listed && !want.byPath {
			return skipindex.Bounds{}, skipindex.Absent
		}
		problems, presence := b.Field(skipindex.JSON, skipindex.Problems)
		if presence != skipindex.Absent && (problems.Column == nil || want.readsLines(problems.Column)) {
			return skipindex.Bounds{}, skipindex.Unknown
		}
	}
	f, presence := b.FieldBounds(want.Parser, want.Name)
	switch {
	case presence != skipindex.Present:
		return skipindex.Bounds{}, presence
	case want.byPath && (f.Irregular || f.Path != want.Path):
		return skipindex.Bounds{}, skipindex.Unknown
	}
	return skipindex.DecodeBounds(f.Bounds, b.Entries), skipindex.Present
}

// numberRange has the least and the greatest of some numbers.
type numberRange struct{ least, greatest float64 }

// rangeOf converts bounds. ok is false if they do not hold for the conversion.
func rangeOf(b *skipindex.Bounds, conversion string) (r numberRange, ok bool) {
	if b.Readings&readings[conversion] == 0 {
		return r, false
	}
	convert := conversions[conversion]
	least, leastErr := convert(b.Least)
	greatest, greatestErr := convert(b.Greatest)
	return numberRange{least, greatest}, leastErr == nil && greatestErr == nil
}

// judge returns whether a comparison keeps all numbers of the range, or none.
func (r numberRange) judge(f *syntax.NumberFilter) (all, none bool) {
	low, high := compare(f, r.least), compare(f, r.greatest)
	if low != high || (r.least < f.Value && f.Value < r.greatest) {
		return false, false
	}
	return low, !low
}
