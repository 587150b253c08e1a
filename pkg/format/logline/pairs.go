package logline

import (
	"bytes"
	"unicode"
	"unicode/utf8"

	"logstore/internal/jsonscan"
	"logstore/internal/unicode15"
)

// pair is a key with its value, by their offsets in a line.
type pair struct {
	key    int
	keyEnd int
	// from and to bound the value as it is written.
	from int
	to   int
	// value has no quotes, but it still has its escapes.
	value   []byte
	escaped bool
	// colon, aside and loose are described at Field.
	colon bool
	aside bool
	loose bool
	// object is set if the scanner has stopped at a JSON object, which begins at from and has no key.
	object bool
}

// pairScanner finds the pairs of a line in logfmt or plain text. It is the only scanner of key=value beside the logfmt
// parser of LogQL, which must read lines as Loki does.
//
// Well-formed logfmt is read exactly as that parser reads it. Beyond that, color codes may surround the parts of a
// pair, single quotes may enclose a value, and commas or full-width marks may separate pairs.
type pairScanner struct {
	// pair is the result of next.
	pair

	line []byte
	pos  int
	// inText is set while pairs are read as in plain text. Logfmt turns into text after the first separator.
	inText bool
	// irregular is set once a line in logfmt has shown something that the parser of LogQL reads differently.
	irregular bool
	// foreign is set after a malformed word of logfmt. A stray quote then closes a string of another format.
	foreign bool

	// The remaining fields belong to plain text.
	brackets int
	objects  int
	quoted   bool
	// postponed is the offset of the first pair within a quoted sentence, or 0. Such pairs are left to a second pass,
	// so that the user of `"no login for user=root" user=ann` is ann.
	postponed  int
	secondPass bool
}

func scanPairs(line []byte, format Format) pairScanner {
	return pairScanner{line: line, inText: format != Logfmt}
}

// next advances to the next pair, and reports whether there is one. The value may be empty.
func (s *pairScanner) next() bool {
	if !s.inText {
		return s.nextInLogfmt()
	}

	for s.nextInText() {
		if s.object && s.secondPass {
			s.skipObject()
			continue
		}
		if s.object || s.quoted == s.secondPass {
			return true
		}
		if s.postponed == 0 {
			s.postponed = s.key
		}
	}

	if s.secondPass || s.postponed == 0 {
		return false
	}
	s.pos = s.postponed
	s.quoted = true
	s.secondPass = true
	return s.next()
}

// nextAssignment is next for pairs with an equals sign and a value.
func (s *pairScanner) nextAssignment() bool {
	for s.next() {
		if s.object {
			s.skipObject()
		} else if !s.colon && len(s.value) > 0 {
			return true
		}
	}
	return false
}

func (s *pairScanner) skipObject() { s.pos = max(s.pos, skipValue(s.line, s.from)) }

// nextInLogfmt takes any word before an equals sign for a key.
func (s *pairScanner) nextInLogfmt() bool {
	b := s.line
	for s.pos < len(b) {
		if b[s.pos] == ' ' {
			s.pos++
		}
		key := s.pos
		if at(b, key) == escape {
			key = s.skipColors(key)
		}

		end := plainEnd(b, key)
		for end < len(b) && b[end] > ' ' && b[end] != '=' && b[end] != '"' && !separatesWide(b, end) {
			end++
		}
		followsSeparator := isSeparator(at(b, key)) && beginsPair(b, key+1)
		if followsSeparator || wideAt(b, end) != 0 {
			s.inText = true
			s.irregular = true
			return s.next()
		}

		sign, from := end, end+1
		if at(b, sign) == escape || at(b, from) == escape {
			sign = s.skipColors(end)
			from = s.skipColors(sign + 1)
		}

		switch {
		case at(b, sign) == '=' && end > key:
			s.key = key
			s.keyEnd = end
			s.from = from
			s.escaped = false
			if s.readLogfmtValue() {
				return true
			}
		case at(b, end) <= ' ':
			s.pos = max(sign, end+1)
		default:
			s.pos = wordEnd(b, end)
			s.foreign = true
		}
	}
	return false
}

// skipColors is called where a line in logfmt has an escape character.
func (s *pairScanner) skipColors(i int) int {
	s.irregular = true
	return skipColors(s.line, i)
}

