package miner

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"logstore/pkg/format/logline"
)

// kind is the role of a token. The letters are stored in snapshots.
type kind byte

const (
	// word is constant text. The words of a line select its template.
	word kind = 'w'
	// separator is white space or punctuation.
	separator kind = 's'
	// value is text that a template keeps only while all its lines agree.
	value kind = 'v'
	// variable is a wildcard within the message.
	variable kind = '_'
	// frameText and frameWildcard lie around the message: the header, the message key and the other fields.
	frameText     kind = 'f'
	frameWildcard kind = '*'
)

const (
	// maxWords is the number of words after which the rest of a message is a wildcard.
	maxWords = 30
	// maxSplitWords limits the words once phrases are split. Each word has a bit in a uint64.
	maxSplitWords = 60
	// maxTokens is the highest limit of the tokens of a line.
	maxTokens = 10_000
	// maxSpan is the length in bytes from which a quoted or bracketed value is a wildcard at once.
	maxSpan = 80
)

// token is a part of a line or of a template. A wildcard has no text.
type token struct {
	text string
	kind kind
}

func (t token) isWildcard() bool { return t.kind == variable || t.kind == frameWildcard }

func (t token) inMessage() bool { return t.kind != frameText && t.kind != frameWildcard }

// tokenizer cuts a message into tokens.
type tokenizer struct {
	tokens    []token
	maxTokens int
	// escaped is set if the message is the content of a quoted string, and truncated if its end was cut off.
	escaped   bool
	truncated bool
	// literal is set if numbers and other variables keep their text.
	literal bool
	words   int
	// prose counts the words that are not keys.
	prose int
	// depth is the number of open brackets. assigning is set from an equals sign within brackets to the next comma.
	depth     int
	assigning bool
	// quoteEnd is the offset of the quote that closes the text whose words are being read, or 0.
	quoteEnd int
	// sentence is set once a quoted text was read as words.
	sentence bool
}

// add appends a token. Variables with a single colon, comma or space between them become one.
func (z *tokenizer) add(text string, k kind) {
	n := len(z.tokens)
	if k == variable && z.literal && isPrintable(text) {
		k = value
	}
	if k == variable || k == frameWildcard {
		text = ""
	}
	if k == variable && n > 0 {
		last := z.tokens[n-1]
		if last.kind == variable {
			return
		}
		sign := narrow(last.text)
		if n > 1 && z.tokens[n-2].kind == variable && (sign == ":" || sign == "," || sign == " ") {
			z.tokens = z.tokens[:n-1]
			return
		}
	}
	z.tokens = append(z.tokens, token{text, k})
}

// isPrintable reports whether a variable can stand in a pattern as text. A capture, a colour and a bad byte cannot.
func isPrintable(text string) bool {
	return text != "" && classes[text[0]] != mark && !strings.ContainsRune(text, utf8.RuneError)
}

// message appends the tokens of a message. The part beyond the limits is a variable.
func (z *tokenizer) message(s string) {
	for at := 0; at < len(s); {
		if len(z.tokens) >= z.maxTokens || z.words >= maxWords {
			z.add("", variable)
			return
		}
		end, k := z.next(s, at)
		text := s[at:end]
		switch {
		case end == len(s) && z.truncated:
			text, k = "", variable
		case k == separator:
			if behind := z.punctuation(s, at, end); behind > 0 {
				at = behind
				continue
			}
		case k == word:
			k = z.role(s, at, end)
		}
		z.add(text, k)
		at = end
	}
}

// role returns whether the word s[at:end] is a value, by its place.
func (z *tokenizer) role(s string, at, end int) kind {
	assigned := z.assigning || followsEquals(s[:at]) || at > 0 && s[at-1] == '@'
	if assigned && !isSentence(s[at:end]) {
		return value
	}
	if n := len(z.tokens); n > 1 && z.tokens[n-2].kind == variable && isUnit(s[at:end]) {
		return value
	}
	z.words++
	if z.quoteEnd == 0 && (end == len(s) || s[end] != '=') {
		z.prose += wordsIn(s[at:end])
	}
	return word
}

// followsEquals reports whether the text behind before is assigned to a key.
func followsEquals(before string) bool {
	return strings.HasSuffix(before, "=") || strings.HasSuffix(before, " = ") || strings.HasSuffix(before, "＝")
}

// punctuation follows brackets and quotes. If the separator s[at:end] opens a value, it appends the whole value and
// returns the offset behind it. Otherwise it returns 0.
func (z *tokenizer) punctuation(s string, at, end int) int {
	mark := s[at:end]
	switch narrow(mark) {
	case "=":
		z.assigning = z.depth > 0 && z.quoteEnd == 0
	case ",", ";":
		z.assigning = false
	case ")", "]", "}":
		z.depth, z.assigning = max(0, z.depth-1), false
	case "(", "[", "{":
		closing := closingBracket(s, at)
		if closing < 0 && !z.truncated {
			return 0
		}
		before := strings.TrimSuffix(s[:at], " ")
		if z.depth == 0 && (at == 0 || mark != "{" && !strings.HasSuffix(before, "=") && !isList(s, at, closing)) {
			z.depth++
			return 0
		}
		return z.span(s, at, end, closing)
	case `"`, `\"`, "'", "`":
		if z.quoteEnd > 0 {
			if at >= z.quoteEnd {
				z.quoteEnd = 0
			}
			return 0
		}
		closing := closingQuote(s, end, mark)
		if closing < 0 {
			return 0
		}
		if z.isText(s, at, end, closing) {
			z.quoteEnd = closing
			return 0
		}
		return z.span(s, at, end, closing)
	}
	return 0
}

