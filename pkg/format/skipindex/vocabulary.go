package skipindex

import (
	"encoding/binary"
	"iter"
	"math"
	"math/bits"
	"slices"
	"unicode/utf8"

	"logstore/internal/decbuf"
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
// those that have no mark of a listed run. The marks of a run are its rune grams, which ignore case, or the run itself
// if it is too short for one. So a text that has such a mark is in no missing run, and its answer is still exact. For
// other texts, the blocks that lack runs answer nothing.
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
				shortest += utf8.RuneLen(leastFold(r))
			}
		}
		if shortest >= minWord {
			runs = append(runs, string(run))
		}
	}
	return runs
}

// eachMark calls fn with each mark of a run.
func eachMark(run []byte, fn func(mark uint64)) {
	hasGram := false
	eachRuneGram(run, runeGramBytes, func(gram uint64) {
		hasGram = true
		fn(gram)
	})
	if !hasGram {
		eachRuneGram(run, minWord, fn)
	}
}

// eachPossibleMark calls fn with each part of a text that may be the mark of some run.
func eachPossibleMark(text []byte, fn func(mark uint64)) {
	eachRuneGram(text, runeGramBytes, fn)
	eachRuneGram(text, minWord, fn)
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

// span is a range of numbers of runs.
type span struct{ from, to uint32 }

// cutSet appends the ranges of the first of some sets to dst, and returns the other sets. It reports false unless the
// set is valid and all its numbers are below count.
func cutSet(dst []span, sets []byte, count int) (ranges []span, rest []byte, ok bool) {
	for end := uint64(0); len(sets) > 0; {
		if sets[0] == 0 {
			return dst, sets[1:], true
		}
		var gap, length uint64
		if len(sets) > 1 && sets[0]|sets[1] < 0x80 {
			gap, length, sets = uint64(sets[0]), uint64(sets[1]), sets[2:]
		} else {
			r := decbuf.Buf{B: sets}
			gap, length = r.Upto(math.MaxInt32), r.Upto(math.MaxInt32)
			if sets = r.B; r.Failed() || gap == 0 {
				break
			}
		}
		from := end + gap - 1
		if end = from + length; end > uint64(count) {
			break
		}
		dst = append(dst, span{uint32(from), uint32(end)})
	}
	return dst, nil, false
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
