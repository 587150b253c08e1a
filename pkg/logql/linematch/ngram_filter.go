package linematch

import (
	"encoding/binary"
	"math/bits"

	"logstore/internal/cpupool"
	"logstore/internal/shortcut"
)

var listFilterSwitch = shortcut.NewSwitch("list-filter")

const (
	ngramBytes = 8
	maxStride  = 16
)

// ngramFilter keeps each line that has one of many long texts, and few other lines. It is a Bloom filter of the n-grams
// at the first stride offsets of each text. Wherever a text stands in a line, one of these offsets falls on a multiple
// of the stride, so only those places of the line are looked up.
type ngramFilter struct {
	stride int
	// words has a length that is a power of two, and shift makes an index of a hash.
	words []uint64
	shift int
}

// newNgramFilter returns nil if a text is too short.
func newNgramFilter(texts []string) *ngramFilter {
	stride := maxStride
	for _, text := range texts {
		stride = min(stride, len(text)-ngramBytes+1)
	}
	if stride < 1 || listFilterSwitch.Off() {
		return nil
	}
	// With a word for each n-gram, about one lookup in a thousand is a false positive.
	size := bits.Len(uint(len(texts) * stride))
	f := &ngramFilter{stride: stride, words: make([]uint64, 1<<size), shift: 64 - size}
	for _, text := range texts {
		for i := range stride {
			word, mask := f.placeOf([]byte(text[i : i+ngramBytes]))
			*word |= mask
		}
	}
	return f
}

func (f *ngramFilter) placeOf(ngram []byte) (word *uint64, mask uint64) {
	const goldenRatio = 0x9e3779b97f4a7c15
	high, low := bits.Mul64(binary.LittleEndian.Uint64(ngram), goldenRatio)
	return &f.words[low>>f.shift], 1<<(high&63) | 1<<(high>>6&63)
}

func (f *ngramFilter) match(cpu *cpupool.Slot, line []byte) bool {
	if !cpu.Work(len(line) / f.stride) {
		return false
	}
	for i := 0; i+ngramBytes <= len(line); i += f.stride {
		if word, mask := f.placeOf(line[i:]); *word&mask == mask {
			return true
		}
	}
	return false
}

// MayContainAny is ContainsAny for any number of literals. Its filter may keep other lines, too.
func MayContainAny(lits []Literal) *Filter {
	if len(lits) <= MaxLiterals {
		return ContainsAny(lits)
	}
	texts := make([]string, len(lits))
	for i := range lits {
		if lits[i].Fold {
			return nil
		}
		texts[i] = lits[i].Text
	}
	if f := newNgramFilter(texts); f != nil {
		return &Filter{matcher: f}
	}
	return nil
}
