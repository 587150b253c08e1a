package skipindex

import (
	"bytes"
	"encoding/binary"
	"math/bits"
)

// maxShort is the length of the longest word that a shortWord holds.
const maxShort = 16

// shortWord has the bytes of a word, followed by zeros, which no word has. The zero value is an empty slot.
type shortWord struct{ low, high uint64 }

// shortMasks has for each length the bits of so many bytes.
var shortMasks = func() (masks [maxShort + 1]shortWord) {
	for n := range masks {
		masks[n] = shortWord{1<<(8*n) - 1, 1<<(8*max(n-8, 0)) - 1}
	}
	return masks
}()

// shortAt returns the word of n bytes with which a text begins. It has no branch, which would often be mispredicted.
func shortAt(text *[maxShort]byte, n int) shortWord {
	mask := &shortMasks[n]
	return shortWord{binary.LittleEndian.Uint64(text[:]) & mask.low, binary.LittleEndian.Uint64(text[8:]) & mask.high}
}

func (w shortWord) hash() uint64 {
	return (w.low*0x9fb21c651e98df25 + w.high) * 0xd6e8feb86659fd93 >> 40
}

// longWordSlot is a word of more than maxShort bytes; to is 0 in an empty slot.
type longWordSlot struct {
	hash     uint32
	from, to uint32
	note     uint16
}

// longHash returns a hash of a word of more than maxShort bytes.
func longHash(word []byte) uint64 {
	pair := func(h uint64, b []byte) uint64 {
		high, low := bits.Mul64(binary.LittleEndian.Uint64(b)^gramSeed, binary.LittleEndian.Uint64(b[8:])^h)
		return high ^ low
	}
	h := pair(sampleSeed+uint64(len(word)), word[len(word)-maxShort:])
	for ; len(word) > maxShort; word = word[maxShort:] {
		h = pair(h, word)
	}
	return h
}

// wordSet has the distinct words of a text, in hash tables with open addressing. Each word has a note, which is the
// caller's. The buffers are reused.
type wordSet struct {
	short []shortWord
	// notes has the note of each slot of short.
	notes                 []uint16
	long                  []longWordSlot
	shortCount, longCount int
}

// reset empties the set for a text of the given size. A short text uses, and clears, only the beginning of each table.
func (s *wordSet) reset(size int) {
	if s.short == nil || cap(s.short)+cap(s.long) > 1<<17 {
		s.short, s.notes, s.long = make([]shortWord, 1<<12), make([]uint16, 1<<12), make([]longWordSlot, 1<<11)
	}
	s.short = s.short[:min(cap(s.short), 2<<bits.Len(uint(size/minWord)))]
	s.long = s.long[:min(cap(s.long), 2<<bits.Len(uint(size/maxShort)))]
	clear(s.short)
	clear(s.long)
	s.shortCount, s.longCount = 0, 0
}

// inFirstSlot returns the note of a word if the set has it in the slot of its hash, as it has most frequent words.
func (s *wordSet) inFirstSlot(w shortWord) (note uint16, ok bool) {
	at := w.hash() & uint64(len(s.short)-1)
	slot := &s.short[at]
	return s.notes[at], (slot.low^w.low)|(slot.high^w.high) == 0
}

// add adds the word text[from:to], and reports whether it is new. All words of a set must be of the same text. The
// caller must set the note of a new word before the next call.
func (s *wordSet) add(text []byte, from, to int) (note *uint16, added bool) {
	if to-from > maxShort {
		return s.addLong(text, from, to)
	}
	if from+maxShort <= len(text) {
		return s.addShort(shortAt((*[maxShort]byte)(text[from:]), to-from))
	}
	var padded [maxShort]byte
	copy(padded[:], text[from:to])
	return s.addShort(shortAt(&padded, to-from))
}

func (s *wordSet) addShort(w shortWord) (note *uint16, added bool) {
	if 2*s.shortCount >= len(s.short) {
		s.growShort()
	}
	mask := uint64(len(s.short) - 1)
	at := w.hash() & mask
	for ; s.short[at].low != 0; at = (at + 1) & mask {
		if s.short[at] == w {
			return &s.notes[at], false
		}
	}
	s.short[at] = w
	s.shortCount++
	return &s.notes[at], true
}

func (s *wordSet) growShort() {
	old, notes := s.short, s.notes
	s.short, s.notes, s.shortCount = make([]shortWord, 2*len(old)), make([]uint16, 2*len(old)), 0
	for i, w := range old {
		if w.low != 0 {
			note, _ := s.addShort(w)
			*note = notes[i]
		}
	}
}

func (s *wordSet) addLong(text []byte, from, to int) (note *uint16, added bool) {
	if 2*s.longCount >= len(s.long) {
		s.growLong()
	}
	word := text[from:to]
	h := uint32(longHash(word))
	mask := uint32(len(s.long) - 1)
	at := h & mask
	for ; s.long[at].to != 0; at = (at + 1) & mask {
		if slot := &s.long[at]; slot.hash == h && bytes.Equal(text[slot.from:slot.to], word) {
			return &slot.note, false
		}
	}
	s.long[at] = longWordSlot{hash: h, from: uint32(from), to: uint32(to)}
	s.longCount++
	return &s.long[at].note, true
}

func (s *wordSet) growLong() {
	old := s.long
	s.long = make([]longWordSlot, 2*len(old))
	mask := uint32(len(s.long) - 1)
	for _, slot := range old {
		if slot.to == 0 {
			continue
		}
		at := slot.hash & mask
		for s.long[at].to != 0 {
			at = (at + 1) & mask
		}
		s.long[at] = slot
	}
}
