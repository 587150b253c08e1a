package search

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/internal/english"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/searchexpr"
)

// The units of columns, besides those of timeUnits.
const (
	UnitBytes = "bytes"
	// UnitRatio is a share from 0 to 1.
	UnitRatio = "ratio"
	// UnitTimestamp is a time in seconds since 1970.
	UnitTimestamp = "timestamp"
)

var timeUnits = map[string]time.Duration{
	"seconds":      time.Second,
	"milliseconds": time.Millisecond,
	"microseconds": time.Microsecond,
	"nanoseconds":  time.Nanosecond,
}

func scaleOf(field string) searchexpr.Scale {
	name := searchexpr.NameOf(field)
	return name.Scale()
}

// unitOfName returns the unit that the name of a field gives its bare numbers, or "".
func unitOfName(field string) string {
	scale := scaleOf(field)
	for name, length := range timeUnits {
		if length == scale.Time {
			return name
		}
	}
	if scale.Bytes == 1 {
		return UnitBytes
	}
	return ""
}

// unitOf returns the unit that all numbers of a field have, or "", given the lines of each unitLabel. It adds notes on
// the values that are left out, and on numbers that cannot be compared.
func (r *run) unitOf(field string, counts engine.Vector) string {
	lines := map[string]int{}
	for i := range counts {
		lines[counts[i].Labels.Get(unitLabel)] += int(counts[i].Points[0].V)
	}
	name := searchexpr.Quote(field)
	if n := lines[searchexpr.NoNumber]; n > 0 {
		r.out.note(fmt.Sprintf("Left out: %s whose %s is no number.", english.Plural(n, "line"), name))
	}
	if lines[""] > 0 && len(lines) == 1 {
		r.out.noteMissing(field)
	}
	return r.out.commonUnit(field, lines)
}

// commonUnit returns the unit that all numbers of a field have, given the lines of each unitLabel, or else adds a note.
func (t *Translation) commonUnit(field string, lines map[string]int) (unit string) {
	var kinds []string
	mixed := false
	for written, noun := range [...]string{"bare numbers", "durations", "sizes"} {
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
	if mixed {
		t.mixed = append(t.mixed, field)
		t.note(fmt.Sprintf("%s has %s. Durations count in seconds, sizes in bytes and bare numbers as written, "+
			"so they may not be comparable. Search one service at a time.",
			searchexpr.Quote(field), strings.Join(kinds, " and ")))
		return ""
	}
	return unit
}

// Texts returns the cells of a row for reading: figures are rounded, and have their units.
func (t *Result) Texts(row Row, zone *time.Location) []string {
	cells := slices.Clone(row.Group)
	for _, v := range row.Figures {
		c := &t.Columns[len(cells)]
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
