package compress

import (
	"encoding/binary"
	"math/bits"
)

// sequence is a number of literals and the match that follows them.
type sequence struct {
	// lits is the number of literals, and match the length of the match less minMatch.
	lits, match uint32
	// offset is lastOffset or a distance and offsetBase.
	offset uint32
	// The codes of the three, which determine how many extra bits follow.
	litsCode, matchCode, offsetCode uint8
}

const (
	// minMatch is the minimum length of a match in the format.
	minMatch = 3
	// lastOffset is the code of the repeat offset. The format also has codes for the two offsets before that, which
	// rarely match in logs.
	lastOffset = 1
	offsetBase = 3
)

func newSequence(lits, match int, offset uint32) sequence {
	q := sequence{lits: uint32(lits), match: uint32(match - minMatch), offset: offset, offsetCode: uint8(bits.Len32(offset) - 1)}
	if q.lits < uint32(len(litsCodes)) {
		q.litsCode = litsCodes[q.lits]
	} else {
		q.litsCode = uint8(bits.Len32(q.lits) + 18)
	}
	if q.match < uint32(len(matchCodes)) {
		q.matchCode = matchCodes[q.match]
	} else {
		q.matchCode = uint8(bits.Len32(q.match) + 35)
	}
	return q
}

// The number of extra bits of the codes of lengths, and the codes of short lengths.
var (
	litsBits   = [64]uint8{16: 1, 1, 1, 1, 2, 2, 3, 3, 4, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}
	matchBits  = [64]uint8{32: 1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}
	litsCodes  = [64]uint8(codesOf(64, litsBits[:36]))
	matchCodes = [128]uint8(codesOf(128, matchBits[:53]))
)

// codesOf returns the codes of the lengths below n. A code with b extra bits has 1<<b lengths.
func codesOf(n int, bits []uint8) (codes []uint8) {
	for code, b := range bits {
		for range 1 << b {
			codes = append(codes, uint8(code))
		}
		if len(codes) >= n {
			break
		}
	}
	return codes[:n]
}

// sequenceTables encodes the three numbers of sequences.
type sequenceTables struct{ lits, match, offset fseTable }

// sequenceBytes is an upper bound of the encoded size of a sequence.
const sequenceBytes = 12

// appendSequences appends the sequences section.
func (t *sequenceTables) appendSequences(dst []byte, seqs []sequence) []byte {
	switch n := len(seqs); {
	case n < 0x80:
		dst = append(dst, byte(n))
	case n < 0x7f00:
		dst = append(dst, byte(n>>8)|0x80, byte(n))
	default:
		dst = append(dst, 0xff, byte(n-0x7f00), byte((n-0x7f00)>>8))
	}
	if len(seqs) == 0 {
		return dst
	}
	var lits, match, offset [64]uint32
	for i := range seqs {
		q := &seqs[i]
		lits[q.litsCode&63]++
		match[q.matchCode&63]++
		offset[q.offsetCode&63]++
	}
	modes := len(dst)
	dst = append(dst, 0)
	var litsMode, matchMode, offsetMode byte
	dst, litsMode = t.lits.build(dst, &lits, len(seqs), 9)
	dst, offsetMode = t.offset.build(dst, &offset, len(seqs), 8)
	dst, matchMode = t.match.build(dst, &match, len(seqs), 9)
	dst[modes] = litsMode<<6 | offsetMode<<4 | matchMode<<2
	return t.appendBits(grow(dst, sequenceBytes*(len(seqs)+2)), seqs)
}

// appendBits encodes the sequences, the last one first since the decoder begins at the end. dst has room for them.
// Pending bits are in local variables: this loop takes a fifth of the time of a frame.
func (t *sequenceTables) appendBits(dst []byte, seqs []sequence) []byte {
	out, at := dst[:cap(dst)], len(dst)
	var acc uint64
	var n uint32
	last := &seqs[len(seqs)-1]
	lits, match, offset := t.lits.begin(last.litsCode), t.match.begin(last.matchCode), t.offset.begin(last.offsetCode)
	for i := len(seqs) - 1; i >= 0; i-- {
		q := &seqs[i]
		if i < len(seqs)-1 {
			var b, w uint32
			offset, b, w = t.offset.next(offset, q.offsetCode)
			acc |= uint64(b) << (n & 63)
			n += w
			match, b, w = t.match.next(match, q.matchCode)
			acc |= uint64(b) << (n & 63)
			n += w
			lits, b, w = t.lits.next(lits, q.litsCode)
			acc |= uint64(b) << (n & 63)
			n += w
		}
		w := uint32(litsBits[q.litsCode&63])
		acc |= uint64(q.lits&(1<<(w&31)-1)) << (n & 63)
		n += w
		w = uint32(matchBits[q.matchCode&63])
		if n+w > 63 {
			binary.LittleEndian.PutUint64(out[at:], acc)
			at += int(n >> 3)
			acc >>= n & 56
			n &= 7
		}
		acc |= uint64(q.match&(1<<(w&31)-1)) << (n & 63)
		n += w
		binary.LittleEndian.PutUint64(out[at:], acc)
		at += int(n >> 3)
		acc >>= n & 56
		n &= 7
		w = uint32(q.offsetCode)
		acc |= uint64(q.offset&(1<<(w&31)-1)) << (n & 63)
		n += w
		binary.LittleEndian.PutUint64(out[at:], acc)
		at += int(n >> 3)
		acc >>= n & 56
		n &= 7
	}
	// The decoder begins with the states, after the highest bit that is set.
	for _, state := range [...]struct{ value, log uint32 }{{match, t.match.log}, {offset, t.offset.log}, {lits, t.lits.log}, {1, 1}} {
		acc |= uint64(state.value&(1<<state.log-1)) << n
		n += state.log
	}
	binary.LittleEndian.PutUint64(out[at:], acc)
	return out[:at+int(n+7)>>3]
}
