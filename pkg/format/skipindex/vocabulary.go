package skipindex

import (
	"encoding/binary"
	"iter"
	"math/bits"
	"slices"
	"unicode/utf8"
)

// The vocabulary of a chunk says exactly which lines have a word, so a count of the word decompresses no block.
//
// It is made of runs. A run is a maximal sequence of ASCII letters and bytes from 0x80 on. Runs of less than minWord
// bytes are left out, and so are those of hex digits alone, which are parts of IDs. Lines have few distinct sets of
// runs: about one for each message of a program. So the vocabulary lists the runs, the sets, and each line's set.
//
// If a text would be a run by itself, each of its occurrences lies within a run of the line. So a line has the text
// exactly if one of the runs of its set does, also where the text is only a part of a word. Other texts, such as
// phrases, need the lines. But their runs still rule out the lines that lack one.
//
// Random names and tokens bring many rare runs, and each of them a new set. A chunk may leave out rare runs, but only
// those that share no rune gram with a listed run. Then a text that has a gram and is in some listed run is in no
// missing run, and the answer is still exact. For other texts, the blocks that lack runs answer nothing.
type vocabulary struct {
	// states has listsNoRuns, listsAllRuns or listsSomeRuns for each block.
	states []byte
	// runs has each run followed by runEnd.
	runs []byte
	// sets has each set as runSet.flush writes it.
	sets []byte
	// lines has a section for each block, with the uv number of each line's set.
	lines []byte
}

// What a vocabulary has of the runs of a block. The numbers are on disk.
const (
	listsNoRuns = iota
	listsAllRuns
	listsSomeRuns
)

// runEnd separates the runs. No run has this byte.
const runEnd = '\n'

// memory returns the size of a vocabulary, which may be nil.
func (v *vocabulary) memory() int {
	if v == nil {
		return 0
	}
	return len(v.states) + len(v.runs) + len(v.sets) + len(v.lines)
}

func isRunByte(c byte) bool { return class[c]&classLetter != 0 || c >= utf8.RuneSelf }

// runsOf yields the runs of a text.
func runsOf(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for from := 0; from < len(text); from++ {
			to := from
			for to < len(text) && isRunByte(text[to]) {
				to++
			}
			if run := text[from:to]; len(run) >= minWord && !isHex(run) && !yield(run) {
				return
			}
			from = to
		}
	}
}

// RunsOf returns the parts of a text that vocabularies can look up. With fold, the text must be valid UTF-8.
func RunsOf(text string, fold bool) (runs []string) {
	for run := range runsOf([]byte(text)) {
		shortest := len(run)
		if fold {
			// The same letters in another case may have fewer bytes, too few for a run.
			shortest = 0
			for _, r := range string(run) {
				shortest += utf8.RuneLen(foldRune(r))
			}
		}
		if shortest >= minWord {
			runs = append(runs, string(run))
		}
	}
	return runs
}

// runSet collects the numbers of some runs.
type runSet struct {
	bits []uint64
}

// grow makes room for the numbers below count.
func (s *runSet) grow(count int) {
	s.bits = zeroed(s.bits, count/64+1)
}

func (s *runSet) add(number uint32) { s.bits[number/64] |= 1 << (number % 64) }

// flush appends the set and empties it. The runs of a message are numbered in a row, so the set is written as ranges:
// uv one more than the gap to the range before, and uv the length. A zero follows the last range.
func (s *runSet) flush(dst []byte) []byte {
	last, before := 0, uint64(0)
	extra := 1
	for w, word := range s.bits {
		// Ranges begin and end in turns where a bit differs from the one before. The last bit is never set.
		for edges := word ^ (word<<1 | before); edges != 0; edges &= edges - 1 {
			at := 64*w + bits.TrailingZeros64(edges)
			dst = binary.AppendUvarint(dst, uint64(at-last+extra))
			last, extra = at, 1-extra
		}
		before = word >> 63
	}
	clear(s.bits)
	return append(dst, 0)
}

// cutSet appends the numbers in the first of some sets to dst, and returns the other sets. It reports false unless
// the set is valid and all its numbers are below count.
func cutSet(dst []uint32, sets []byte, count int) (numbers []uint32, rest []byte, ok bool) {
	for at := uint64(0); ; {
		gap, n := binary.Uvarint(sets)
		if n <= 0 || gap == 0 {
			return dst, sets[max(n, 0):], n > 0
		}
		length, k := binary.Uvarint(sets[n:])
		if left := uint64(count) - at; k <= 0 || gap-1 > left || length > left-(gap-1) {
			return dst, nil, false
		}
		sets, at = sets[n+k:], at+gap-1
		for range length {
			dst = append(dst, uint32(at))
			at++
		}
	}
}

// readLines appends the number of each line's set to dst. It reports false unless all numbers are below count.
func readLines(dst []uint32, section []byte, count int) ([]uint32, bool) {
	dst = slices.Grow(dst, len(section))
	for i := 0; i < len(section); i++ {
		number := uint64(section[i])
		if number >= 0x80 {
			var n int
			if number, n = binary.Uvarint(section[i:]); n <= 0 {
				return dst, false
			}
			i += n - 1
		}
		if number >= uint64(count) {
			return dst, false
		}
		dst = append(dst, uint32(number))
	}
	return dst, true
}
