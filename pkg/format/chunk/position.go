package chunk

import (
	"bytes"
	"cmp"
	"math"
	"slices"
)

// Position orders the chunks of a stream, and with them the entries that share a timestamp across chunks.
//
// If the timestamps of a stream never decrease, the bounds of its chunks are in the order of their arrival. Two chunks
// then have equal bounds only if both lie within one millisecond. So only such chunks store a sequence number.
type Position struct {
	// From and Through are the bounds in milliseconds, as in the chunk's key.
	From    int64
	Through int64
	// Sequence is Chunk.Sequence.
	Sequence uint64
}

// LastSequence puts a chunk behind all other chunks with its bounds.
const LastSequence = math.MaxUint64

// NewPosition returns the position, without a sequence number, of a chunk with these bounds in nanoseconds.
func NewPosition(first, last int64) Position {
	from, through := roundBounds(first, last)
	return Position{From: from, Through: through}
}

// Compare returns a negative number if p comes before o, and 0 if their order is unknown.
func (p Position) Compare(o Position) int {
	return cmp.Or(cmp.Compare(p.From, o.From), cmp.Compare(p.Through, o.Through), cmp.Compare(p.Sequence, o.Sequence))
}

// StoresSequence reports whether the object of a chunk with these bounds has its sequence number.
func (p Position) StoresSequence() bool { return p.Through-p.From <= 1 }

// Replacing returns the builder's entries as a chunk that takes the place of a stored chunk in its stream. If several
// chunks were merged, old is the first of them.
func (b *Builder) Replacing(old *Chunk) *Chunk {
	c := b.Chunk()
	c.Tenant, c.Fingerprint, c.Labels = old.Tenant, old.Fingerprint, old.Labels

	// A chunk that loses entries may get the bounds of its neighbours. It must stay on its side of them.
	switch {
	case c.From > old.From:
		c.Sequence = 0
	case c.Through < old.Through:
		c.Sequence = LastSequence
	default:
		c.Sequence = old.Sequence
	}
	return c
}

// headerEnd follows the sequence number in a JSON header.
const headerEnd = "}\n"

// withSequence puts a sequence number into a JSON header as white space, which other readers ignore.
func withSequence(header []byte, sequence uint64) []byte {
	return slices.Insert(header, len(header)-len(headerEnd), blankBits(sequence)...)
}

// readSequence is the inverse of withSequence. It returns 0 for a header without a sequence number.
func readSequence(header []byte) (sequence uint64) {
	header = bytes.TrimSuffix(header, []byte(headerEnd))
	for bit, blank := range header[len(bytes.TrimRight(header, " \t")):] {
		if blank == '\t' {
			sequence |= 1 << bit
		}
	}
	return sequence
}

// blankBits writes the bits of a number, the lowest one first, with a space for 0 and a tab for 1.
func blankBits(n uint64) (blanks []byte) {
	for ; n > 0; n >>= 1 {
		blanks = append(blanks, " \t"[n&1])
	}
	return blanks
}
