package logline

import (
	"math/bits"
	"slices"
)

// levelPrefixes are the first letters of all names that count as a level in a text. There may be eight of them, each of
// at most prefixLen letters.
var levelPrefixes = []string{"trac", "debu", "info", "warn", "err", "crit", "fata"}

const prefixLen = 4

// prefixMismatches has, for each byte, a bit for each place of each prefix that the byte does not match in either case.
// Byte k of a value is for place k, and bit j of that byte is for prefix j.
var prefixMismatches = func() (t [256]uint64) {
	for c := range t {
		t[c] = 1<<(8*prefixLen) - 1
		for j, prefix := range levelPrefixes {
			for k := range prefixLen {
				if k >= len(prefix) || byte(c)|0x20 == prefix[k] {
					t[c] &^= 1 << (8*k + j)
				}
			}
		}
	}
	return t
}()

// indexLevelPrefix returns the index of the first of levelPrefixes in b, in any case, or -1. Access logs and many
// others name no level, so that all their bytes pass here. It is the shift-or algorithm, for all prefixes and for four
// bytes at a time: a byte of the state has a zero bit while the last bytes of the text match the start of that prefix.
func indexLevelPrefix(b []byte) int {
	t := &prefixMismatches
	state := ^uint64(0)
	var tail [4]byte
	for i := 0; i <= len(b); i += 4 {
		next := &tail
		if len(b)-i >= 4 {
			next = (*[4]byte)(b[i:])
		} else {
			copy(tail[:], b[i:]) // The zeros behind the text complete a short prefix at its end.
		}
		state = state<<32 | (t[next[0]]<<24 | t[next[1]]<<16 | t[next[2]]<<8 | t[next[3]])
		// Each byte of matches is for one of the four bytes as the last place of a prefix, the highest for the first.
		if matches := ^uint32(state >> 24); matches != 0 {
			return i + bits.LeadingZeros32(matches)/8 - (prefixLen - 1)
		}
	}
	return -1
}

// beginsWord reports whether a word begins at i: after a byte that is in no word, or after the code of a colour.
func beginsWord(line []byte, i int) bool {
	if i == 0 || wordClass[line[i-1]] == wordNone {
		return true
	}
	if line[i-1] != 'm' {
		return false
	}
	for j, c := range slices.Backward(line[:i-1]) {
		if (c < '0' || c > '9') && c != ';' {
			return c == '[' && colourLen(line, j) > 0
		}
	}
	return false
}
