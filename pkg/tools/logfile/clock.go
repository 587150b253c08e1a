package logfile

import (
	"time"

	"logstore/pkg/format/logline"
)

// clock converts stamps to timestamps, and infers missing parts: the zone, the year, the day.
type clock struct {
	zone *time.Location
	// latest is when the file was last written: none of its lines is newer. It is zero for a text that grows.
	latest time.Time
	// day is that of times without a date; it advances when the time of day starts over.
	day  time.Time
	last int64
	// wall is the last timestamp as if it were in UTC, or 0 if that timestamp has a zone of its own.
	wall int64
	// restored is set if day continues from an earlier reader, which has told how it was inferred.
	restored bool

	// The last hour of the zone is cached, since most lines have the same as the line before.
	hour      [4]int
	hourStart int64
	repeated  bool // daylight saving time ends in this hour, so it occurs twice

	// neighbor is the time of a line nearby whose year is known, or 0.
	neighbor int64
	// yearsBack is subtracted from inferred years. It falls where the lines pass the day of latest, and fewestYearsBack
	// is its minimum.
	yearsBack       int
	fewestYearsBack int
	// lastDay is the day of the last line whose year was inferred from latest, before yearsBack was subtracted.
	lastDay int64

	zoneGuessed, yearGuessed, dayGuessed bool
	// ambiguousZone is an abbreviation in the lines that several zones share, if zone is none of them.
	ambiguousZone string
}

// timestamp returns nanoseconds since 1970.
func (c *clock) timestamp(s *logline.Stamp) int64 {
	at := c.convert(s)
	if s.Epoch || s.Year != 0 || c.neighbor != 0 {
		c.neighbor = at
	}
	return at
}

func (c *clock) convert(s *logline.Stamp) int64 {
	c.wall = 0
	if s.Epoch {
		c.last = s.Unix
		return s.Unix
	}
	year, month, day := s.Year, s.Month, s.Day
	switch {
	case month == 0:
		c.dayGuessed = true
		year, month, day = c.dayOf(s)
	case year == 0 && c.neighbor != 0:
		year = nearestYear(c.neighbor, month, day)
	case year == 0:
		c.yearGuessed = true
		year = c.continuedYear(c.yearOf(s), month, day)
	}
	rest := int64(s.Minute*60+s.Second)*1e9 + int64(s.Nanos)
	wall := (daysSince1970(year, month, day)*86400+int64(s.Hour*3600))*1e9 + rest
	if s.Zoned {
		c.last = wall - int64(s.Offset)*1e9
		return c.last
	}
	c.zoneGuessed, c.wall = true, wall
	if hour := [4]int{year, month, day, s.Hour}; hour != c.hour || c.hourStart == 0 {
		c.hour = hour
		at := time.Date(year, time.Month(month), day, s.Hour, 0, 0, 0, c.zone)
		before, after := at.Add(-time.Hour), at.Add(time.Hour)
		if before.Hour() == at.Hour() {
			at = before
		}
		c.repeated = before.Hour() == s.Hour || after.Hour() == at.Hour()
		c.hourStart = at.UnixNano()
		if name, _ := at.Zone(); s.AmbiguousZone != "" && name != s.AmbiguousZone {
			c.ambiguousZone = s.AmbiguousZone
		}
	}
	at := c.hourStart + rest
	if second := c.hourStart + int64(time.Hour); c.repeated && c.last < second+int64(time.Hour) && (c.last >= second || at < c.last-int64(30*time.Minute)) {
		at += int64(time.Hour)
	}
	c.last = at
	return at
}

// yearOf returns the last year in which the time is not later than the last change of the file.
func (c *clock) yearOf(s *logline.Stamp) int {
	zone := c.zone
	if s.Zoned {
		zone = time.FixedZone("", s.Offset)
	}
	latest := c.latest
	if latest.IsZero() {
		latest = time.Now()
	}
	// A tolerance of one day: the clocks of two machines differ, and so do their zones.
	end := latest.Add(24 * time.Hour).In(zone)
	year := end.Year()
	if s.Month > int(end.Month()) || s.Month == int(end.Month()) && s.Day > end.Day() {
		year--
	}
	if s.Month == 2 && s.Day == 29 {
		for year%4 != 0 || year%100 == 0 && year%400 != 0 {
			year--
		}
	}
	return year
}

// continuedYear corrects the result of yearOf for a log that has lines before and after the day of latest, because it
// covers more than a year or was copied later. yearOf goes back by almost a year there, while the log goes on.
func (c *clock) continuedYear(year, month, day int) int {
	today := daysSince1970(year, month, day)
	switch step := today - c.lastDay; {
	case c.lastDay == 0 || c.latest.IsZero():
	case step < -320:
		c.yearsBack--
	case step >= 364: // Lines of two threads have swapped their places.
		c.yearsBack++
	}
	c.lastDay, c.fewestYearsBack = today, min(c.fewestYearsBack, c.yearsBack)
	return year - c.yearsBack
}

// nearestYear returns the year in which a day is nearest to a timestamp.
func nearestYear(timestamp int64, month, day int) int {
	year := time.Unix(0, timestamp).UTC().Year()
	switch distance := daysSince1970(year, month, day) - timestamp/(86400*1e9); {
	case distance > 183:
		return year - 1
	case distance < -183:
		return year + 1
	}
	return year
}

// dateLikeLast gives a time of day the date on which it is nearest to the last timestamp, if there is one.
func (c *clock) dateLikeLast(s *logline.Stamp) bool {
	if c.last == 0 {
		return false
	}
	last := time.Unix(0, c.last).In(c.zone)
	year, month, day := last.AddDate(0, 0, (last.Hour()-s.Hour)/13).Date()
	s.Year, s.Month, s.Day = year, int(month), day
	return true
}

// dayOf returns the day for a time without a date: the next one if the time of day went back by much.
func (c *clock) dayOf(s *logline.Stamp) (year, month, day int) {
	now := ((s.Hour*60+s.Minute)*60 + s.Second)
	was := ((c.day.Hour()*60+c.day.Minute())*60 + c.day.Second())
	if now < was-dayBreak {
		c.day = c.day.AddDate(0, 0, 1)
	}
	y, m, d := c.day.Date()
	c.day = time.Date(y, m, d, s.Hour, s.Minute, s.Second, 0, time.UTC)
	return y, int(m), d
}

// dayBreak is how many seconds a time of day goes back when a day ends; less is reordering between threads.
const dayBreak = 6 * 3600

// daysSince1970 counts the days of the Gregorian calendar.
func daysSince1970(year, month, day int) int64 {
	if month <= 2 {
		year--
		month += 12
	}
	return int64(365*year + year/4 - year/100 + year/400 + (153*(month-3)+2)/5 + day - 1 - 719468)
}