// readLogfmtValue completes the pair, and reports whether it counts.
func (s *pairScanner) readLogfmtValue() bool {
	b := s.line
	if first := at(b, s.from); (first == '"' || first == '\'') && s.readQuoted() {
		s.irregular = s.irregular || first == '\''
	} else {
		s.to = s.bareValueEnd()
		s.value = b[s.from:s.to]
	}
	if isSeparator(at(b, s.to)) || wideAt(b, s.to) != 0 {
		s.inText = true
		s.irregular = true
	}
	s.pos = s.to
	s.loose = s.irregular

	closed := len(s.value)+2 == s.to-s.from
	return !s.foreign || closed || bytes.IndexByte(b[s.from:s.to], '"') < 0
}

func isSeparator(c byte) bool { return c == ',' || c == ';' || c == '|' }

// bareValueEnd returns the end of a value of logfmt without quotes: white space, or a separator of pairs.
func (s *pairScanner) bareValueEnd() int {
	b := s.line
	nested := false
	for i := plainEnd(b, s.from); i < len(b); i = plainEnd(b, i+1) {
		switch c := b[i]; {
		case c <= ' ':
			return i
		case isWideLead(c):
			if separatesWide(b, i) {
				return i
			}
		case !isSeparator(c):
			nested = true
		case c != '|' && at(b, i+1) <= ' ':
			return i
		// After the first pair the line has shown that it separates pairs by blanks. So text/html;charset=utf-8 and
		// cn=ann,ou=sales are single values there.
		case (s.key == 0 || c == ',' && !nested) && beginsPair(b, i+1):
			return i
		}
	}
	return len(b)
}

var plainBytes = func() (t [256]bool) {
	for c := range t {
		t[c] = !boundaries[c] && c != '=' && !isWideLead(byte(c))
	}
	return t
}()

// plainEnd returns the index of the first boundary, equals sign or possible full-width mark from i on, or the length
// of b.
func plainEnd(b []byte, i int) int {
	for plain := &plainBytes; uint(i) < uint(len(b)) && plain[b[i]]; {
		i++
	}
	return i
}

// beginsPair reports whether a key and an equals sign begin at b[i].
func beginsPair(b []byte, i int) bool {
	end := keyEnd(b, i)
	return end > i && at(b, end) == '='
}

// readQuoted reads the value if it is in quotes. A double quote that is not closed reaches to the end of the line.
func (s *pairScanner) readQuoted() bool {
	b := s.line
	var end int
	switch at(b, s.from) {
	case '"':
		if end, s.escaped = jsonscan.StringEnd(b, s.from+1); end < 0 {
			end = len(b)
			s.escaped = true
		}
	case '\'':
		if end = closingApostrophe(b, s.from+1); end < 0 {
			return false
		}
	default:
		return false
	}

	s.value = b[s.from+1 : end]
	s.to = min(end+1, len(b))
	return true
}

// closingApostrophe returns the index of the single quote that ends a value, or -1. The one in "can't" does not.
func closingApostrophe(b []byte, i int) int {
	// The bound keeps the scan linear in a line with many quotes that are not closed.
	const maxApostrophes = 8
	for left := maxApostrophes; i < len(b) && left > 0; i++ {
		switch {
		case b[i] != '\'':
		case !isWord(at(b, i+1)):
			return i
		case b[i-1] == '=':
			return -1 // This quote opens the next value.
		default:
			left--
		}
	}
	return -1
}

// maxObjects bounds the places at which a line of text is tried as JSON, since each try may read to its end.
const maxObjects = 8

// nextInText finds name=value, name:value and JSON objects. A name follows white space, an opening bracket or a
// separator. So the parameters of a URL are no pairs.
func (s *pairScanner) nextInText() bool {
	b := s.line
	for i := s.pos; i < len(b); {
		switch c := b[i]; {
		case isWideLead(c) && wideAt(b, i) != 0:
			s.brackets = max(0, s.brackets+nesting(wideAt(b, i)))
			i += wideLen
		case isLetter(c) || c == '_' || c == '@' || c >= utf8.RuneSelf:
			if s.readTextPair(i) {
				return true
			}
			i = s.pos
		case c == '{' && s.objects < maxObjects && FormatOf(b[i:]) == JSON:
			s.objects++
			s.pair = pair{from: i, object: true, aside: true, loose: true}
			s.pos = i + 1
			return true
		case c == escape:
			i += max(1, ColorLen(b[i:]))
		case boundaries[c]:
			s.brackets = max(0, s.brackets+nesting(c))
			s.quoted = s.quoted != (c == '"')
			i++
		default:
			i = boundaryAt(b, i)
		}
	}
	s.pos = len(b)
	return false
}

