package timetext

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const amount = `\d{1,9}(?:\.\d+)?\s*[a-z]+\s*`

var (
	agoForm      = regexp.MustCompile(`(?i)^((?:` + amount + `)+?)(?:\s+ago)?$`)
	relativeForm = regexp.MustCompile(`(?i)^(?:now)?\s*((?:[+-]\s*(?:` + amount + `)+)*)(?:/\s*([smhdwy]))?$`)
	termForm     = regexp.MustCompile(`(?i)([+-]?)\s*(\d+(?:\.\d+)?)\s*([a-z]+)`)
)

const day = 24 * time.Hour

// lengths has the units by their symbols. Days and longer units have these lengths only in fractions.
var lengths = map[string]time.Duration{
	"ms": time.Millisecond, "s": time.Second, "m": time.Minute, "h": time.Hour,
	"d": day, "w": 7 * day, "M": 30 * day, "y": 365 * day,
}

// symbols has the symbols of the units by their names.
var symbols = map[string]string{
	"sec": "s", "second": "s", "min": "m", "minute": "m", "hr": "h", "hour": "h",
	"day": "d", "week": "w", "month": "M", "year": "y",
}

// relative reads "now-1h30m/d", "-2h", "2h" and "2 hours ago".
func relative(text string, now time.Time, end bool) (time.Time, bool) {
	if m := agoForm.FindStringSubmatch(text); m != nil {
		text = "-" + m[1]
	}
	m := relativeForm.FindStringSubmatch(text)
	if m == nil || text == "" {
		return time.Time{}, false
	}
	at, sign := now, 1.0
	for _, term := range termForm.FindAllStringSubmatch(m[1], -1) {
		switch term[1] {
		case "-":
			sign = -1
		case "+":
			sign = 1
		}
		n, err := strconv.ParseFloat(term[2], 64)
		unit, ok := unitOf(term[3])
		if err != nil || !ok || n*float64(lengths[unit]) >= math.MaxInt64 {
			return time.Time{}, false
		}
		at = move(at, sign*n, unit)
	}
	if unit, rounded := unitOf(m[2]); rounded {
		if at = startOf(at, unit); end {
			at = move(at, 1, unit)
		}
	}
	return at, true
}

// unitOf returns the symbol of the unit that a word names. Only the symbol "M" depends on its case.
func unitOf(word string) (string, bool) {
	if word != "M" {
		word = strings.ToLower(word)
	}
	if _, ok := lengths[word]; ok {
		return word, true
	}
	symbol, ok := symbols[strings.TrimSuffix(word, "s")]
	return symbol, ok
}

// move adds n units to a time. Whole days and longer units follow the calendar, so a day may have 23 hours.
func move(at time.Time, n float64, unit string) time.Time {
	if lengths[unit] < day || n != math.Trunc(n) {
		return at.Add(time.Duration(n * float64(lengths[unit])))
	}
	months := int(n)
	switch unit {
	case "d", "w":
		return at.AddDate(0, 0, int(n)*int(lengths[unit]/day))
	case "y":
		months *= 12
	}
	// A month before March 31 is the last day of February.
	return at.AddDate(0, months, min(0, daysIn(at.Year(), at.Month()+time.Month(months))-at.Day()))
}

func daysIn(year int, month time.Month) int {
	return time.Date(year, month+1, 0, 0, 0, 0, 0, time.UTC).Day()
}

// startOf returns the start of the unit that contains a time. Weeks begin on Monday.
func startOf(at time.Time, unit string) time.Time {
	year, month, date := at.Date()
	switch unit {
	case "s", "m":
		return at.Truncate(lengths[unit])
	case "h":
		return at.Truncate(time.Minute).Add(-time.Duration(at.Minute()) * time.Minute)
	case "w":
		date -= (int(at.Weekday()) + 6) % 7
	case "M":
		date = 1
	case "y":
		month, date = time.January, 1
	}
	return time.Date(year, month, date, 0, 0, 0, 0, at.Location())
}
