package logline

import (
	"bytes"
	"unicode/utf8"
)

// Chinese and Japanese have full-width punctuation, which includes the space around it. So each such mark is read like
// its counterpart in ASCII beside a blank: it ends a value, and a name may begin after it.

// wideLen is the length of each full-width mark.
const wideLen = 3

// wideLeads are the first bytes of the full-width marks.
const wideLeads = "\xe3\xef"

func isWideLead(c byte) bool { return c == wideLeads[0] || c == wideLeads[1] }

// wideAt returns the counterpart in ASCII of the full-width mark at b[i], or 0 if there is no such mark.
func wideAt(b []byte, i int) byte {
	if !isWideLead(at(b, i)) {
		return 0
	}
	switch r, _ := utf8.DecodeRune(b[i:]); r {
	case '，', '、', '､':
		return ','
	case '；':
		return ';'
	case '｜':
		return '|'
	case '：':
		return ':'
	case '。', '｡', '！', '？':
		return '.'
	case '\u3000':
		return ' '
	case '（', '［', '｛', '【', '〔', '「', '『', '《', '〈':
		return '('
	case '）', '］', '｝', '】', '〕', '」', '』', '》', '〉':
		return ')'
	}
	return 0
}

// lastWide returns the index of the last full-width mark, or -1.
func lastWide(b []byte) int {
	last := -1
	for _, lead := range []byte(wideLeads) {
		for i := last + 1; ; i++ {
			n := bytes.IndexByte(b[i:], lead)
			if n < 0 {
				break
			}
			i += n
			if wideAt(b, i) != 0 {
				last = i
			}
		}
	}
	return last
}

// separatesWide reports whether a full-width mark at b[i] separates pairs in logfmt. Encoders do not quote a value for
// such a mark, so the mark must precede a pair, or be a comma or semicolon at the end of its word.
func separatesWide(b []byte, i int) bool {
	mark := wideAt(b, i)
	endsWord := (mark == ',' || mark == ';') && at(b, i+wideLen) <= ' '
	return endsWord || mark != 0 && beginsPair(b, i+wideLen)
}
