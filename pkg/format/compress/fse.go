package compress

import "math/bits"

// fseTable encodes the symbols of one kind in a block with finite state entropy (RFC 8878).
type fseTable struct {
	// log is the binary logarithm of the number of states.
	log uint32
	// states are the next states, grouped by symbol.
	states [512]uint16
	codes  [64]fseSymbol
}

// fseSymbol is the state transition of a symbol: it writes (state+bits)>>16 bits, and find is the offset of its next
// states.
type fseSymbol struct {
	bits uint32
	find uint32
}

// The encodings of a table.
const (
	fseRLE        = 1
	fseCompressed = 2
)

// build builds the table for the symbol counts, and appends its encoding.
func (t *fseTable) build(dst []byte, count *[64]uint32, total int, maxLog uint32) (_ []byte, mode byte) {
	last, most, used := 0, 0, 0
	for s, n := range count {
		if n > 0 {
			last = s
			used++
			if n > count[most] {
				most = s
			}
		}
	}
	if used == 1 {
		t.log = 0
		t.states[0], t.states[1] = 1, 1
		t.codes[last] = fseSymbol{}
		return append(dst, byte(last)), fseRLE
	}
	// Few symbols need no fine resolution.
	t.log = min(maxLog, max(uint32(bits.Len(uint(total-1)))-2, uint32(bits.Len(uint(used)))+1, 5))
	size := int32(1) << t.log
	var share [64]int32
	left := size
	scale := uint64(size) << 32 / uint64(total)
	for s := range last + 1 {
		if count[s] > 0 {
			share[s] = max(1, int32((uint64(count[s])*scale+1<<31)>>32))
			left -= share[s]
		}
	}
	for left < 0 {
		// Rare symbols were rounded up, at the expense of the most frequent ones.
		big := most
		for s := range last + 1 {
			if share[s] > share[big] {
				big = s
			}
		}
		give := min(-left, max(1, share[big]/8))
		share[big] -= give
		left += give
	}
	share[most] += left
	t.spread(&share, last)
	return appendShares(dst, &share, t.log), fseCompressed
}

// spread assigns the states to the symbols.
func (t *fseTable) spread(share *[64]int32, last int) {
	size := 1 << t.log
	var symbols [512]uint8
	var next [64]uint16
	at, mask, step := 0, size-1, size>>1+size>>3+3
	total := uint32(0)
	for s := range last + 1 {
		n := share[s]
		if n == 0 {
			continue
		}
		next[s] = uint16(total)
		for range n {
			symbols[at&511] = uint8(s)
			at = (at + step) & mask
		}
		out := t.log
		if n > 1 {
			out -= uint32(bits.Len32(uint32(n-1))) - 1
		}
		t.codes[s] = fseSymbol{bits: out<<16 - uint32(n)<<out, find: total - uint32(n)}
		total += uint32(n)
	}
	for u := range size {
		s := symbols[u] & 63
		t.states[next[s]&511] = uint16(size + u)
		next[s]++
	}
}

// begin returns the initial state of the encoder, which is the last one of the decoder.
func (t *fseTable) begin(symbol uint8) uint32 {
	c := t.codes[symbol&63]
	n := (c.bits + 1<<15) >> 16
	return uint32(t.states[((n<<16-c.bits)>>n+c.find)&511])
}

// next encodes a symbol: it returns the next state, and the n bits to write.
func (t *fseTable) next(state uint32, symbol uint8) (after, b, n uint32) {
	c := t.codes[symbol&63]
	n = (state + c.bits) >> 16
	return uint32(t.states[(state>>(n&31)+c.find)&511]), state & (1<<(n&31) - 1), n
}

// appendShares appends the encoding of a table.
func appendShares(dst []byte, share *[64]int32, log uint32) []byte {
	acc, n := log-5, uint(4)
	flush := func() {
		for ; n >= 8; n -= 8 {
			dst = append(dst, byte(acc))
			acc >>= 8
		}
	}
	// left is the sum of the remaining shares plus one. It determines the width of the next share; low values take one
	// bit less.
	left := int32(1)<<log + 1
	for s := 0; left > 1; {
		width := uint(bits.Len32(uint32(left)))
		half := int32(1) << (width - 1)
		short := 2*half - 1 - left
		v := share[s] + 1
		left -= share[s]
		if v >= half {
			v += short
		}
		acc |= uint32(v) << n
		n += width
		if v < short {
			n--
		}
		flush()
		s++
		if share[s-1] > 0 || left <= 1 {
			continue
		}
		zeros := 0
		for share[s] == 0 {
			s++
			zeros++
		}
		for ; zeros >= 3; zeros -= 3 {
			acc |= 3 << n
			n += 2
			flush()
		}
		acc |= uint32(zeros) << n
		n += 2
		flush()
	}
	if n > 0 {
		dst = append(dst, byte(acc))
	}
	return dst
}
