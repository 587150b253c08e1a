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

// ngramFilter keeps each line that has one of many long texts, and few other lines. It is a set of the n-grams
// at the first stride offsets of each text. Wherever a text stands in a line, one of these offsets falls on a multiple
// of the stride, so only those places of the line are looked up.
type ngramFilter struct {
	stride int
	// ngrams is exact, because a false positive in the fixed text of a format would keep every line.
	ngrams map[uint64]struct{}
	// words is a Bloom filter that answers most lookups. shift makes an index of a hash.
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
	f.ngrams = make(map[uint64]struct{}, len(texts)*stride)
	for _, text := range texts {
		for i := range stride {
			ngram := binary.LittleEndian.Uint64([]byte(text[i : i+ngramBytes]))
			f.ngrams[ngram] = struct{}{}
			word, mask := f.placeOf(ngram)
			*word |= mask
		}
	}
	return f
}

func (f *ngramFilter) placeOf(ngram uint64) (word *uint64, mask uint64) {
	const goldenRatio = 0x9e3779b97f4a7c15
	high, low := bits.Mul64(ngram, goldenRatio)
	return &f.words[low>>f.shift], 1<<(high&63) | 1<<(high>>6&63)
}

func (f *ngramFilter) match(cpu *cpupool.Slot, line []byte) bool {
	if !cpu.Work(len(line) / f.stride) {
		return false
	}
	for i := 0; i+ngramBytes <= len(line); i += f.stride {
		ngram := binary.LittleEndian.Uint64(line[i:])
		if word, mask := f.placeOf(ngram); *word&mask != mask {
			continue
		}
		if _, ok := f.ngrams[ngram]; ok {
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
