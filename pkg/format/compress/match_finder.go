package compress

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

// matchFinder finds repeated bytes. A log line is mostly a copy of an earlier one with other numbers and names, so a
// match usually continues at the same offset a few bytes behind the end of the last one: that is tried first. Otherwise
// a hash table has the last position of the next seven bytes. Shorter sequences are so frequent that their last
// position is rarely a long match.
type matchFinder struct {
	// table has the last position of seven bytes by their hash.
	table [1 << finderBits]uint32
	// rep is the last offset (repeat offset).
	rep int
	// lits and seqs are the results of find.
	lits []byte
	seqs []sequence
}

const (
	finderBits = 15
	// minInput is the minimum length of a match.
	minInput = 4
	// inputMargin is the minimum distance of a match from the end: find reads up to that many bytes ahead.
	inputMargin = 24
	// overhang is the number of bytes that are copied at once for few literals.
	overhang = 16
)

// reset begins a frame. It removes all state of the previous one, so that the output is deterministic.
func (f *matchFinder) reset() {
	clear(f.table[:])
	f.rep = 1
	if f.lits == nil {
		f.lits, f.seqs = make([]byte, maxFrameBlock+overhang), make([]sequence, maxFrameBlock/minInput+1)
	}
}

// load64 and load32 read without bounds checks, which would take a fifth of the time of a frame. The caller ensures
// that the bytes exist.
func load64(b []byte, i int) uint64 {
	return binary.LittleEndian.Uint64((*[8]byte)(unsafe.Add(unsafe.Pointer(unsafe.SliceData(b)), i))[:])
}

func load32(b []byte, i int) uint32 {
	return binary.LittleEndian.Uint32((*[4]byte)(unsafe.Add(unsafe.Pointer(unsafe.SliceData(b)), i))[:])
}

// hashOf returns the index in the table for these seven bytes.
func hashOf(x uint64) uint32 { return uint32(x << 8 * 0x9e3779b185ebca87 >> (64 - finderBits)) }

// fourZeros returns the number of bits before the first four consecutive zero bytes; 64 if there are none.
func fourZeros(x uint64) int {
	const low = 0x7f7f7f7f7f7f7f7f
	z := ^((x&low + low) | x | low)
	z &= z >> 8
	z &= z >> 16
	return bits.TrailingZeros64(z) &^ 7
}

// find splits src[from:to], at most maxFrameBlock bytes, into sequences and literals. The last literals follow the last
// match. Matches may refer to all of src before them.
func (f *matchFinder) find(src []byte, from, to int) {
	table, rep := &f.table, f.rep
	lits, seqs := f.lits[:cap(f.lits)], f.seqs[:cap(f.seqs)]
	filled, count := 0, 0
	// done is the end of the last sequence. A match directly there would have no literals, and then the format encodes
	// the repeat offset differently.
	done, s := from, max(from+1, 8)
	for s < to-inputMargin {
		var c, n int
		offset := uint32(lastOffset)
		x := load64(src, s)
		if z := fourZeros(x ^ load64(src, s-rep)); z < 64 {
			s += z / 8
			n = minInput + same(src, s+minInput, s+minInput-rep, to)
		} else {
			// The repeat offset was tried for five positions from here.
			for range 4 {
				h := hashOf(x)
				c = int(table[h])
				table[h] = uint32(s)
				if uint32(x) == load32(src, c) {
					goto found
				}
				s++
				x = load64(src, s)
			}
			// Skip faster through data without matches.
			s += (s - done) >> 6
			continue
		found:
			n = minInput + same(src, s+minInput, c+minInput, to)
			for s > done && c > 0 && src[s-1] == src[c-1] {
				s, c, n = s-1, c-1, n+1
			}
			if s-c != rep || s == done {
				rep = s - c
				offset = uint32(rep) + offsetBase
			}
		}
		if k := s - done; k <= overhang {
			binary.LittleEndian.PutUint64(lits[filled:], load64(src, done))
			binary.LittleEndian.PutUint64(lits[filled+8:], load64(src, done+8))
		} else {
			copy(lits[filled:], src[done:s])
		}
		filled += s - done
		seqs[count] = newSequence(s-done, n, offset)
		count++
		s += n
		done = s
		if s < to-inputMargin {
			table[hashOf(load64(src, s-2))] = uint32(s - 2)
		}
	}
	filled += copy(lits[filled:], src[done:to])
	f.lits, f.seqs, f.rep = lits[:filled], seqs[:count], rep
}

// same returns the length of the common bytes at a and at b, which is before a, up to the end.
func same(src []byte, a, b, end int) int {
	begin := a
	for a+16 <= end {
		x, y := load64(src, a)^load64(src, b), load64(src, a+8)^load64(src, b+8)
		if x|y != 0 {
			n := bits.TrailingZeros64(x)
			if x == 0 {
				n = 64 + bits.TrailingZeros64(y)
			}
			return a - begin + n/8
		}
		a, b = a+16, b+16
	}
	for a < end && src[a] == src[b] {
		a, b = a+1, b+1
	}
	return a - begin
}
