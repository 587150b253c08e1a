package epoch

import (
	"math"
	"time"
)

// Unit is a unit in which programs count time since 1970.
type Unit struct {
	// Name is the plural, such as "milliseconds".
	Name string
	// Length is the duration of one unit.
	Length time.Duration
}

// units are ascending by the magnitude of a present time.
var units = []Unit{
	{Name: "seconds", Length: time.Second},
	{Name: "milliseconds", Length: time.Millisecond},
	{Name: "microseconds", Length: time.Microsecond},
	{Name: "nanoseconds", Length: time.Nanosecond},
}

// UnitOf returns the unit in which a number is a time between the years 2001 and 2286: seconds for 10 digits,
// milliseconds for 13, microseconds for 16 and nanoseconds for 19. ok is false for all other numbers.
func UnitOf(number float64) (unit Unit, ok bool) {
	for _, u := range units {
		if perSecond := float64(time.Second / u.Length); number >= 1e9*perSecond && number < 1e10*perSecond {
			return u, true
		}
	}
	return Unit{}, false
}

// Nanos converts a count that is not negative to nanoseconds. It saturates on overflow.
func (u Unit) Nanos(count int64) int64 {
	if count > math.MaxInt64/int64(u.Length) {
		return math.MaxInt64
	}
	return count * int64(u.Length)
}
