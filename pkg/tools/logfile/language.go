package logfile

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// monthNames has the months of other languages, in which Java, journalctl and date write them on machines with such a
// locale. Polish, Czech and Croatian are missing, because the same abbreviations mean different months in them.
var monthNames = []string{
	"januar februar märz,mrz april mai juni juli august september oktober november dezember",
	"janvier février mars avril mai juin juillet août septembre octobre novembre décembre",
	"enero febrero marzo abril mayo junio julio agosto septiembre octubre noviembre diciembre",
	"janeiro fevereiro março abril maio junho julho agosto setembro outubro novembro dezembro",
	"gennaio febbraio marzo aprile maggio giugno luglio agosto settembre ottobre novembre dicembre",
	"januari februari maart,mrt april mei,maj juni juli augustus,agustus september oktober november desember",
	"ocak şubat mart nisan mayıs haziran temmuz ağustos eylül ekim kasım aralık",
	"января февраля марта апреля мая,май июня июля августа сентября октября ноября декабря",
	"一月 二月 三月 四月 五月 六月 七月 八月 九月 十月 十一月 十二月",
}

// foreignMonths has the month of each name and of its abbreviations, or 0 if several months share an abbreviation.
var foreignMonths = func() map[string]time.Month {
	months := map[string]time.Month{}
	add := func(word string, month time.Month) {
		if other, ok := months[word]; ok && other != month {
			month = 0
		}
		months[word] = month
	}
	for _, language := range monthNames {
		for i, names := range strings.Fields(language) {
			for name := range strings.SplitSeq(names, ",") {
				letters := []rune(name)
				for n := min(3, len(letters)); n <= len(letters); n++ {
					add(string(letters[:n]), time.Month(i+1))
				}
			}
		}
	}
	for month := time.January; month <= time.December; month++ {
		add(strconv.Itoa(int(month))+"月", month)
		add(strconv.Itoa(int(month))+"월", month)
		delete(months, strings.ToLower(month.String()[:3]))
	}
	return months
}()

// halvesOfDay are other languages' words for AM and PM.
var halvesOfDay = []struct{ word, english string }{
	{"上午", " AM"}, {"午前", " AM"}, {"오전", " AM"}, {"a.m.", " AM"}, {"a. m.", " AM"}, {"a.\u00a0m.", " AM"},
	{"下午", " PM"}, {"午後", " PM"}, {"오후", " PM"}, {"p.m.", " PM"}, {"p. m.", " PM"}, {"p.\u00a0m.", " PM"},
}

// inEnglish returns a line in which the month and the half of the day of the first timestamp are in English.
func inEnglish(line []byte) []byte {
	from, to := findClock(line)
	if to == 0 || isInDigits(line[:from], line[to:]) {
		return line
	}
	return translateAround(line, from, to)
}

// isInDigits reports whether a time of day follows a date such as 2025-03-14, and cannot precede one of halvesOfDay.
// Most logs have such times, and searching them for words would take a fifth of the time of reading.
func isInDigits(before, after []byte) bool {
	const length = len("2025-03-14T")
	if len(before) < length {
		return false
	}
	for i, c := range before[len(before)-length:] {
		switch {
		case i == 4 || i == 7:
			if c != '-' && c != '/' {
				return false
			}
		case i == length-1:
			if c != 'T' && c != ' ' {
				return false
			}
		case !isDigit(c):
			return false
		}
	}
	after = bytes.TrimPrefix(after, []byte{' '})
	return len(after) < 2 || after[0] < utf8.RuneSelf && after[1] != '.'
}

// translateAround is inEnglish for a line whose time of day is line[from:to].
func translateAround(line []byte, from, to int) []byte {
	before, half, after := cutHalfOfDay(line[:from], line[to:])
	if before, changed := withEnglishMonth(before); changed || half != "" {
		return slices.Concat(before, line[from:to], []byte(half), after)
	}
	return line
}

// findClock returns the range of the first time of day with seconds, such as 8:15:01.123. It is empty if there is none.
func findClock(line []byte) (from, to int) {
	b := line[:min(len(line), searched)]
	for i := 1; i+6 <= len(b); i++ {
		if b[i] != ':' || b[i+3] != ':' || !isDigit(b[i-1]) || !isDigit(b[i+1]) || !isDigit(b[i+5]) {
			continue
		}
		if from = i - 1; from > 0 && isDigit(b[from-1]) {
			from--
		}
		to = i + 6
		for to < len(b) && (isDigit(b[to]) || b[to] == '.' || b[to] == ',') {
			to++
		}
		return from, to
	}
	return 0, 0
}

// cutHalfOfDay removes a word for AM or PM from the text before or after a time of day, and returns it in English.
func cutHalfOfDay(before, after []byte) (newBefore []byte, english string, newAfter []byte) {
	left, right := bytes.TrimSuffix(before, []byte{' '}), bytes.TrimPrefix(after, []byte{' '})
	for _, half := range halvesOfDay {
		if rest, ok := bytes.CutSuffix(left, []byte(half.word)); ok {
			return rest, half.english, after
		}
		if rest, ok := bytes.CutPrefix(right, []byte(half.word)); ok {
			if next, _ := utf8.DecodeRune(rest); !unicode.IsLetter(next) {
				return before, half.english, rest
			}
		}
	}
	return before, "", after
}

// withEnglishMonth translates the month among the last three words of a text, which are the date before a time of day.
func withEnglishMonth(text []byte) (translated []byte, changed bool) {
	inWord := func(c rune) bool { return unicode.IsLetter(c) || unicode.IsDigit(c) }
	rest := text
	for range 3 {
		through := bytes.TrimRightFunc(rest, func(c rune) bool { return !inWord(c) })
		rest = bytes.TrimRightFunc(through, inWord)
		word := through[len(rest):]
		if len(word) == 0 || isDigit(word[0]) && word[len(word)-1] < utf8.RuneSelf {
			continue
		}
		if month := foreignMonths[string(bytes.ToLower(word))]; month != 0 {
			return slices.Concat(rest, []byte(month.String()), text[len(through):]), true
		}
	}
	return text, false
}
