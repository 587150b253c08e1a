package ingestrules

import (
	"encoding/binary"
	"slices"
)

// The lengths of card numbers, in digits.
const (
	minCardDigits = 13
	maxCardDigits = 19
)

// issuer is a range of the first four digits of card numbers, with the lengths of these numbers.
type issuer struct {
	first   int
	last    int
	lengths []int
}

var (
	from13 = []int{13, 14, 15, 16, 17, 18, 19}
	from14 = from13[1:]
	from16 = from13[3:]
	only16 = []int{16}
)

// issuers has no range that begins with 1, as the Unix times of our decades do in any unit, or with 20, as dates do.
var issuers = []issuer{
	{2200, 2205, from16},            // Mir, BORICA
	{2221, 2720, only16},            // Mastercard
	{3000, 3059, from14},            // Diners Club
	{3095, 3095, from14},            // Diners Club
	{3400, 3499, []int{15}},         // American Express
	{3528, 3589, from16},            // JCB
	{3600, 3699, from14},            // Diners Club
	{3700, 3799, []int{15}},         // American Express
	{3800, 3999, from14},            // Diners Club, Hipercard
	{4000, 4999, []int{13, 16, 19}}, // Visa
	{5000, 5099, from13},            // Maestro, Dankort, Elo, Verve
	{5100, 5599, only16},            // Mastercard
	{5600, 5899, from16},            // Maestro
	{6000, 6799, from16},            // Discover, UnionPay, RuPay, Maestro
	{6759, 6763, from13},            // Maestro
	{8100, 8299, only16},            // UnionPay, RuPay
	{9792, 9792, only16},            // Troy
}

// cardLayouts are the ways to write a card number in groups. Each decimal digit is the length of a group.
var cardLayouts = []int{4444, 465, 464, 445, 88, 4333, 4441, 4442, 4443, 44441, 44442, 44443}

// inCard marks the bytes of a written card number. A form writes a space as a plus.
var inCard = byteSet("0123456789 -+")

// findCards appends the card numbers of a text.
//
// A card number is a run of at least 13 digits and separators, so it covers one of the words of eight bytes that
// begin at every sixth byte. Only the runs around such words are read byte by byte.
func findCards(spans []span, text []byte) []span {
	for at := nextCardWord(text, 0); at >= 0; {
		start, end := at, at+8
		for start > 0 && inCard[text[start-1]] {
			start--
		}
		for end < len(text) && inCard[text[end]] {
			end++
		}
		if end-start >= minCardDigits {
			spans = findCardsIn(spans, text, start, end)
		}
		at = nextCardWord(text, end)
	}
	return spans
}

// nextCardWord returns the position of the next word that has only digits and separators, or -1. It is not inlined,
// so that its loop keeps all constants in registers.
//
//go:noinline
func nextCardWord(text []byte, from int) int {
	const stride, ones = minCardDigits - 8 + 1, 0x0101010101010101
	for rest := text[from:]; len(rest) >= 8; rest = rest[stride:] {
		word := binary.LittleEndian.Uint64(rest)
		if word&(0xe0*ones) != 0x20*ones {
			continue // A byte is not between the space and the question mark.
		}
		// Each sum sets the high bit of the bytes that reach a bound. The bytes are small, so nothing carries.
		notDigit := (word ^ '0'*ones) + (0x80-10)*ones
		notSpace := (word ^ ' '*ones) + 0x7f*ones
		notDash := (word ^ '-'*ones) + 0x7f*ones
		notPlus := (word ^ '+'*ones) + 0x7f*ones
		if notDigit&notSpace&notDash&notPlus&(0x80*ones) == 0 {
			return len(text) - len(rest)
		}
	}
	return -1
}

// findCardsIn appends the card numbers in text[from:to]. Each group of digits may begin one.
func findCardsIn(spans []span, text []byte, from, to int) []span {
	for start := from; start+minCardDigits <= to; start++ {
		if !isDigit(text[start]) || start > 0 && isDigit(text[start-1]) {
			continue
		}
		if end := cardEnd(text, start); end > 0 && !continuesBefore(text, start) {
			spans = append(spans, span{start: start, end: end})
		}
	}
	return spans
}

// cardEnd returns the end of the longest card number that begins at start, or 0.
func cardEnd(text []byte, start int) (end int) {
	var buf [maxCardDigits]byte
	digits, layout := buf[:0], 0
	for at := start; ; at++ {
		before := len(digits)
		for ; at < len(text) && isDigit(text[at]); at++ {
			if len(digits) == maxCardDigits {
				return end
			}
			digits = append(digits, text[at]-'0')
		}
		group := len(digits) - before
		if group == 0 || before > 0 && group > 9 {
			return end
		}
		layout = 10*layout + group
		if len(digits) >= minCardDigits && (before == 0 || slices.Contains(cardLayouts, layout)) &&
			isIssued(digits) && hasCheckDigit(digits) && !continuesAfter(text, at) {
			end = at
		}
		if group < 3 || group > 9 || at == len(text) || !inCard[text[at]] {
			return end
		}
	}
}

func isIssued(digits []byte) bool {
	prefix := 1000*int(digits[0]) + 100*int(digits[1]) + 10*int(digits[2]) + int(digits[3])
	for i := range issuers {
		if is := &issuers[i]; is.first <= prefix && prefix <= is.last && slices.Contains(is.lengths, len(digits)) {
			return true
		}
	}
	return false
}

// hasCheckDigit runs the Luhn algorithm.
func hasCheckDigit(digits []byte) bool {
	sum := 0
	for i, d := range digits {
		if (len(digits)-i)%2 == 0 {
			d = d*2%10 + d/5
		}
		sum += int(d)
	}
	return sum%10 == 0
}

// continuesBefore reports whether the digits from a position on are the end of an ID or of a decimal number.
func continuesBefore(text []byte, at int) bool {
	c, width := charBefore(text, at)
	return continues(text, c, at-width-1, -1)
}

// continuesAfter reports whether the digits up to a position are the start of an ID or of a decimal number.
func continuesAfter(text []byte, at int) bool {
	c, width := charAt(text, at)
	return continues(text, c, at+width, 1)
}

// continues judges the character next to a number. The text beyond that character is read from next on, in steps.
func continues(text []byte, c rune, next, step int) bool {
	inText := func() bool { return next >= 0 && next < len(text) }
	switch c {
	case '.':
		return inText() && isDigit(text[next])
	case '-':
		// A dash joins the parts of an ID, but also a word such as visa to a card number.
		for ; inText() && isAlphanumeric(text[next]); next += step {
			if isDigit(text[next]) {
				return true
			}
		}
	}
	return c == '_' || isAlphanumeric(c)
}
