package column

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// packedGroup is the number of integers that share a minimum and a bit width.
const packedGroup = 128

// flagPatched is set in the width of a group with exceptions.
const flagPatched = 1 << 7

// AppendPacked encodes integers by patched frame of reference and bit packing, in groups: uv minimum, u8 width in bits,
// and the differences to the minimum as a stream of bits, lowest first, padded to a whole byte. The upper bits of the
// few differences that exceed the width follow as exceptions, so one long pause does not widen all times of a group.
func AppendPacked(dst []byte, v []uint64) []byte {
	for g := range slices.Chunk(v, packedGroup) {
		low := slices.Min(g)
		width, exceptions := bestWidth(g, low)
		dst = binary.AppendUvarint(dst, low)
		if exceptions == 0 {
			dst = appendBits(append(dst, byte(width)), g, low, width)
			continue
		}
		dst = appendBits(append(dst, byte(width)|flagPatched), g, low, width)
		dst = append(dst, byte(exceptions))
		for i, x := range g {
			if upper := (x - low) >> width; upper != 0 {
				dst = binary.AppendUvarint(append(dst, byte(i)), upper)
			}
		}
	}
	return dst
}

// bestWidth returns the width with which a group is smallest, and the number of its exceptions.
func bestWidth(g []uint64, low uint64) (width, exceptions int) {
	var counts [65]int
	widest := 0
	for _, x := range g {
		n := bits.Len64(x - low)
		counts[n]++
		widest = max(widest, n)
	}
	width = widest
	best, wider := len(g)*widest, 0
	for w := widest - 1; w >= 0; w-- {
		wider += counts[w+1]
		size := len(g)*w + 8
		for n := w + 1; n <= widest; n++ {
			size += 8 * counts[n] * (1 + (n-w+6)/7)
		}
		if size < best {
			best, width, exceptions = size, w, wider
		}
	}
	return width, exceptions
}

// group is an encoded group of count numbers.
type group struct {
	low          uint64
	width, count int
	// bits continues beyond the group, so that it can be read eight bytes at a time.
	bits       []byte
	exceptions []byte
}

// cutGroup returns the group of count numbers at the beginning of src, and the rest.
func cutGroup(src []byte, count int) (g group, rest []byte, ok bool) {
	low, k := binary.Uvarint(src)
	if k <= 0 || k >= len(src) {
		return g, nil, false
	}
	g = group{low: low, width: int(src[k] &^ flagPatched), count: count, bits: src[k+1:]}
	size := (count*g.width + 7) / 8
	if g.width > 64 || size > len(g.bits) {
		return g, nil, false
	}

	rest = g.bits[size:]
	if patched := src[k]&flagPatched != 0; !patched || len(rest) == 0 {
		return g, rest, !patched
	}
	end := 1
	for range rest[0] {
		if end >= len(rest) || int(rest[end]) >= count {
			return g, nil, false
		}
		_, n := binary.Uvarint(rest[end+1:])
		if n <= 0 {
			return g, nil, false
		}
		end += 1 + n
	}
	g.exceptions = rest[1:end]
	return g, rest[end:], true
}

// appendTo appends the numbers to dst, which has room for them.
func (g *group) appendTo(dst []uint64) []uint64 {
	out := readBits(dst, g.bits, g.count, g.low, g.width)
	for e := g.exceptions; len(e) > 0; {
		upper, n := binary.Uvarint(e[1:])
		out[len(dst)+int(e[0])] += upper << g.width
		e = e[1+n:]
	}
	return out
}

func appendBits(dst []byte, g []uint64, low uint64, width int) []byte {
	size := (len(g)*width + 7) / 8
	dst = slices.Grow(dst, size)
	acc, have := uint64(0), 0
	end := len(dst) + size
	for _, x := range g {
		x = (x - low) & (1<<width - 1)
		acc |= x << have
		if have+width < 64 {
			have += width
			continue
		}
		dst = binary.LittleEndian.AppendUint64(dst, acc)
		acc = x >> (64 - have) // 0 if have is 0
		have = have + width - 64
	}
	for ; len(dst) < end; acc >>= 8 {
		dst = append(dst, byte(acc))
	}
	return dst[:end]
}

// ReadPacked appends to dst n integers that AppendPacked has encoded. ok is false if src is invalid or has trailing
// bytes.
func ReadPacked(dst []uint64, src []byte, n int) (out []uint64, ok bool) {
	// A group has at least two bytes.
	if n < 0 || n > len(src)/2*packedGroup {
		return dst, false
	}
	dst = slices.Grow(dst, n)
	for ; n > 0; n -= packedGroup {
		var g group
		if g, src, ok = cutGroup(src, min(n, packedGroup)); !ok {
			return dst, false
		}
		dst = g.appendTo(dst)
	}
	return dst, len(src) == 0
}

func readBits(dst []uint64, src []byte, count int, low uint64, width int) []uint64 {
	out := dst[len(dst) : len(dst)+count]
	if width == 0 {
		for i := range out {
			out[i] = low
		}
		return dst[:len(dst)+count]
	}
	mask := uint64(1)<<width - 1 // all bits for 64
	i := 0
	// Eight narrow numbers, as those of most columns, take one load.
	for w := uint(width) & 15; width <= 8 && i+8 <= count && i/8*width+8 <= len(src); i += 8 {
		x, o := binary.LittleEndian.Uint64(src[i/8*width:]), out[i:i+8:i+8]
		o[0], o[1], o[2], o[3] = low+x&mask, low+x>>w&mask, low+x>>(2*w)&mask, low+x>>(3*w)&mask
		x >>= 4 * w
		o[4], o[5], o[6], o[7] = low+x&mask, low+x>>w&mask, low+x>>(2*w)&mask, low+x>>(3*w)&mask
	}
	if width <= 56 {
		for bit := i * width; i < count && bit>>3+8 <= len(src); i++ {
			out[i] = low + binary.LittleEndian.Uint64(src[bit>>3:])>>(bit&7)&mask
			bit += width
		}
	}
	for ; i < count; i++ {
		x := uint64(0)
		for b := 0; b < width; b++ {
			at := i*width + b
			x |= uint64(src[at>>3]>>(at&7)&1) << b
		}
		out[i] = low + x
	}
	return dst[:len(dst)+count]
}
