package logfile

import "time"

// clock converts stamps to timestamps, and infers missing parts: the zone, the year, the day.
type clock struct {
	zone *time.Location
	// latest is when the file was last written: none of its lines is newer. It is zero for a text that grows.
	latest time.Time
	// day is that of times without a date; it advances when the time of day starts over.
	day  time.Time
	last int64

	// The last hour of the zone is cached, since most lines have the same as the line before.
	hour      [4]int
	hourStart int64
	repeated  bool // daylight saving time ends in this hour, so it occurs twice

	zoneGuessed, yearGuessed, dayGuessed bool
}

// timestamp returns nanoseconds since 1970.
func (c *clock) timestamp(s *stamp) int64 {
	if s.epoch {
		c.last = s.unix
		return s.unix
	}
	year, month, day := s.year, s.month, s.day
	switch {
	case month == 0:
		c.dayGuessed = true
		year, month, day = c.dayOf(s)
	case year == 0:
		c.yearGuessed = true
		year = c.yearOf(s)
	}
	rest := int64(s.minute*60+s.sec)*1e9 + int64(s.nanos)
	if s.zoned {
		c.last = (daysSince1970(year, month, day)*86400+int64(s.hour*3600-s.offset))*1e9 + rest
		return c.last
	}
	c.zoneGuessed = true
	if hour := [4]int{year, month, day, s.hour}; hour != c.hour || c.hourStart == 0 {
		c.hour = hour
		at := time.Date(year, time.Month(month), day, s.hour, 0, 0, 0, c.zone)
		before, after := at.Add(-time.Hour), at.Add(time.Hour)
		if before.Hour() == at.Hour() {
			at = before
		}
		c.repeated = before.Hour() == s.hour || after.Hour() == at.Hour()
		c.hourStart = at.UnixNano()
	}
	at := c.hourStart + rest
	if second := c.hourStart + int64(time.Hour); c.repeated && c.last < second+int64(time.Hour) && (c.last >= second || at < c.last-int64(30*time.Minute)) {
		at += int64(time.Hour)
	}
	c.last = at
	return at
}

// yearOf returns the last year in which the time is not later than the last change of the file.
func (c *clock) yearOf(s *stamp) int {
	zone := c.zone
	if s.zoned {
		zone = time.FixedZone("", s.offset)
	}
	latest := c.latest
	if latest.IsZero() {
		latest = time.Now()
	}
	// A tolerance of one day: the clocks of two machines differ, and so do their zones.
	end := latest.Add(24 * time.Hour).In(zone)
	year := end.Year()
	if s.month > int(end.Month()) || s.month == int(end.Month()) && s.day > end.Day() {
		year--
	}
	if s.month == 2 && s.day == 29 {
		for year%4 != 0 || year%100 == 0 && year%400 != 0 {
			year--
		}
	}
	return year
}

// dayOf returns the day for a time without a date: the next one if the time of day went back by much.
func (c *clock) dayOf(s *stamp) (year, month, day int) {
	now := ((s.hour*60+s.minute)*60 + s.sec)
	was := ((c.day.Hour()*60+c.day.Minute())*60 + c.day.Second())
	if now < was-dayBreak {
		c.day = c.day.AddDate(0, 0, 1)
	}
	y, m, d := c.day.Date()
	c.day = time.Date(y, m, d, s.hour, s.minute, s.sec, 0, time.UTC)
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
