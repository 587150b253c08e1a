package logline

// DateNumbers is a date such as 03/04/2025 or 03-04, whose order of day, month and year is open. The zero value stands
// for a date that has only one reading.
type DateNumbers struct {
	// year is the third number as a year, or 0 if there are only two numbers.
	year      uint16
	first     uint8
	second    uint8
	separator byte
	shortYear bool
}

// Open reports whether d is a date with an open order.
func (d DateNumbers) Open() bool { return d.separator != 0 }

// In returns the date in an order, and whether that date exists. The year is 0 if the date has none.
func (d DateNumbers) In(order DateOrder) (year, month, day int, ok bool) {
	year, month, day = int(d.year), int(d.first), int(d.second)
	switch {
	case order == DayMonthYear:
		month, day = day, month
	case order == YearMonthDay && d.shortYear:
		year, month, day = yearOfCentury(month), day, year%100
	case order == YearMonthDay && year != 0:
		return 0, 0, 0, false
	}
	return year, month, day, validDate(year, month, day)
}

// Customary returns the order that the form of the date has by custom, or OrderUnknown: the day comes first in
// 03.04.2025, and the month in 03-04.
func (d DateNumbers) Customary() DateOrder {
	switch {
	case d.separator == '.' && d.year != 0:
		return DayMonthYear
	case d.separator == '-' && d.year == 0:
		return MonthDayYear
	}
	return OrderUnknown
}

// arrange sets the date of the stamp, and reports whether it exists in the order, or in any order if that is unknown.
func (s *Stamp) arrange(date DateNumbers, order DateOrder) (ok bool) {
	s.Numbers = date
	if order != OrderUnknown {
		s.Year, s.Month, s.Day, ok = date.In(order)
		return ok
	}
	for order = DayMonthYear; order <= YearMonthDay && !ok; order++ {
		s.Year, s.Month, s.Day, ok = date.In(order)
	}
	return ok
}

// validDate reports whether a day exists. The year 0 stands for any year.
func validDate(year, month, day int) bool {
	if month < 1 || month > 12 || day < 1 || year != 0 && (year < 1970 || year > 2200) {
		return false
	}
	switch month {
	case 2:
		return day <= 28 || day == 29 && year%4 == 0
	case 4, 6, 9, 11:
		return day <= 30
	}
	return day <= 31
}

// fullYear returns the year that two or four digits mean.
func fullYear(digits []byte) int {
	if len(digits) == 2 {
		return yearOfCentury(number(digits))
	}
	return number(digits)
}

func yearOfCentury(year int) int {
	if year >= 70 {
		return 1900 + year
	}
	return 2000 + year
}

var monthNames = [...]string{
	"january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
	"december",
}

var weekdayNames = [...]string{"monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"}

// monthAt returns the month whose English name or abbreviation is the word at b[i], and the length of the word.
func monthAt(b []byte, i int) (month, n int) {
	switch at(b, i) | 0x20 {
	case 'j', 'f', 'm', 'a', 's', 'o', 'n', 'd':
		return nameAt(monthNames[:], b, i)
	}
	return 0, 0
}

// weekdayLen returns the length of the English name or abbreviation of a weekday at the beginning of b, or 0.
func weekdayLen(b []byte) (n int) {
	switch at(b, 0) | 0x20 {
	case 'm', 't', 'w', 'f', 's':
		_, n = nameAt(weekdayNames[:], b, 0)
	}
	return n
}

// nameAt returns the number, from 1, of the name that the word at b[i] is or abbreviates, and the length of the word.
func nameAt(names []string, b []byte, i int) (index, n int) {
	if i+3 > len(b) {
		return 0, 0
	}
	first, second, third := b[i]|0x20, b[i+1]|0x20, b[i+2]|0x20
	for index, name := range names {
		if name[0] != first || name[1] != second || name[2] != third {
			continue
		}
		n = 3
		for n < len(name) && at(b, i+n)|0x20 == name[n] {
			n++
		}
		if isLetter(at(b, i+n)) {
			break
		}
		return index + 1, n
	}
	return 0, 0
}
