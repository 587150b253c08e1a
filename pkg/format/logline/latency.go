package logline

import (
	"bytes"
	"math"
	"strconv"
	"time"
)

// Latency is how long the work of an entry took, and how that is known. Reader.Latency decides it for all features.
// The zero value is no duration.
type Latency struct {
	// Field is the name of the field, if there is one. Value is the duration as it is written there.
	Field []byte
	Value []byte
	// Number counts Unit. It is the number as written if Bare is set, which says that the value itself has no unit.
	Number float64
	Unit   time.Duration
	Bare   bool
	// Spaced is set in place of Bare if the word after the field is the unit.
	Spaced bool

	Source UnitSource
	Origin Origin
	Form   Form
	// IsStep is set if the name suggests one step of the work, or if a bare number with a better name was rejected.
	IsStep bool
	// Skipped is set if searches do not use the value, because it may mean something else or have another unit.
	Skipped bool
	// Compound is set if the field is an array or an object. The other members then describe its first value.
	Compound bool
	// Substitute, unless it is empty, is what the queries that name no unit read in place of an Absent duration.
	Substitute []byte
}

// UnitSource says how the unit of a duration is known. A greater source is more certain.
type UnitSource uint8

// The sources of units.
const (
	// NoUnit is the source of a value that is not a duration, such as a dash.
	NoUnit UnitSource = iota
	// Assumed means milliseconds, for lack of any evidence.
	Assumed
	// Known means that the format of the line, or an equal field beside the number, shows the unit.
	Known
	// Written means a unit in the value or in the name.
	Written
	// Stated means the label duration_unit.
	Stated
)

// Origin says where in its entry a duration was found.
type Origin uint8

// The origins of durations.
const (
	Nowhere Origin = iota
	// OwnField is the field duration, or the field that the label duration_field names.
	OwnField
	// RequestText is the text of an access log, and RequestField a field of an entry whose fields make up a request.
	RequestText
	RequestField
	// BesideRequest is a field beside the text of an access log.
	BesideRequest
	// Phrase is a sentence such as "Completed 200 OK in 12ms".
	Phrase
	// OtherField is any other field with a name like that of a duration.
	OtherField
	// RequestEnd is the integer at the end of an access log. It counts only with a stated unit.
	RequestEnd
)

// Form is the way in which a duration appears to the queries that name no unit, such as {{number "duration"}} and
// duration>500. Stored rules compare these numbers with thresholds, so knowing a unit does not change a form.
type Form uint8

// The forms.
const (
	// Absent is the form of a bare number that would be mistaken for milliseconds.
	Absent Form = iota
	AsWritten
	InSeconds
)

// Exists reports whether searches find a value under the name duration. It need not be a length of time.
func (l *Latency) Exists() bool { return l.Origin != Nowhere && !l.Skipped }

// HasLength reports whether searches compare the duration.
func (l *Latency) HasLength() bool { return l.Source != NoUnit && !l.Skipped }

// HasUnit reports whether the unit is more than an assumption.
func (l *Latency) HasUnit() bool { return l.Source > Assumed }

// HasGuessedUnit reports whether the unit of a field is neither written nor stated. An integer under a name of nginx
// has none of its own, since nginx always writes a fraction.
func (l *Latency) HasGuessedUnit() bool {
	isGuess := l.Source == Assumed || l.Source == Known || (l.Source == Written && l.lacksFraction())
	return isGuess && l.Origin != RequestText
}

// IsPartOfRequest reports whether the duration belongs to a request, and has a unit there.
func (l *Latency) IsPartOfRequest() bool {
	return l.Origin == RequestText || (l.Origin == RequestField && l.Source == Written && l.Form == InSeconds)
}

// In returns the length in a unit. It is exact to a nanosecond.
func (l *Latency) In(unit time.Duration) float64 {
	if unit == l.Unit && unit != time.Nanosecond {
		return l.Number
	}
	return math.Round(l.Number*float64(l.Unit)) / float64(unit)
}

