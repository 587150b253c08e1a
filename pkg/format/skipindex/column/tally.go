package column

import (
	"encoding/binary"
	"math/bits"
)

// Tally decodes the values of a column of so many entries, and returns the number of entries with each value. Element
// 0 counts the entries without a value. It reuses counts, and reports whether the column is valid.
func (c *Column) Tally(data []byte, entries int, counts []uint32) ([]uint32, bool) {
	if IsDecimals(data) {
		if !c.Decode(data, entries) {
			return counts, false
		}
		counts = zeroed(counts, len(c.Values)+1)
		for _, number := range c.Index {
			counts[number]++
		}
		return counts, true
	}

	src, ok := c.decodeDictionary(data)
	counts = append(counts[:0], make([]uint32, len(c.Values)+1)...)

	var buffer [packedGroup]uint64
	for ; ok && entries > 0; entries -= packedGroup {
		var g group
		g, src, ok = cutGroup(src, min(entries, packedGroup))
		if !ok || g.tallyNarrow(counts) {
			continue
		}

		numbers := g.appendTo(buffer[:0])
		for _, number := range numbers {
			if number >= uint64(len(counts)) {
				return counts, false
			}
			counts[number]++
		}
	}
	return counts, ok && len(src) == 0
}

// tallyNarrow counts the numbers of a group of at most two bits without unpacking them, as most groups of levels and
// methods are. It reports false, having counted nothing, for other groups.
func (g *group) tallyNarrow(counts []uint32) bool {
	if g.width > 2 || g.count < packedGroup || len(g.exceptions) > 0 || g.low >= uint64(len(counts)) {
		return false
	}

	const even = 0x5555555555555555
	var found [4]int
	for i := range g.width * packedGroup / 64 {
		low, high := binary.LittleEndian.Uint64(g.bits[8*i:]), uint64(0)
		if g.width == 2 {
			low, high = low&even, low>>1&even
		}
		found[1] += bits.OnesCount64(low &^ high)
		found[2] += bits.OnesCount64(high &^ low)
		found[3] += bits.OnesCount64(low & high)
	}
	found[0] = packedGroup - found[1] - found[2] - found[3]

	counts = counts[g.low:]
	valid := min(len(counts), len(found))
	for _, n := range found[valid:] {
		if n > 0 {
			return false
		}
	}
	for i, n := range found[:valid] {
		counts[i] += uint32(n)
	}
	return true
}
