package search

import (
	"fmt"
	"sort"
	"strconv"
	"strings"
	"time"
)

const (
	oneDay  = 24 * time.Hour
	oneWeek = 7 * oneDay
)

// Zone is a time zone. The zero value is UTC.
type Zone struct {
	named *time.Location
	// offsets, if there is no name, are seconds east of UTC. The one at i+1 holds from the Unix second changes[i].
	offsets []int
	changes []int64
}

// ParseZone reads a name such as Europe/Berlin, or a result of OffsetsOf.
func ParseZone(text string) (z Zone, _ error) {
	invalid := fmt.Errorf("unknown time zone %.40q: use a name such as UTC or Europe/Berlin", text)
	list, isList := strings.CutPrefix(text, offsetsPrefix)
	if !isList {
		named, err := time.LoadLocation(text)
		if err != nil || named == time.Local {
			return z, invalid
		}
		return Zone{named: named}, nil
	}

	items := strings.Split(list, ",")
	for i, item := range items {
		switch n, err := strconv.ParseInt(item, 10, 64); {
		case err != nil, len(items)%2 == 0:
			return z, invalid
		case i%2 == 1:
			z.changes = append(z.changes, n)
		case n <= -int64(oneDay.Seconds()) || n >= int64(oneDay.Seconds()):
			return z, invalid
		default:
			z.offsets = append(z.offsets, int(n))
		}
	}
	return z, nil
}

const offsetsPrefix = "offsets:"

// OffsetsOf describes a zone around a time range by its offsets and the times at which they change. A program cannot
// always find the name of its local zone.
func OffsetsOf(zone *time.Location, start, end time.Time) string {
	at := start.AddDate(-1, 0, -2).In(zone) // The first interval may begin long before the range.
	_, offset := at.Zone()
	text := fmt.Sprint(offsetsPrefix, offset)
	for ; at.Before(end.Add(2 * oneDay)); at = at.Add(oneDay) {
		if _, next := at.Zone(); next != offset {
			change, _ := at.ZoneBounds()
			text, offset = fmt.Sprintf("%s,%d,%d", text, change.Unix(), next), next
		}
	}
	return text
}

// offsetAt returns how far the clocks are ahead of UTC at an instant. All times here are in nanoseconds.
func (z Zone) offsetAt(instant int64) int64 {
	at, seconds := time.Unix(0, instant), 0
	if z.named != nil {
		_, seconds = at.In(z.named).Zone()
	} else if z.offsets != nil {
		seconds = z.offsets[sort.Search(len(z.changes), func(i int) bool { return z.changes[i] > at.Unix() })]
	}
	return int64(seconds) * int64(time.Second)
}

// instantOf returns the first instant at which the clocks show a time, or at which they would have if they skip it.
func (z Zone) instantOf(wall int64) int64 {
	before, after := z.offsetAt(wall-int64(oneDay)), z.offsetAt(wall+int64(oneDay))
	if z.offsetAt(wall-before) != before && z.offsetAt(wall-after) == after {
		return wall - after
	}
	return wall - before
}

func (z Zone) format(instant int64) string {
	fixed := time.FixedZone("", int(z.offsetAt(instant)/int64(time.Second)))
	return time.Unix(0, instant).In(fixed).Format(time.RFC3339Nano)
}

// parse reads a date, or a date and a time, with or without an offset.
func (z Zone) parse(text string) (time.Time, bool) {
	text = strings.Replace(text, " ", "T", 1)
	for _, layout := range []string{time.DateOnly, "2006-01-02T15:04", "2006-01-02T15:04:05"} {
		if wall, err := time.Parse(layout, text); err == nil {
			return wall.Add(time.Duration(z.instantOf(wall.UnixNano()) - wall.UnixNano())), true
		}
	}
	at, err := time.Parse(time.RFC3339, text)
	return at, err == nil
}
