package logfile

import (
	"bytes"

	"logstore/pkg/format/logline"
)

// layout is the position of the timestamp in the lines of a text.
type layout struct {
	place timePosition
	// sep and count describe atField and atCell: the timestamp follows count separators.
	sep   byte
	count int
	// key is the text before the timestamp of atKey, such as ts=.
	key string
	// inPair is set if the key begins a pair. Any other key, such as "audit(", is looked for as text.
	inPair bool
	kind   stampKind
}

type timePosition uint8

const (
	nowhere  timePosition = iota
	atStart               // perhaps after a bracket
	atHeader              // where logline finds it
	atKey
	atField
	atCell   // as atField, but quoted cells may have separators, and the timestamp ends with its cell
	atMarker // in lines such as "Log started: TIME", which date the lines that follow
	anywhere // the first timestamp of the line
)

// stampKind is the form of a timestamp.
type stampKind uint8

const (
	writtenDate stampKind = iota
	// epochTime is a number since 1970 that its context shows to be a time.
	epochTime
	// bareNumber is a number that is taken for a time since 1970 because the lines have no other.
	bareNumber
	timeOfDay
)

// searched limits the position of the timestamp in a line.
const searched = 256

// find reads the timestamp at the position of the layout, and reports whether there is one of the layout's kind.
func (l *layout) find(line []byte, order DateOrder, s *logline.Stamp) bool {
	var text []byte
	switch l.place {
	case atStart:
		text = line[lead(line):]
	case atHeader:
		text = logline.Parse(line).Time
	case atKey:
		text = l.afterKey(line)
		return s.Scan(text[lead(text):], order) > 0 && s.Dated()
	case atField:
		text = afterFields(line, l.sep, l.count)
		text = text[lead(text):]
	case atCell:
		return scanCell(line, l.sep, l.count, order, s) && s.Dated()
	case atMarker, anywhere:
		from, to := firstDate(line, order, s)
		return to > 0 && (l.place == anywhere || isMarker(line, from, to))
	}
	if s.Scan(text, order) == 0 {
		return false
	}
	if l.kind == epochTime || l.kind == bareNumber {
		return s.Epoch
	}
	return s.Month != 0 || l.kind == timeOfDay && !s.Epoch
}

// lead returns the length of a bracket, a quotation mark or a padding space before a timestamp.
func lead(text []byte) int {
	if len(text) > 0 && bytes.IndexByte([]byte(`[("'* `), text[0]) >= 0 {
		return 1
	}
	return 0
}

// afterFields returns the text after count separators, or nil. Spaces that pad a column count as one separator.
func afterFields(line []byte, sep byte, count int) []byte {
	line = bytes.TrimLeft(line, " ")
	for range count {
		i := bytes.IndexByte(line[:min(len(line), searched)], sep)
		if i < 0 {
			return nil
		}
		line = bytes.TrimLeft(line[i+1:], " ")
	}
	return line
}

// afterKey returns the text after the key of the layout, or nil if the line lacks the key.
func (l *layout) afterKey(line []byte) []byte {
	if !l.inPair {
		_, after, _ := bytes.Cut(line, []byte(l.key))
		return after
	}
	if value, from := logline.Assigned(line, l.keyName()); value != nil {
		return line[from:] // A timestamp may go on after a blank.
	}
	return nil
}

// keyName returns the key without its sign.
func (l *layout) keyName() string { return l.key[:len(l.key)-1] }

// nextStamp finds the next timestamp from line[from] on, and returns its range, which is empty if there is none.
func nextStamp(line []byte, from int, order DateOrder, s *logline.Stamp) (start, end int) {
	for i := from; i < min(len(line), searched); i++ {
		if i > 0 && bytes.IndexByte([]byte(" \t[(\"'=|,;:<>*"), line[i-1]) < 0 {
			continue
		}
		if n := s.Scan(line[i:], order); n > 0 {
			return i, i + n
		}
	}
	return 0, 0
}

// firstDate finds the first timestamp of a line that has a written date.
func firstDate(line []byte, order DateOrder, s *logline.Stamp) (from, to int) {
	for {
		if from, to = nextStamp(line, to, order, s); to == 0 || s.Month != 0 {
			return from, to
		}
	}
}

// isMarker reports whether the timestamp line[from:to] ends a line, after a few words or after "at".
func isMarker(line []byte, from, to int) bool {
	return len(bytes.FieldsFunc(line[to:], isNoLetter)) == 0 &&
		(len(bytes.FieldsFunc(line[:from], isNoLetter)) <= 3 || bytes.HasSuffix(line[:from], []byte(" at ")))
}

// endsSentence reports whether the text before a timestamp has several words and ends with one in lower case.
func endsSentence(before []byte) bool {
	words := bytes.FieldsFunc(before, isNoLetter)
	return len(words) > 1 && isLetter(before[0]) && words[len(words)-1][0] >= 'a'
}

// plain returns a line as timestamps and headers are searched in it: without colors, and in English. It uses buf.
func plain(line []byte, buf *[]byte) []byte { return inEnglish(withoutColors(line, buf)) }

// withoutColors returns a line without the color codes in the part in which timestamps are searched. It uses buf.
func withoutColors(line []byte, buf *[]byte) []byte {
	if bytes.IndexByte(line[:min(len(line), searched)], '\x1b') < 0 {
		return line
	}
	out := (*buf)[:0]
	for i := 0; i < len(line) && len(out) < 2*searched; {
		n := logline.ColorLen(line[i:])
		if n == 0 {
			out, n = append(out, line[i]), 1
		}
		i += n
	}
	*buf = out
	return out
}

func isDigit(c byte) bool    { return c-'0' <= 9 }
func isLetter(c byte) bool   { return c|0x20 >= 'a' && c|0x20 <= 'z' }
func isNoLetter(c rune) bool { return c > 'z' || !isLetter(byte(c)) }

func isKeyByte(c byte) bool {
	return isDigit(c) || isLetter(c) || c == '_' || c == '.' || c == '-' || c == '@'
}
