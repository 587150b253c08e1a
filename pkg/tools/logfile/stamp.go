package logfile

import "bytes"

// DateOrder is the order of day, month and year in dates such as 03/04/2025.
type DateOrder uint8

// The orders. With OrderUnknown it is inferred from the dates.
const (
	OrderUnknown DateOrder = iota
	DayMonthYear
	MonthDayYear
	YearMonthDay
)

// stamp is a parsed timestamp of a line, which may lack parts.
type stamp struct {
	year, month, day         int // month 0: a time of day alone; year 0: a date without its year
	hour, minute, sec, nanos int
	zoned                    bool
	offset                   int // seconds east of UTC, if zoned
	epoch                    bool
	unix                     int64 // nanoseconds since 1970, if epoch
	// slashed is a date whose order of day and month is unknown.
	slashed slashed
	open    bool
}

// scanStamp reads a timestamp at the beginning of b and returns its length, 0 if there is none.
func scanStamp(b []byte, order DateOrder) (s stamp, n int) {
	if len(b) < 8 {
		return s, 0
	}
	if !isDigit(b[0]) {
		return scanNamed(b)
	}
	switch digits := countDigits(b); digits {
	case 1, 2:
		return scanShort(b, digits, order)
	case 4:
		return scanYear(b)
	case 6: // 250314  8:15:01, as MySQL wrote it
		if b[6] != ' ' {
			return s, 0
		}
		s.year, s.month, s.day = 2000+number(b[:2]), number(b[2:4]), number(b[4:6])
		return s.withClock(b, 6)
	case 8, 14: // 20250314T081501, 20250314 08:15:01, 20250314081501
		s.year, s.month, s.day = number(b[:4]), number(b[4:6]), number(b[6:8])
		if digits == 14 {
			return s.withCompactClock(b, 8)
		}
		if len(b) > 15 && countDigits(b[9:]) == 6 {
			return s.withCompactClock(b, 9)
		}
		return s.withClock(b, 8)
	case 10, 13, 16, 19:
		return scanEpoch(b, digits)
	}
	return s, 0
}

// scanYear reads 2025-03-14 08:15:01 and similar forms.
func scanYear(b []byte) (s stamp, n int) {
	sep := b[4]
	if sep != '-' && sep != '/' && sep != '.' {
		return s, 0
	}
	s.year = number(b[:4])
	i := 5
	m := countDigits(b[i:])
	if m == 0 || m > 2 || i+m >= len(b) || b[i+m] != sep {
		if sep == '-' && i+4 < len(b) && b[i+3] == '-' { // 2025-Mar-14
			if s.month = monthOf(b[i:]); s.month > 0 {
				i += 4
				return s.withDay(b, i)
			}
		}
		return s, 0
	}
	s.month = number(b[i : i+m])
	return s.withDay(b, i+m+1)
}

func (s stamp) withDay(b []byte, i int) (stamp, int) {
	d := countDigits(b[i:])
	if d == 0 || d > 2 {
		return s, 0
	}
	s.day = number(b[i : i+d])
	return s.withClock(b, i+d)
}

// scanShort reads a timestamp that begins with one or two digits: a day, a month or an hour.
func scanShort(b []byte, digits int, order DateOrder) (s stamp, n int) {
	first, sep, i := number(b[:digits]), b[digits], digits+1
	if sep == ':' {
		s, n = s.withClock(b, 0)
		if bytes.Count(b[:n], []byte{':'}) < 2 {
			return s, 0 // 08:15 alone is ambiguous
		}
		return s, n
	}
	if i+3 >= len(b) || sep != '/' && sep != '-' && sep != '.' && sep != ' ' {
		return s, 0
	}
	if s.month = monthOf(b[i:]); s.month > 0 { // 14/Mar/2025:08:15:01, 14 March 2025 08:15:01
		s.day = first
		for i < len(b) && isLetter(b[i]) {
			i++
		}
		for i < len(b) && (b[i] == sep || b[i] == ' ' || b[i] == '.' || b[i] == ',') {
			i++
		}
		y := countDigits(b[i:])
		if y != 4 && y != 2 {
			return s, 0
		}
		if y == 2 && i+2 < len(b) && b[i+2] == ':' && sep == ' ' {
			return s.withClock(b, i-1) // 14 Mar 08:15:01
		}
		s.year = fullYear(number(b[i:i+y]), y)
		return s.withClock(b, i+y)
	}
	if sep == ' ' {
		return s, 0
	}
	d := countDigits(b[i:])
	if d == 0 || d > 2 || i+d >= len(b) || b[i+d] != sep {
		return s, 0
	}
	second := number(b[i : i+d])
	i += d + 1
	y := countDigits(b[i:])
	if y != 4 && y != 2 {
		return s, 0
	}
	third := number(b[i : i+y])
	if sep == '.' && order == OrderUnknown {
		order = DayMonthYear
	}
	s.slashed = slashed{[3]int{first, second, fullYear(third, y)}, y == 2}
	s.arrange(order)
	return s.withClock(b, i+y)
}

