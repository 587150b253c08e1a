package logfile

import (
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"logstore/pkg/format/logline"
)

const (
	// writeDelay is how far the last line of a file may be from the file's last change, if that change wrote the line.
	writeDelay = time.Minute
	// zoneError is the most by which a wrong zone moves lines into the future.
	zoneError = 14 * time.Hour
)

var (
	// yearFirstDate matches 2025-03-14, 2025/3/14, 2025年3月14日 and 20250314, which a time of day may follow.
	yearFirstDate = regexp.MustCompile(`(?:^|\D)(20\d\d)` +
		`(?:[-_./年](\d\d?)[-_./月](\d\d?)|[-_/]?(\d\d)/?(\d\d)(?:\d\d){0,3})(?:\D|$)`)
	// yearLastDate matches 14-03-2025 and 03.14.2025.
	yearLastDate = regexp.MustCompile(`(?:^|\D)(\d\d?)[-_.](\d\d?)[-_.](20\d\d)(?:\D|$)`)
	// logrotateDate matches the end of the names that logrotate's dateext gives, such as app.log-20250314.gz.
	logrotateDate = regexp.MustCompile(`\.[a-z]+-20\d{6}(\.[a-z]\w+)?$`)
)

// namedDay returns the day that the path of a file names, at midnight in UTC: in the file's name, or else in the name
// of its directory, or spread over several directories. It returns the zero time if there is no such day.
func namedDay(path string, order DateOrder) time.Time {
	elements := strings.Split(filepath.ToSlash(filepath.Clean(path)), "/")
	name := len(elements) - 1
	// A date must end in the name or in the directory. One that is higher up is rather the date of a deployment.
	for _, text := range []string{
		elements[name],
		strings.Join(elements[max(0, name-1):], "/"),
		spreadDate.FindString(strings.Join(elements, "/")),
	} {
		if day := dayIn(text, order); !day.IsZero() {
			return day
		}
	}
	return time.Time{}
}

// spreadDate matches the end of a path such as 2025/03/14/app.log, 2025/03/14.log or 2025-03/14/app.log.
var spreadDate = regexp.MustCompile(`(^|/)20\d\d[-_/]?\d\d?/\d\d?[/._-][^/]*$`)

// dayIn returns the first date in a text, or the zero time. A date whose day and month could be swapped needs an order.
func dayIn(text string, order DateOrder) time.Time {
	if m := yearFirstDate.FindStringSubmatch(text); m != nil {
		return validDay(m[1], m[2]+m[4], m[3]+m[5])
	}
	m := yearLastDate.FindStringSubmatch(text)
	if m == nil {
		return time.Time{}
	}

	dayFirst, monthFirst := validDay(m[3], m[2], m[1]), validDay(m[3], m[1], m[2])
	switch {
	case dayFirst.IsZero():
		return monthFirst
	case monthFirst.IsZero(), monthFirst.Equal(dayFirst), order == logline.DayMonthYear:
		return dayFirst
	case order == logline.MonthDayYear:
		return monthFirst
	}
	return time.Time{}
}

func validDay(year, month, day string) time.Time {
	at, _ := time.Parse("2006 1 2", year+" "+month+" "+day) // The time is zero if there is no such day.
	return at
}

// settleFirstDay finds the day of the first line of a file whose times have no date. The reader r has read the whole
// file, and its clock has passed so many midnights.
//
// The file's last change tells the day of the last line, but only in an original: a copy has the time of copying. So
// the day in the name counts, unless the last change evidently wrote the last line, or the named day would put lines
// after that change. The second is so if a file is named after the day of its rotation.
func (o *Options) settleFirstDay(path string, r *Reader, midnights int) {
	zone := r.clock.zone
	changed := r.opts.Latest.In(zone)
	lastLineOn := func(day time.Time) time.Time {
		hour, minute, second := r.clock.day.Clock()
		return time.Date(day.Year(), day.Month(), day.Day(), hour, minute, second, 0, zone)
	}

	last := lastLineOn(changed)
	if last.Truncate(time.Minute).Sub(changed) > writeDelay {
		last = lastLineOn(changed.AddDate(0, 0, -1)) // The file changed after midnight, but without a new line.
	}
	o.firstDay = last.AddDate(0, 0, -midnights)

	named := namedDay(path, o.Order)
	isOriginal := changed.Sub(last) < writeDelay
	if named.IsZero() || isOriginal {
		return
	}
	if logrotateDate.MatchString(path) {
		named = named.AddDate(0, 0, -midnights) // Logrotate names the day on which the file ends.
	}
	if lastLineOn(named.AddDate(0, 0, midnights)).Sub(changed) <= zoneError {
		o.firstDay, o.dayNamed = named, true
	}
}
