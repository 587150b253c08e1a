package search

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/english"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
)

// The units of columns, besides those of timeUnits.
const (
	UnitBytes = "bytes"
	// UnitRatio is a share from 0 to 1.
	UnitRatio = "ratio"
	// UnitTimestamp is a time in seconds since 1970.
	UnitTimestamp = "timestamp"
	// UnitTime is a time as text, in RFC 3339.
	UnitTime = "time"
	// UnitSeconds is that of a duration in seconds.
	UnitSeconds = "seconds"
)

var timeUnits = map[string]time.Duration{
	UnitSeconds:    time.Second,
	"milliseconds": time.Millisecond,
	"microseconds": time.Microsecond,
	"nanoseconds":  time.Nanosecond,
}

// nameOfUnit returns the key of a length in timeUnits, or "".
func nameOfUnit(unit time.Duration) string {
	for name, length := range timeUnits {
		if length == unit {
			return name
		}
	}
	return ""
}

func scaleOf(field string) searchexpr.Scale {
	name := searchexpr.NameOf(field)
	return name.Scale()
}

// unitOfName returns the unit that the name of a field gives its bare numbers, or "".
func unitOfName(field string) string {
	scale := scaleOf(field)
	if name := nameOfUnit(scale.Time); name != "" {
		return name
	}
	if scale.Bytes == 1 {
		return UnitBytes
	}
	return ""
}

// unitIn returns the unitLabel of a series. A bare 0 fits any unit, if the series has its valueLabel.
func unitIn(series labels.Labels) string {
	unit := series.Get(unitLabel)
	if unit == searchexpr.Plain.String() && series.Get(valueLabel) == "0" {
		return syntax.AnyUnit
	}
	return unit
}

// linesByUnit returns the lines of each result of unitIn.
func linesByUnit(counts engine.Vector) map[string]int {
	lines := map[string]int{}
	for i := range counts {
		lines[unitIn(counts[i].Labels)] += int(counts[i].Points[0].V)
	}
	return lines
}

// unitOf returns the unit that all numbers of a field have, or "", given the lines of each unitLabel. It adds notes on
// the values that are left out, and on numbers that cannot be compared.
func (r *run) unitOf(field string, counts engine.Vector) string {
	lines := linesByUnit(counts)
	if n := lines[searchexpr.NoNumber]; n > 0 {
		r.advice.note(fmt.Sprintf("Skipped %s where %q is not a number.", english.Plural(n, "line"), field))
	}
	if _, _, mixed := kindsOf(field, lines); mixed {
		r.mixed = append(r.mixed, field)
	}
	// Lines that are only sorted show no converted number.
	if isDuration(field) && len(durationUnits(lines)) > 1 && r.pipes.IsTable() {
		r.converted = true
		r.advice.note("The durations have different units, so they are all converted to seconds.")
	}
	return r.advice.commonUnit(field, lines)
}

// commonUnit returns the unit that all numbers of a field have, given the lines of each unit, or else adds a note.
func (a *Advice) commonUnit(field string, lines map[string]int) string {
	unit, kinds, mixed := kindsOf(field, lines)
	if !mixed {
		return unit
	}
	a.note(fmt.Sprintf("The field %q contains %s, so its values may not be comparable. Durations are converted to "+
		"seconds and sizes to bytes, and other numbers stay as written. Search one service at a time.",
		field, strings.Join(kinds, " and ")))
	return ""
}

// kindsOf names the kinds of numbers that a field has, and returns their unit unless they are mixed.
func kindsOf(field string, lines map[string]int) (unit string, kinds []string, mixed bool) {
	if isDuration(field) {
		unit = unitOfDurations(lines)
	} else if lines[syntax.AnyUnit] > 0 {
		unit = unitOfName(field)
	}
	for written, noun := range [...]string{"numbers without a unit", "durations", "sizes"} {
		own := searchexpr.Unit(written).String()
		if lines[own] == 0 {
			continue
		}
		kinds = append(kinds, noun)
		if searchexpr.Unit(written) == searchexpr.Plain {
			own = unitOfName(field)
		}
		mixed, unit = mixed || (len(kinds) > 1 && own != unit), own
	}
	return unit, kinds, mixed
}

// unitOfDurations returns the unit of a column of durations. Bare numbers of one unit keep their digits, because
// scripts read them and where compares them. All other columns are in seconds.
func unitOfDurations(lines map[string]int) string {
	if found := durationUnits(lines); len(found) == 1 {
		return found[0]
	}
	return UnitSeconds
}

// durationUnits returns the units that some durations would have as columns of their own.
func durationUnits(lines map[string]int) (found []string) {
	for name, length := range timeUnits {
		if lines[logline.SymbolOf(length)] > 0 {
			found = append(found, name)
		}
	}
	return found
}

// Texts returns the cells of a row for reading: figures are rounded, and have their units.
func (t *Result) Texts(row Row, zone *time.Location) []string {
	var cells []string
	for i, cell := range row.Cells() {
		if text, ok := cell.(string); ok {
			cells = append(cells, text)
			continue
		}
		c, v := &t.Columns[i], math.NaN()
		if number, ok := cell.(float64); ok {
			v = number
		}
		text := format(v, c.Unit, zone)
		// Rounding would make the bounds of narrow buckets equal.
		if first, last := places(v); c.LogQL == "" && first-last >= 4 {
			text = strings.TrimSpace(strconv.FormatFloat(v, 'f', -1, 64) + " " + c.Unit)
		}
		cells = append(cells, text)
	}
	return cells
}

func format(v float64, unit string, zone *time.Location) string {
	rounded := func(v float64, digits int) string {
		if math.Abs(v) >= math.Pow10(digits) {
			return strconv.FormatFloat(v, 'f', 0, 64)
		}
		return strconv.FormatFloat(v, 'g', digits, 64)
	}
	seconds := v * timeUnits[unit].Seconds()
	switch size := math.Abs(seconds); {
	case math.IsNaN(v):
		return "-"
	case unit == UnitRatio:
		digits := 3
		for v < 1 && digits < 15 && rounded(100*v, digits) == "100" { // Nearly all is not all.
			digits++
		}
		return rounded(100*v, digits) + "%"
	case unit == UnitTimestamp:
		return time.UnixMicro(int64(math.Round(v * 1e6))).In(zone).Format("2006-01-02T15:04:05.000Z07:00")
	case unit == UnitBytes:
		prefixes := []string{"", "k", "M", "G", "T"}
		for ; math.Abs(v) >= 1000 && len(prefixes) > 1; prefixes = prefixes[1:] {
			v /= 1000
		}
		return rounded(v, 4) + prefixes[0] + "B"
	case timeUnits[unit] == 0:
		return rounded(v, 6)
	case size >= 1 || size == 0:
		return rounded(seconds, 4) + "s"
	case size >= 1e-3:
		return rounded(seconds*1e3, 4) + "ms"
	}
	return rounded(seconds*1e6, 4) + "µs"
}
