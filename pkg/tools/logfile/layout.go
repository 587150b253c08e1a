package logfile

import (
	"bytes"
	"slices"
)

// layout is the position of the timestamp in the lines of a text.
type layout struct {
	place timePosition
	sep   byte   // of atField and atColumn
	count int    // how many of sep precede the timestamp
	key   string // of atKey, with the = or : after it
	order DateOrder
	clock bool // times of day without dates
}

type timePosition uint8

const (
	nowhere  timePosition = iota
	atStart               // perhaps after a bracket or syslog's priority
	atField               // after count separators
	atColumn              // the same in a table, whose quoted cells may have separators of their own
	atKey                 // after a key, such as ts=
)

// searched limits the position of the timestamp in a line.
const searched = 256

// find returns the time of a line, and false if it has none at the position of the layout.
func (l *layout) find(line []byte) (s stamp, ok bool) {
	n := 0
	switch l.place {
	case atStart:
		s, n = scanStamp(line[lead(line):], l.order)
	case atField:
		i := 0
		for range l.count {
			j := bytes.IndexByte(line[i:min(len(line), i+searched)], l.sep)
			if j < 0 {
				return s, false
			}
			i += j + 1
		}
		s, n = scanStamp(line[i:], l.order)
	case atColumn:
		i := columnAt(line, l.sep, l.count)
		if i < 0 {
			return s, false
		}
		s, n = scanStamp(line[i+lead(line[i:]):], l.order)
	case atKey:
		i := keyAt(line, l.key)
		if i < 0 {
			return s, false
		}
		s, n = scanStamp(line[i+lead(line[i:]):], l.order)
	}
	return s, n > 0
}

// lead returns the length of the prefix before a timestamp at the beginning of a line: an opening bracket or
// quotation mark, or syslog's <34>1.
func lead(line []byte) int {
	if len(line) < 4 {
		return 0
	}
	switch line[0] {
	case '[', '(', '"', '\'':
		return 1
	case '<':
		n := countDigits(line[1:])
		if n == 0 || n > 3 || n+2 >= len(line) || line[n+1] != '>' {
			return 0
		}
		if i := n + 2; i+2 < len(line) && isDigit(line[i]) && line[i+1] == ' ' {
			return i + 2
		}
		return n + 2
	}
	return 0
}

// columnAt returns the index of a cell of a table, -1 if there are fewer.
func columnAt(line []byte, sep byte, count int) int {
	quoted := false
	for i := 0; i < len(line); i++ {
		if count == 0 {
			return i
		}
		switch {
		case line[i] == '"':
			quoted = !quoted
		case line[i] == sep && !quoted:
			count--
		}
	}
	return -1
}

// keyAt returns the index of the value of a key, -1 if the line lacks it.
func keyAt(line []byte, key string) int {
	for i := 0; ; {
		j := bytes.Index(line[i:], []byte(key))
		if j < 0 {
			return -1
		}
		i += j
		if i == 0 || !isWord(line[i-1]) && line[i-1] != '.' && line[i-1] != '-' {
			return i + len(key)
		}
		i += len(key)
	}
}

// detect finds the position of the timestamp in the lines of a sample. The first line of the sample may be the
// header of a table.
func detect(sample [][]byte, order DateOrder) layout {
	type found struct {
		layout
		dated bool
	}
	counts := map[found]int{}
	flush := 0 // lines that are not indented: others continue the line before
	for _, line := range sample {
		if len(line) == 0 || line[0] == ' ' || line[0] == '\t' {
			if s, n := scanStamp(bytes.TrimLeft(line, " \t"), order); n == 0 || s.month == 0 {
				continue
			}
		}
		flush++
		at, s, ok := firstStamp(line, order)
		if !ok {
			continue
		}
		counts[found{placeOf(line, at), s.month != 0 || s.epoch}]++
	}
	var best found
	most := 0
	for f, n := range counts {
		enough := n*4 >= flush
		if f.place == atStart {
			enough = n*100 >= flush // most lines may belong to stack traces
		}
		if !enough {
			continue
		}
		if most == 0 || f.dated && !best.dated || f.dated == best.dated && (n > most || n == most && f.before(&best.layout)) {
			best, most = f, n
		}
	}
	best.order, best.clock = order, most > 0 && !best.dated
	return best.layout
}

