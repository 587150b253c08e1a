package logdiff

import (
	"strings"
	"unicode/utf8"
)

// firstWideByte is the lowest first byte of the characters of three bytes. The letters and signs of Chinese, Japanese
// and Thai are such characters, and stand next to numbers without a space.
const firstWideByte = 0xe0

// localUnit is a unit of time in a script without spaces, with its symbol in LogQL.
type localUnit struct {
	name   string
	symbol string
}

var localUnits = []localUnit{
	{"毫秒", "ms"},
	{"ミリ秒", "ms"},
	{"มิลลิวินาที", "ms"},
	{"秒", "s"},
	{"วินาที", "s"},
}

// localUnitAt returns the unit with which a text begins, after at most one space. Its name is empty if there is none.
func localUnitAt(text string) localUnit {
	text = strings.TrimPrefix(text, " ")
	for _, unit := range localUnits {
		if strings.HasPrefix(text, unit.name) {
			return unit
		}
	}
	return localUnit{}
}

// wideEnd returns the last wide characters of a text. It takes only a few, because a name may precede them.
func wideEnd(text string) string {
	const most = 2
	start := len(text)
	for range most {
		_, size := utf8.DecodeLastRuneInString(text[:start])
		if size < 3 {
			break
		}
		start -= size
	}
	return text[start:]
}