// arrange assigns the three numbers of a date to day, month and year.
func (s *stamp) arrange(order DateOrder) {
	a, b, c := s.slashed.parts[0], s.slashed.parts[1], s.slashed.parts[2]
	switch {
	case order == DayMonthYear:
		s.day, s.month, s.year = a, b, c
	case order == MonthDayYear:
		s.month, s.day, s.year = a, b, c
	case order == YearMonthDay && s.slashed.short:
		s.year, s.month, s.day = 2000+a, b, c-2000
	default: // a sample of the file decides; until then any valid date is accepted
		s.open = true
		s.day, s.month, s.year = a, b, c
		if b > 12 {
			s.day, s.month = b, a
		} else if a > 31 {
			s.year, s.day = 2000+a, 1
		}
	}
}

// scanNamed reads a timestamp that begins with the name of a day or a month, and klog's I0314 08:15:01.
func scanNamed(b []byte) (s stamp, n int) {
	if !isLetter(b[0]) {
		return s, 0
	}
	if len(b) > 13 && (b[0] == 'I' || b[0] == 'W' || b[0] == 'E' || b[0] == 'F') && countDigits(b[1:]) == 4 && b[5] == ' ' {
		s.month, s.day = number(b[1:3]), number(b[3:5])
		return s.withClock(b, 5)
	}
	i := 0
	if isWeekday(b) {
		for i < len(b) && isLetter(b[i]) {
			i++
		}
		for i < len(b) && (b[i] == ',' || b[i] == ' ' || b[i] == '.') {
			i++
		}
		if i >= len(b)-8 {
			return s, 0
		}
		if isDigit(b[i]) { // Fri, 14 Mar 2025 08:15:01 GMT
			d := countDigits(b[i:])
			if s, n = scanShort(b[i:], min(d, 2), OrderUnknown); d > 2 || n == 0 || s.open {
				return s, 0
			}
			return s, i + n
		}
	}
	if s.month = monthOf(b[i:]); s.month == 0 {
		return s, 0
	}
	for i < len(b) && isLetter(b[i]) {
		i++
	}
	for i < len(b) && (b[i] == ' ' || b[i] == '.') {
		i++
	}
	d := countDigits(b[i:])
	if d == 0 || d > 2 {
		return s, 0
	}
	s.day = number(b[i : i+d])
	i += d
	// The year may precede the time of day (Mar 14, 2025 8:15:01 AM) or follow it (Mar 14 08:15:01 2025).
	j := i
	for j < len(b) && (b[j] == ' ' || b[j] == ',') {
		j++
	}
	if countDigits(b[j:]) == 4 {
		s.year = number(b[j : j+4])
		return s.withClock(b, j+4)
	}
	s, n = s.withClock(b, i)
	if n > 0 && n+5 <= len(b) && b[n] == ' ' && countDigits(b[n+1:]) == 4 && (n+5 == len(b) || !isWord(b[n+5])) {
		if y := number(b[n+1 : n+5]); y >= 1990 && y < 2100 {
			s.year = y
			n += 5
		}
	}
	return s, n
}

