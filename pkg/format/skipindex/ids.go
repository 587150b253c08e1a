package skipindex

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"
)

// A search is for a substring, so its text may be a whole ID or a part of a longer one. The first case is the usual
// one, and costs one key: the tail of an ID, or the hash of a number. The second case is ruled out by the length of the
// block's longest ID or number, or else by samples and anchors.
//
// Anchors are the substrings of anchorSize bytes at the offsets 2, 5, 8 and so on. Every part of minID bytes contains
// one. A search does not know the offset of its text, so it tries the three possible phases. The last digits of a
// number, which change most often, are mostly in no anchor, so successive numbers and timestamps share their anchors.
const (
	anchorSize   = 6
	anchorStride = minID - anchorSize + 1
	firstAnchor  = anchorStride - 1

	// lowerCase maps upper-case ASCII letters in eight bytes to lower case.
	lowerCase = 0x2020202020202020
)

// anchorClasses separate the anchors of numbers by the length of the number. Otherwise a search for a timestamp in
// milliseconds would find the anchors of its neighbours wherever a block has one longer number.
var anchorClasses = [...]struct {
	kind    kind
	longest int
}{{kindAnchor10, 10}, {kindAnchor13, 13}, {kindAnchorLong, maxLength}}

// anchorKind returns the kind of the anchors of a number with n digits.
func anchorKind(n int) kind {
	for _, c := range anchorClasses {
		if n <= c.longest {
			return c.kind
		}
	}
	return kindAnchorLong
}

// tailKey returns the key of the end of an ID.
func tailKey(id []byte) uint64 {
	return mix((binary.LittleEndian.Uint64(id[len(id)-tailSize:]) | lowerCase) ^ tailSeed)
}

func numberKey(digits []byte) uint64 { return mix(xxhash.Sum64(digits) ^ numberSeed) }

// eachAnchor calls fn with the hash of the anchor at an offset of a text, and of the following ones.
func eachAnchor(text []byte, at int, fn func(hash uint64)) {
	for ; at+anchorSize <= len(text); at += anchorStride {
		fn(mix((firstEight(text[at:], anchorSize) | lowerCase) ^ anchorSeed))
	}
}

// anchorKey returns the key of an anchor of a kind. It is in the same zone for all kinds.
func anchorKey(hash uint64, k kind) uint64 { return hash ^ uint64(k)*gramSeed&^zoneBits }

// eachNumber calls fn with the bounds of each maximal run of at least minID digits.
func eachNumber(word []byte, fn func(from, to int)) {
	for last := minID - 1; last < len(word); last += minID {
		// A run that begins after the last one that was looked at includes this byte, or begins behind it.
		if !isDigit(word[last]) {
			continue
		}
		from, to := last, last+1
		for from > 0 && isDigit(word[from-1]) {
			from--
		}
		for to < len(word) && isDigit(word[to]) {
			to++
		}
		if to-from >= minID {
			fn(from, to)
		}
		last = to
	}
}

func isDigit(c byte) bool { return c-'0' <= 9 }