// readTextPair reads the word at line[key], and reports whether it is a pair.
func (s *pairScanner) readTextPair(key int) bool {
	b := s.line
	end := keyEnd(b, key)
	sign := skipColors(b, end)
	colon := at(b, sign) == ':' && at(b, sign+1) != ':' && !hasPrefixAt(b, sign+1, "//")
	signEnd := sign + 1
	if wideAt(b, sign) == ':' {
		colon = true
		signEnd = sign + wideLen
	}
	if hasSign := colon || at(b, sign) == '='; !hasSign || end == key {
		s.pos = boundaryAt(b, end)
		return false
	}

	from := skipColors(b, signEnd)
	if colon && precedesSign(b, from) {
		s.pos = from // INFO:user=ann
		return false
	}

	s.pair = pair{key: key, keyEnd: end, from: from, colon: colon, aside: colon || s.brackets > 0 || s.quoted}
	if !s.readQuoted() {
		s.value = textValue(b, from)
		s.to = from + len(s.value)
	}
	standsAlone := at(b, key-1) <= ' ' && at(b, s.to) <= ' '
	s.loose = s.irregular || s.aside || !standsAlone || from > end+1 || at(b, from) == '\''
	s.pos = s.to
	return true
}

// precedesSign reports whether the key of another pair begins at b[i]. A colon of ASCII may be a part of a value.
func precedesSign(b []byte, i int) bool {
	sign := skipColors(b, keyEnd(b, i))
	return at(b, sign) == '=' || wideAt(b, sign) == ':'
}

// textValue returns a value of plain text without quotes. The punctuation of the sentence is no part of it.
func textValue(b []byte, from int) []byte {
	open := 0
	end := from
	for ; end < len(b) && b[end] > ' ' && b[end] != '"'; end++ {
		mark, next := b[end], end+1
		if !boundaries[mark] {
			mark, next = wideAt(b, end), end+wideLen
			if mark == 0 {
				continue
			}
			if nesting(mark) == 0 {
				break
			}
		}
		open += nesting(mark)
		if open < 0 || beginsPair(b, next) || hasPrefixAt(b, end, `{"`) {
			break
		}
	}
	return bytes.TrimRight(b[from:end], ",;:.")
}

var keyBytes = func() (t [256]bool) {
	for c := range t {
		t[c] = isWord(byte(c)) || bytes.IndexByte([]byte(".-/@"), byte(c)) >= 0
	}
	return t
}()

// keyEnd returns the end of the key that begins at b[i]. A key may be written in any script of Unicode 15: levels
// and outlines are stored, so they must not change with the version of Go.
func keyEnd(b []byte, i int) int {
	for i < len(b) {
		if keyBytes[b[i]] {
			i++
			continue
		}
		if b[i] < utf8.RuneSelf {
			break
		}
		r, size := utf8.DecodeRune(b[i:])
		if !unicode.In(r, unicode.Letter, unicode.Mark, unicode.Number) || !unicode15.Has(r) {
			break
		}
		i += size
	}
	return i
}

// boundaries are the bytes after which a name may begin in text.
var boundaries = func() (t [256]bool) {
	for c := range t {
		t[c] = c <= ' ' || bytes.IndexByte([]byte(`()[]{},;|"`), byte(c)) >= 0
	}
	return t
}()

func boundaryAt(b []byte, i int) int {
	for i < len(b) && !boundaries[b[i]] && (b[i] < utf8.RuneSelf || wideAt(b, i) == 0) {
		i++
	}
	return i
}

// nesting is 1 for an opening bracket, and -1 for a closing one.
func nesting(c byte) int {
	switch c {
	case '(', '[', '{':
		return 1
	case ')', ']', '}':
		return -1
	}
	return 0
}