// scanEpoch reads seconds, milliseconds, microseconds or nanoseconds since 1970.
func scanEpoch(b []byte, digits int) (s stamp, n int) {
	t, n := epoch(b, digits)
	if n == 0 || n < len(b) && isWord(b[n]) {
		return s, 0
	}
	return stamp{epoch: true, unix: t}, n
}

// epoch returns nanoseconds since 1970; the unit depends on the number of digits.
func epoch(b []byte, digits int) (t int64, n int) {
	unit := int64(1)
	switch digits {
	case 9, 10:
		unit = 1e9
	case 12, 13:
		unit = 1e6
	case 15, 16:
		unit = 1e3
	case 18, 19:
	default:
		return 0, 0
	}
	for _, c := range b[:digits] {
		t = t*10 + int64(c-'0')
	}
	t *= unit
	n = digits
	if unit > 1 && n+1 < len(b) && b[n] == '.' && isDigit(b[n+1]) {
		n++
		for ; n < len(b) && isDigit(b[n]); n++ {
			unit /= 10
			t += int64(b[n]-'0') * unit
		}
	}
	return t, n
}

// withClock reads the time of day after a date that ends at i, with fraction, AM or PM, and zone.
func (s stamp) withClock(b []byte, i int) (stamp, int) {
	start := i
	for i < len(b) && i < start+3 && (b[i] == ' ' || b[i] == 'T' || b[i] == 't' || b[i] == '_' || b[i] == ':' || b[i] == '-' || b[i] == '\t' || b[i] == ',') {
		i++
	}
	if s.month != 0 && i == start {
		return s, 0
	}
	h := countDigits(b[i:])
	if h == 0 || h > 2 || i+h+2 >= len(b) || b[i+h] != ':' || countDigits(b[i+h+1:]) != 2 {
		return s, 0
	}
	s.hour, s.minute = number(b[i:i+h]), number(b[i+h+1:i+h+3])
	i += h + 3
	if i+2 < len(b) && b[i] == ':' && countDigits(b[i+1:]) == 2 {
		s.sec = number(b[i+1 : i+3])
		i += 3
		i = s.fraction(b, i)
	}
	return s.end(b, i)
}

// withCompactClock reads 081501 and a fraction.
func (s stamp) withCompactClock(b []byte, i int) (stamp, int) {
	if i+6 > len(b) {
		return s, 0
	}
	s.hour, s.minute, s.sec = number(b[i:i+2]), number(b[i+2:i+4]), number(b[i+4:i+6])
	return s.end(b, s.fraction(b, i+6))
}

// fraction reads .123456, ,123 or :123 and returns the index after it.
func (s *stamp) fraction(b []byte, i int) int {
	if i+1 >= len(b) || b[i] != '.' && b[i] != ',' && b[i] != ':' || !isDigit(b[i+1]) {
		return i
	}
	if b[i] == ':' && countDigits(b[i+1:]) != 3 {
		return i
	}
	unit := int(1e8)
	for i++; i < len(b) && isDigit(b[i]); i++ {
		s.nanos += int(b[i]-'0') * unit
		unit /= 10
	}
	return i
}

// end reads AM or PM and the zone, and checks the numbers.
func (s stamp) end(b []byte, i int) (stamp, int) {
	j := i
	if j < len(b) && b[j] == ' ' {
		j++
	}
	if j+2 <= len(b) && (b[j]|0x20 == 'a' || b[j]|0x20 == 'p') && b[j+1]|0x20 == 'm' && (j+2 == len(b) || !isWord(b[j+2])) {
		if s.hour < 1 || s.hour > 12 {
			return s, 0
		}
		s.hour %= 12
		if b[j]|0x20 == 'p' {
			s.hour += 12
		}
		i = j + 2
	}
	if s.hour > 24 || s.hour == 24 && s.minute+s.sec > 0 || s.minute > 59 || s.sec > 60 {
		return s, 0
	}
	if s.month != 0 && (s.month > 12 || s.day < 1 || s.day > 31 || s.year != 0 && (s.year < 1970 || s.year > 2200)) || s.month == 0 && s.day != 0 {
		return s, 0
	}
	if s.month != 0 && s.day > daysOf(s.month) {
		return s, 0
	}
	if n := s.zone(b, i); n > 0 {
		return s, n
	}
	if i < len(b) && isDigit(b[i]) {
		return s, 0
	}
	return s, i
}