// AppendText appends the value as it is written, or else as seconds that end in "s".
func (l *Latency) AppendText(dst []byte) []byte {
	switch {
	case !l.Exists():
		return dst
	case l.Origin == OwnField && l.Form == AsWritten:
		return append(dst, l.Value...)
	case l.Form == AsWritten || l.Number < 0 || l.In(time.Nanosecond) >= math.MaxInt64:
		return strconv.AppendFloat(dst, l.Number, 'f', -1, 64)
	}
	return append(appendSeconds(dst, l.length()), 's')
}

func (l *Latency) length() time.Duration { return time.Duration(l.In(time.Nanosecond)) }

// Restate gives a bare number the unit that its entry states, unless that unit is 0.
func (l *Latency) Restate(unit time.Duration) {
	if unit != 0 && l.Bare {
		l.Unit, l.Source = unit, Stated
		l.Skipped = (l.IsStep && l.Origin == OtherField) || l.isTimestamp(unit)
	}
}

// isTimestamp reports whether a number of some unit is a Unix time. Some loggers call such a time request_time, too.
func (l *Latency) isTimestamp(unit time.Duration) bool {
	const unixNanos = 1e18
	return l.Origin != OwnField && l.Number*float64(unit) >= unixNanos
}

// OwnLatency reads a value of the field duration, without a look at the rest of its entry.
func OwnLatency(value []byte) Latency {
	l := parseLatency(value)
	l.Origin, l.Form = OwnField, AsWritten
	return l
}

// parseLatency reads a number with or without a unit.
func parseLatency(value []byte) Latency {
	l := Latency{Value: value}
	value = bytes.TrimSpace(value)
	if last := at(value, len(value)-1); isDigit(last) || last == '.' {
		if number, err := strconv.ParseFloat(string(value), 64); err == nil {
			l.Number, l.Unit, l.Source, l.Bare = number, time.Millisecond, Assumed, true
		}
		return l
	}

	if bytes.IndexByte(value, ' ') >= 0 {
		value = bytes.ReplaceAll(value, []byte{' '}, nil)
	}
	if length, err := time.ParseDuration(string(withoutThousands(value, nil))); err == nil {
		l.Number, l.Unit, l.Source = float64(length), time.Nanosecond, Written
	}
	return l
}

// withoutThousands removes the commas from a value such as 2,401ms, whose unit may also be the next word. In 2,401s
// and 0,401ms the comma is more likely a decimal one, so these values stay as they are.
func withoutThousands(value, next []byte) []byte {
	end := digitsAt(value, 0)
	if end == 0 || end > 3 || value[0] == '0' || at(value, end) != ',' {
		return value
	}
	for at(value, end) == ',' && digitsAt(value, end+1) == 3 {
		end += len(",000")
	}
	if at(value, end) == '.' {
		end += 1 + digitsAt(value, end+1)
	}
	if end < len(value) {
		next = value[end:]
	}
	if unit := unitOf(next); unit == 0 || unit == time.Second {
		return value
	}
	return bytes.ReplaceAll(value, []byte{','}, nil)
}

// UnitTally judges the units of some durations of one service. Only notes and labels of figures depend on it.
type UnitTally struct {
	assumed     int
	small       int
	large       int
	hasFraction bool
	// contradicted is set by a number that is too large for milliseconds, or that is known to have another unit.
	contradicted bool
}

// Add counts a duration. A bare 0 fits any unit.
func (t *UnitTally) Add(l *Latency) {
	const fewSeconds, slowMilliseconds = 5, 10_000
	switch {
	case l.Source == Known && l.Origin != RequestText && l.Unit != time.Millisecond:
		t.contradicted = true
	case l.Source == Assumed && l.Number != 0:
		t.assumed++
		t.hasFraction = t.hasFraction || l.Number != math.Trunc(l.Number)
		t.contradicted = t.contradicted || l.Number >= ManyMilliseconds
		if l.Number < fewSeconds {
			t.small++
		} else if l.Number > slowMilliseconds {
			t.large++
		}
	}
}

// InDoubt reports whether milliseconds are assumed for numbers that look like another unit.
func (t *UnitTally) InDoubt() bool {
	likeSeconds := t.hasFraction && 2*t.small > t.assumed
	likeFinerUnit := 2*t.large > t.assumed
	return t.assumed > 0 && (t.contradicted || likeSeconds || likeFinerUnit)
}
