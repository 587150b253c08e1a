package skipindex

import (
	"bytes"
	"iter"
	"unicode"
	"unicode/utf8"

	"logstore/internal/unicode15"
)

// Words beyond ASCII have n-grams, too. A rune gram is the shortest run of letters from some place on that has at least
// runeGramBytes bytes in UTF-8. So it has three Cyrillic or Greek letters, two Chinese characters, or four Latin
// letters of which one has an accent. Grams ignore the bounds of words, so they also serve scripts without spaces.
//
// Each valid rune beyond ASCII counts as a letter here, also punctuation. Grams ignore case, by the simple folding of
// Unicode 15. UTF-8 is self-synchronizing, so a valid rune of a text is the same rune in each line that has the text,
// whatever invalid bytes surround it.
const (
	runeGramBytes = 5
	runeGramSeed  = 0x2545f4914f6cdd1d
)

// eachRuneGram calls fn with each rune gram of a text, as its folded bytes in UTF-8, the last one lowest. The grams
// have at least gramBytes bytes, which must not exceed runeGramBytes.
func eachRuneGram(text []byte, gramBytes int, fn func(gram uint64)) {
	// The window has the letters of the grams that are not complete yet.
	window, size := uint64(0), 0
	for len(text) > 0 {
		r, n := utf8.DecodeRune(text)
		text = text[n:]
		// A regular expression takes invalid bytes for U+FFFD, so this rune says nothing about the bytes of a line.
		if r == utf8.RuneError || (r < utf8.RuneSelf && class[r]&classLetter == 0) {
			window, size = 0, 0
			continue
		}

		var encoded [utf8.UTFMax]byte
		folded, _ := foldRune(r)
		for _, c := range utf8.AppendRune(encoded[:0], folded) {
			window, size = window<<8|uint64(c), size+1
		}
		for size >= gramBytes {
			fn(window)
			size--
			for size > 0 && !utf8.RuneStart(byte(window>>(8*size-8))) {
				size--
			}
			window &= 1<<(8*size) - 1
		}
	}
}

// stableParts returns the parts of a text between the runes that Unicode 15 and today's Unicode fold differently. A
// search may require only the grams of these parts: its regular expression folds by today's Unicode, and so did the
// writer of a skip index if it was release 0.15.0, built with Go 1.27.
func stableParts(text []byte) iter.Seq[[]byte] {
	return bytes.FieldsFuncSeq(text, func(r rune) bool {
		_, isStable := foldRune(r)
		return !isStable
	})
}

// eachRuneGramKey calls fn with the key of each rune gram of a word that has a letter beyond ASCII.
func eachRuneGramKey(word []byte, fn func(key uint64)) {
	eachRuneGram(word, runeGramBytes, func(gram uint64) {
		if gram&0x8080808080808080 != 0 {
			fn(mix(gram ^ runeGramSeed))
		}
	})
}

// foldRune is unicode15.Fold, but faster for the common scripts.
func foldRune(r rune) (least rune, isStable bool) {
	switch {
	case r >= 'a' && r <= 'z':
		return r - 'a' + 'A', true
	case r < utf8.RuneSelf, r >= 0x3000 && r <= 0x9fff, r >= 0xac00 && r <= 0xd7ff:
		return r, true // Chinese, Japanese and Korean have no case.
	case r < rune(len(foldedAlphabets)):
		return rune(foldedAlphabets[r].least), foldedAlphabets[r].isStable
	}
	return unicode15.Fold(r)
}

type foldedRune struct {
	least    uint16
	isStable bool
}

// foldedAlphabets has the results of unicode15.Fold for Latin, Greek and Cyrillic.
var foldedAlphabets = func() (t [0x500]foldedRune) {
	for r := range t {
		least, isStable := unicode15.Fold(rune(r))
		t[r] = foldedRune{uint16(least), isStable}
	}
	return t
}()

// leastFold returns the least of the runes that a regular expression takes for r. None of them is shorter in UTF-8.
func leastFold(r rune) rune {
	least := r
	for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
		least = min(least, other)
	}
	return least
}
