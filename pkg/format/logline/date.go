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

// calendarNames are the English names of the months and then of the weekdays.
var calendarNames = [...]string{
	"january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november",
	"december", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday",
}

const months = 12

// calendarByHash has the number, from 1, of the name with each calendarHash. No two names have the same hash.
var calendarByHash = func() (numbers [256]uint8) {
	for i, name := range calendarNames {
		numbers[calendarHash([]byte(name))] = uint8(i + 1)
	}
	return numbers
}()

func calendarHash(word []byte) uint8 { return word[0]&31*37 + word[1]&31*7 + word[2]&31 }

// calendarNameAt returns the number, from 1, of the name that the word at b[i] is or abbreviates, and the length of the
// word.
func calendarNameAt(b []byte, i int) (index, n int) {
	if i+3 > len(b) {
		return 0, 0
	}
	if index = int(calendarByHash[calendarHash(b[i:])]); index == 0 {
		return 0, 0
	}
	name := calendarNames[index-1]
	if n = lettersAt(b, i); n < 3 || n > len(name) || !equalFold(b[i:i+n], name[:n]) {
		return 0, 0
	}
	return index, n
}

// monthAt returns the month that the word at b[i] names, or 0, and the length of the word.
func monthAt(b []byte, i int) (month, n int) {
	if month, n = calendarNameAt(b, i); month > months {
		return 0, 0
	}
	return month, n
}
