package logfile

import (
	"slices"
	"time"

	"logstore/pkg/format/logline"
)

// DateOrder is the order of day, month and year in dates such as 03/04/2025.
type DateOrder = logline.DateOrder

// The orders. With OrderUnknown it is inferred from the dates.
const (
	OrderUnknown = logline.OrderUnknown
	DayMonthYear = logline.DayMonthYear
	MonthDayYear = logline.MonthDayYear
	YearMonthDay = logline.YearMonthDay
)

// orderOf infers the order of dates: from numbers that cannot be a month, from the custom of their form, and from days
// after latest. It returns OrderUnknown if several orders remain. guessed is set if the dates also exist in another
// order, and no custom speaks against that one.
func orderOf(dates []logline.DateNumbers, latest time.Time) (order DateOrder, guessed bool) {
	year, month, day := latest.Add(24 * time.Hour).Date()
	limit := []int{year, int(month), day}
	// newest has the newest date in each order in which all dates exist.
	newest := map[DateOrder][]int{}
	for o := DayMonthYear; o <= YearMonthDay; o++ {
		for _, numbers := range dates {
			year, month, day, ok := numbers.In(o)
			if !ok || year == 0 && o == YearMonthDay {
				delete(newest, o)
				break
			}
			if date := []int{year, month, day}; slices.Compare(date, newest[o]) > 0 {
				newest[o] = date
			}
		}
	}
	if customary := dates[0].Customary(); newest[customary] != nil {
		return customary, false
	}
	// With short years, 25/03/14 is rather of 2025 than of 2014.
	newestYear, several := -1, false
	for o, date := range newest {
		switch {
		case len(newest) > 1 && slices.Compare(date, limit) > 0:
		case date[0] > newestYear:
			order, newestYear, several = o, date[0], false
		case date[0] == newestYear:
			several = true
		}
	}
	if several {
		return OrderUnknown, false
	}
	return order, len(newest) > 1
}