// isList reports whether the brackets at s[at] and s[closing] enclose a list of names, such as [a, b] behind a colon.
func isList(s string, at, closing int) bool {
	if s[at] != '[' || closing < 0 || !strings.HasSuffix(strings.TrimSuffix(s[:at], " "), ":") {
		return false
	}
	inner := s[at:closing]
	return strings.Count(inner, " ") == strings.Count(inner, ", ")
}

// isText reports whether the quoted s[from:closing] has words of the template: it is a key of a JSON object, or it is
// the message of a line that has no other.
func (z *tokenizer) isText(s string, at, from, closing int) bool {
	if s[0] == '{' && strings.HasPrefix(s[closing+from-at:], ":") {
		return true
	}
	if z.sentence || z.prose > 1 && followsEquals(s[:at]) {
		return false
	}
	inner := s[from:closing]
	spaced := strings.Contains(inner, " ") && (s[0] != '{' || isProse(inner)) || isSentence(inner)
	z.sentence = spaced && (at == 0 || z.prose < 2 || isRequest(inner)) || z.words == 0 && !followsEquals(s[:at])
	return z.sentence
}

// span appends the value that begins with the mark s[at:from] and ends with a mark of the same length at closing, or
// with the message if closing is negative. It returns the offset behind the value.
func (z *tokenizer) span(s string, at, from, closing int) int {
	z.add(s[at:from], separator)
	if closing < 0 {
		z.add("", variable)
		return len(s)
	}
	if closing-from > maxSpan {
		z.add("", variable)
	} else {
		for i := from; i < closing; {
			end, k := z.next(s[:closing], i)
			if k == word {
				k = value
			}
			z.add(s[i:end], k)
			i = end
		}
	}
	behind := closing + from - at
	z.add(s[closing:behind], separator)
	return behind
}

// closingBracket returns the offset of the bracket that closes s[at], or -1.
func closingBracket(s string, at int) int {
	opening, closing, depth := s[at], s[at]+2, 0
	if opening == '(' {
		closing = ')'
	}
	for i := at; i < len(s); i++ {
		switch s[i] {
		case opening:
			depth++
		case closing:
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return -1
}

// closingQuote returns the offset of the next quote from the offset at on that is not escaped, or -1.
func closingQuote(s string, at int, quote string) int {
	if quote[0] >= utf8.RuneSelf {
		quote = closingQuotes[quote]
		if quote == "" {
			return -1
		}
	}
	for ; at < len(s); at++ {
		if s[at] == quote[0] && strings.HasPrefix(s[at:], quote) {
			return at
		}
		if s[at] == '\\' {
			at++
		}
	}
	return -1
}

// next returns the end and the kind of the token that begins at s[at], regardless of its place.
func (z *tokenizer) next(s string, at int) (int, kind) {
	c := s[at]
	switch {
	case classes[c] == space:
		end := at + 1
		for end < len(s) && classes[s[end]] == space {
			end++
		}
		return end, separator
	case c == '<':
		if n := captureLength(s[at:]); n > 0 {
			return at + n, variable
		}
		return at + 1, separator
	case c == '\\' && z.escaped && at+1 < len(s) && s[at+1] < utf8.RuneSelf && s[at+1] != '<':
		if s[at+1] == 'u' && at+6 <= len(s) && isHex(s[at+2:at+6]) {
			return at + 6, separator
		}
		return at + 2, separator
	case classes[c] == mark:
		if n := logline.ColorLen(bytesOf(s[at:])); n > 0 {
			return at + n, variable
		}
		return at + 1, separator
	case c >= utf8.RuneSelf:
		r, size := utf8.DecodeRuneInString(s[at:])
		if r == utf8.RuneError || unicode.IsDigit(r) {
			return at + size, variable
		}
		if !unicode.IsLetter(r) {
			return at + size, separator
		}
		if inPhrase(r) {
			return endOfPhrase(s, at), word
		}
	}
	end := z.endOfName(s, at)
	return end, classify(s[at:end], s[end:])
}

// endOfName returns the end of the word, number, path or URL that begins at s[at]. A full stop is not a part of it.
func (z *tokenizer) endOfName(s string, at int) int {
	end, address := at, s[at] == '/'
scan:
	for end < len(s) {
		c := s[end]
		switch {
		case c == '\\' && z.escaped && end > at:
			break scan
		case c >= utf8.RuneSelf:
			r, size := utf8.DecodeRuneInString(s[end:])
			if inPhrase(r) || !unicode.IsLetter(r) && !unicode.IsMark(r) {
				break scan
			}
			end += size - 1
		case classes[c] != space && classes[c] != mark:
		case c == ':' && strings.HasPrefix(s[end:], "://"):
			address = true
		case end+1 == len(s) || classes[s[end+1]] == space || classes[s[end+1]] == mark:
			break scan
		case address && strings.IndexByte("?&=:#", c) >= 0:
		case c == '\'' && classes[s[end-1]] == letter && classes[s[end+1]] == letter:
		default:
			break scan
		}
		end++
	}
	trimmed := at + len(strings.TrimRight(s[at:end], "."))
	if trimmed == at {
		return end
	}
	return trimmed
}

// captureLength returns the length of the text at the beginning of s that the filter |> would read as a wildcard, or 0.
func captureLength(s string) int {
	for i := 1; i < len(s); i++ {
		c := s[i]
		if c == '>' && i > 1 {
			return i + 1
		}
		if c != '_' && (classes[c] != letter || c >= utf8.RuneSelf) && (classes[c] != digit || i == 1) {
			break
		}
	}
	return 0
}
