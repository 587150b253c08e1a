package timetext

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

const (
	monthNames   = "jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec"
	weekdayNames = "sun|mon|tue|wed|thu|fri|sat"
)

var (
	fieldName    = regexp.MustCompile(`^\w+=`)
	decimalComma = regexp.MustCompile(`(:\d\d),(\d)`)
	punctuation  = regexp.MustCompile(`["'\[\](),]+`)

	epochForm      = regexp.MustCompile(`^(\d{9,19})(?:\.(\d+))?$`)
	yearFirstForm  = regexp.MustCompile(`(?i)\b(\d{4})[-/.](\d\d?)[-/.](\d\d?)(?:[T_]|\b)`)
	dayFirstForm   = regexp.MustCompile(`(?i)\b(\d\d?)[-/ ](` + monthNames + `)[a-z]*[-/ ](\d{4})(?::|\b)`)
	monthFirstForm = regexp.MustCompile(`(?i)\b(` + monthNames + `)[a-z]*\.? +(\d\d?)\b`)
	yearForm       = regexp.MustCompile(`\s(\d{4})(?:\s|$)`)
	namedDayForm   = regexp.MustCompile(`(?i)\b(today|yesterday|tomorrow)\b`)
	weekdayForm    = regexp.MustCompile(`(?i)\b(` + weekdayNames + `)[a-z]*\b`)
	clockForm      = regexp.MustCompile(`(?i)\b(\d\d?):(\d\d)(?::(\d\d)(?:\.(\d+))?)?\s*([ap]m\b)?`)
	offsetForm     = regexp.MustCompile(`\s([+-])(\d\d):?(\d\d)?(?:\s|$)`)
)

// zoneHours has the offsets of common zones by their abbreviations.
var zoneHours = map[string]int{
	"z": 0, "utc": 0, "gmt": 0, "cet": 1, "cest": 2, "eet": 2, "eest": 3,
	"est": -5, "edt": -4, "cst": -6, "cdt": -5, "mst": -7, "mdt": -6, "pst": -8, "pdt": -7,
}

// remainder is the part of a text that has not been read yet.
type remainder string

// take removes the first match of a form and returns its submatches, or nil.
func (r *remainder) take(form *regexp.Regexp) []string {
	m := form.FindStringSubmatch(string(*r))
	if m != nil {
		at := form.FindStringIndex(string(*r))
		*r = (*r)[:at[0]] + " " + (*r)[at[1]:]
	}
	return m
}

// date is a day of the calendar.
type date struct {
	year  int
	month time.Month
	day   int
	// named is false if the text has no date, which means today.
	named bool
	// yearless is true if the text has a month but no year.
	yearless bool
}

// absolute reads a date, a time of day or both, in any order in which logs have them.
func absolute(text string, now time.Time, end bool) (time.Time, bool) {
	text = decimalComma.ReplaceAllString(fieldName.ReplaceAllString(text, ""), "$1.$2")
	rest := remainder(strings.TrimSpace(punctuation.ReplaceAllString(text, " ")))
	if m := rest.take(epochForm); m != nil {
		return sinceEpoch(m[1], m[2])
	}
	d := rest.date(now)
	if d.month < time.January || d.month > time.December || d.day < 1 || d.day > daysIn(d.year, d.month) {
		return time.Time{}, false
	}
	clock := rest.take(clockForm)
	zone := now.Location()
	if clock != nil {
		zone = rest.zone(zone)
	}
	if clock == nil && !d.named || strings.TrimSpace(string(rest)) != "" {
		return time.Time{}, false
	}
	if clock == nil {
		clock = []string{"", "0", "0", "", "", ""}
		if end {
			clock[1] = "24"
		}
	}
	hour, minute, second := number(clock[1]), number(clock[2]), number(clock[3])
	if hour > 24 || minute > 59 || second > 60 {
		return time.Time{}, false
	}
	switch strings.ToLower(clock[5]) {
	case "am":
		hour %= 12
	case "pm":
		hour = hour%12 + 12
	}
	at := time.Date(d.year, d.month, d.day, hour, minute, second, nanoseconds(clock[4]), zone)
	if d.yearless && at.After(now.Add(day)) {
		at = at.AddDate(-1, 0, 0)
	}
	return at, true
}

// date takes the date. A weekday without a date is the last day of that name, which may be today.
func (r *remainder) date(now time.Time) date {
	on := func(t time.Time) date { return date{year: t.Year(), month: t.Month(), day: t.Day(), named: true} }
	weekday := r.take(weekdayForm)
	if m := r.take(yearFirstForm); m != nil {
		return date{year: number(m[1]), month: time.Month(number(m[2])), day: number(m[3]), named: true}
	}
	if m := r.take(dayFirstForm); m != nil {
		return date{year: number(m[3]), month: monthOf(m[2]), day: number(m[1]), named: true}
	}
	if m := r.take(monthFirstForm); m != nil {
		d := date{year: now.Year(), month: monthOf(m[1]), day: number(m[2]), named: true, yearless: true}
		if year := r.take(yearForm); year != nil {
			d.year, d.yearless = number(year[1]), false
		}
		return d
	}
	if m := r.take(namedDayForm); m != nil {
		return on(now.AddDate(0, 0, map[string]int{"yesterday": -1, "tomorrow": 1}[strings.ToLower(m[1])]))
	}
	if weekday != nil {
		return on(now.AddDate(0, 0, -(int(now.Weekday())-position(weekdayNames, weekday[1])+7)%7))
	}
	return date{year: now.Year(), month: now.Month(), day: now.Day()}
}

// zone takes an offset, the abbreviation of a zone, or both. It returns local if the text has neither.
func (r *remainder) zone(local *time.Location) *time.Location {
	offset := r.take(offsetForm)
	if hours, ok := zoneHours[strings.ToLower(strings.TrimSpace(string(*r)))]; ok {
		*r, local = "", time.FixedZone("", hours*3600)
	}
	if offset == nil {
		return local
	}
	return time.FixedZone("", number(offset[1]+"1")*(number(offset[2])*3600+number(offset[3])*60))
}

// sinceEpoch reads seconds, milliseconds, microseconds or nanoseconds since 1970, told apart by their length.
func sinceEpoch(digits, fraction string) (time.Time, bool) {
	n, err := strconv.ParseInt(digits, 10, 64)
	switch {
	case err != nil:
		return time.Time{}, false
	case len(digits) <= 11:
		return time.Unix(n, int64(nanoseconds(fraction))), true
	case len(digits) <= 14:
		return time.UnixMilli(n), true
	case len(digits) <= 17:
		return time.UnixMicro(n), true
	}
	return time.Unix(0, n), true
}

// number returns the value of some digits that a form has matched, and 0 if there are none.
func number(digits string) int {
	n, _ := strconv.Atoi(digits)
	return n
}

// nanoseconds returns the value of the digits behind the decimal point of a second.
func nanoseconds(fraction string) int { return number((fraction + "000000000")[:9]) }

func monthOf(name string) time.Month { return time.Month(position(monthNames, name) + 1) }

// position returns the index of a name of three letters in a list of alternatives.
func position(names, name string) int {
	return strings.Index(names, strings.ToLower(name)) / len("jan|")
}
