package skipindex

import (
	"bytes"
	"math/bits"
)

// octetDigits is the length of the longest part of an IPv4 address.
const octetDigits = 3

// eachAddress calls fn with the keys of everything that looks like an IPv4 address: a digit, a dot, and twice one to
// three digits and a dot. There is a key of this text, and one more for each of up to three digits that follow.
// Nothing depends on the surrounding bytes, so a text has no key that a line with this text lacks.
func eachAddress(text []byte, fn func(keys []uint64)) {
	var room addressKeys
	for at := 0; at+1 < len(text); at++ {
		n := bytes.IndexByte(text[at+1:], '.')
		if n < 0 {
			return
		}
		if at += n; isDigit(text[at]) {
			room.emit(text, at, fn)
		}
	}
}

// scanAddresses is eachAddress for the addresses that begin before the offset that it returns. It needs wide vectors,
// and overwrites a mask of the text. Most dots of logs are in names and decimal numbers, and it visits none of those.
func scanAddresses(mask []uint64, text []byte, fn func(keys []uint64)) (scanned int) {
	words := (len(text) - 2) / 64
	if words < 2 {
		return 0
	}
	var room addressKeys
	mask = mask[:words]
	dotMaskWide(&mask[0], &text[0], words)
	for w := range words - 1 {
		m, next := mask[w], mask[w+1]
		// The first two dots of an address are between digits, and two to four bytes apart.
		for m &= m>>2 | next<<62 | m>>3 | next<<61 | m>>4 | next<<60; m != 0; m &= m - 1 {
			room.emit(text, 64*w+bits.TrailingZeros64(m), fn)
		}
	}
	return 64 * (words - 1)
}

// addressKeys is room for the keys of one address.
type addressKeys [1 + octetDigits]uint64

// emit calls fn if an address begins with the digit and the dot at an offset of a text. The longest key is the last.
func (a *addressKeys) emit(text []byte, at int, fn func(keys []uint64)) {
	x, next := octet(uint64(text[at]), text, at+2)
	if next == 0 {
		return
	}
	if x, next = octet(x, text, next); next == 0 {
		return
	}
	a[0] = mix(x ^ addressSeed)
	keys := a[:1]
	for end := min(len(text), next+octetDigits); next < end && isDigit(text[next]); next++ {
		x = x<<4 | uint64(text[next]&15)
		keys = append(keys, mix(x^addressSeed))
	}
	fn(keys)
}

// octet appends the lower four bits of each byte of an octet and its dot to x. next is the offset after the dot, or 0
// if there is no octet at this offset.
func octet(x uint64, text []byte, at int) (_ uint64, next int) {
	for i := at; i < len(text) && i <= at+octetDigits; i++ {
		x = x<<4 | uint64(text[i]&15)
		if text[i] == '.' && i > at {
			return x, i + 1
		}
		if !isDigit(text[i]) {
			break
		}
	}
	return 0, 0
}