// zone reads Z, +01:00, +0100, +01 or a known abbreviation, and returns the index after it, 0 if there is none.
func (s *stamp) zone(b []byte, i int) int {
	apart := false
	for i < len(b) && b[i] == ' ' {
		i++
		apart = true
	}
	if i >= len(b) {
		return 0
	}
	switch c := b[i]; {
	case c == '+' || c == '-':
		digits := countDigits(b[i+1:])
		hour, minute, n := 0, 0, 0
		switch {
		case digits == 4:
			hour, minute, n = number(b[i+1:i+3]), number(b[i+3:i+5]), 5
		case digits == 2 && i+5 < len(b) && b[i+3] == ':' && countDigits(b[i+4:]) == 2:
			hour, minute, n = number(b[i+1:i+3]), number(b[i+4:i+6]), 6
		case digits == 2 && !apart:
			hour, n = number(b[i+1:i+3]), 3
		}
		if n == 0 || hour > 15 || minute > 59 {
			return 0
		}
		s.zoned, s.offset = true, hour*3600+minute*60
		if c == '-' {
			s.offset = -s.offset
		}
		return i + n
	case c == 'Z' || c == 'z':
		if i+1 < len(b) && isWord(b[i+1]) {
			return 0
		}
		s.zoned = true
		return i + 1
	case c >= 'A' && c <= 'Z':
		end := i
		for end < len(b) && b[end] >= 'A' && b[end] <= 'Z' {
			end++
		}
		if end < len(b) && isWord(b[end]) {
			return 0
		}
		offset, ok := abbreviations[string(b[i:end])]
		if !ok {
			return 0
		}
		s.zoned, s.offset = true, offset*60
		return end
	}
	return 0
}

// abbreviations are the time zones with an unambiguous abbreviation, in minutes east of UTC.
var abbreviations = map[string]int{
	"UTC": 0, "GMT": 0, "WET": 0, "WEST": 60, "CET": 60, "CEST": 120, "EET": 120, "EEST": 180, "MSK": 180,
	"EST": -300, "EDT": -240, "CDT": -300, "MST": -420, "MDT": -360, "PST": -480, "PDT": -420, "AKST": -540, "AKDT": -480, "HST": -600,
	"JST": 540, "KST": 540, "AEST": 600, "AEDT": 660, "ACST": 570, "ACDT": 630, "AWST": 480, "NZST": 720, "NZDT": 780,
}

var months = []byte("janfebmaraprmayjunjulaugsepoctnovdec")

// monthOf returns the month whose English name is a prefix of b, 0 if there is none.
func monthOf(b []byte) int {
	if len(b) < 4 || !isLetter(b[0]) {
		return 0
	}
	return numberOf(months, b)
}

var weekdays = []byte("montuewedthufrisatsun")

func isWeekday(b []byte) bool { return numberOf(weekdays, b) > 0 }

// numberOf returns the number, from 1, of the three-letter name that is a prefix of b, 0 if none is.
func numberOf(names, b []byte) int {
	name := [3]byte{b[0] | 0x20, b[1] | 0x20, b[2] | 0x20}
	for i := 0; i < len(names); i += 3 {
		if bytes.Equal(names[i:i+3], name[:]) {
			return i/3 + 1
		}
	}
	return 0
}

func daysOf(month int) int {
	switch month {
	case 2:
		return 29
	case 4, 6, 9, 11:
		return 30
	}
	return 31
}

func fullYear(y, digits int) int {
	if digits == 2 {
		return 2000 + y
	}
	return y
}

func isDigit(c byte) bool  { return c-'0' <= 9 }
func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }
func isWord(c byte) bool   { return isDigit(c) || isLetter(c) || c == '_' }

func countDigits(b []byte) int {
	n := 0
	for n < len(b) && isDigit(b[n]) {
		n++
	}
	return n
}

// number reads a few digits.
func number(b []byte) int {
	n := 0
	for _, c := range b {
		n = n*10 + int(c-'0')
	}
	return n
}