// before is the tie-breaker between positions that match equally well.
func (l *layout) before(other *layout) bool {
	if l.place != other.place {
		return l.place < other.place
	}
	return l.count < other.count || l.count == other.count && l.key < other.key
}

// firstStamp finds the first timestamp of a line, and prefers one with a date.
func firstStamp(line []byte, order DateOrder) (at int, first stamp, ok bool) {
	line = line[:min(len(line), searched+64)]
	for i := 0; i < len(line) && i < searched; i++ {
		if i > 0 && !opens(line[i-1]) {
			continue
		}
		if s, n := scanStamp(line[i:], order); n > 0 {
			if s.epoch && i > 0 && !bytes.ContainsRune([]byte("=,\t["), rune(line[i-1])) {
				continue // may be any number
			}
			if s.month != 0 || s.epoch {
				return i, s, true
			}
			if !ok && (i == 0 || line[i-1] == '[') {
				at, first, ok = i, s, true
			}
			i += n - 1
		}
	}
	return at, first, ok
}

// opens reports whether a timestamp may begin after c.
func opens(c byte) bool {
	switch c {
	case ' ', '\t', '[', '(', '"', '\'', '=', '|', ',', ';', ':', '<', '>':
		return true
	}
	return false
}

// placeOf returns the layout of the timestamp at an index, to find it in other lines.
func placeOf(line []byte, at int) layout {
	if at == 0 || at == lead(line) {
		return layout{place: atStart}
	}
	i := at
	if line[i-1] == '"' || line[i-1] == '\'' {
		i--
	}
	if i == 0 {
		return layout{place: atStart}
	}
	sep := line[i-1]
	if sep == '=' {
		start := i - 1
		for start > 0 && (isWord(line[start-1]) || line[start-1] == '.' || line[start-1] == '-' || line[start-1] == '@') {
			start--
		}
		return layout{place: atKey, key: string(line[start:i])}
	}
	if sep == ',' || sep == ';' || sep == '\t' {
		columns := 0
		for columnAt(line, sep, columns) != i {
			if columns++; columns > searched {
				break
			}
		}
		return layout{place: atColumn, sep: sep, count: columns}
	}
	return layout{place: atField, sep: sep, count: bytes.Count(line[:i], []byte{sep})}
}

// slashed is a date of three numbers whose order is unknown.
type slashed struct {
	parts [3]int
	short bool // the year has two digits
}

// orderOf infers the order of dates such as 03/04/2025: from numbers that cannot be a month, and from days in the
// future. It returns OrderUnknown if several orders are possible.
func orderOf(dates []slashed, latest [3]int) DateOrder {
	orders := []DateOrder{DayMonthYear, MonthDayYear, YearMonthDay}
	newest := map[DateOrder]int{}
	for _, o := range orders {
		for _, d := range dates {
			p := d.parts
			date := [3]int{p[2], p[1], p[0]}
			switch o {
			case MonthDayYear:
				date = [3]int{p[2], p[0], p[1]}
			case YearMonthDay:
				date = [3]int{2000 + p[0], p[1], p[2] - 2000}
			}
			if date[1] < 1 || date[1] > 12 || date[2] < 1 || date[2] > daysOf(date[1]) || slices.Compare(date[:], latest[:]) > 0 || o == YearMonthDay && !d.short {
				newest[o] = -1
				break
			}
			newest[o] = max(newest[o], date[0])
		}
	}
	// With short years, 25/03/14 is rather of 2025 than of 2014.
	best, last, several := OrderUnknown, 0, false
	for _, o := range orders {
		switch {
		case newest[o] > last:
			best, last, several = o, newest[o], false
		case newest[o] == last && last > 0:
			several = true
		}
	}
	if several {
		return OrderUnknown
	}
	return best
}
