package skipindex

import (
	"encoding/binary"
	"math"
	"slices"

	"logstore/internal/decbuf"
)

// Readings is a set of the ways in which LogQL reads a value as a number. The bits are on disk.
type Readings uint8

// The readings are those of comparisons, and of unwrap.
const (
	AsNumber Readings = 1 << iota
	AsDuration
	AsBytes
)

// Bounds are the least and the greatest value of a numeric field in a block. They are kept as the lines spell them, so
// a query converts them with the same code as any other value.
type Bounds struct {
	// Readings are those that convert each value of the field, and none to NaN. It is 0 if there are no bounds.
	Readings Readings
	// Missing is the number of entries without a value.
	Missing  int
	Least    string
	Greatest string
}

// Encode returns the bounds for Field.Bounds.
func (b *Bounds) Encode() []byte {
	dst := make([]byte, 0, 8+len(b.Least)+len(b.Greatest))
	dst = binary.AppendUvarint(append(dst, byte(b.Readings)), uint64(b.Missing))
	return append(appendSection(dst, []byte(b.Least)), b.Greatest...)
}

// DecodeBounds returns the bounds of a field in a block with so many entries, or the zero value if they are missing or
// invalid. The texts point into data.
func DecodeBounds(data []byte, entries int) Bounds {
	r := reader{decbuf.Buf{B: data}}
	b := Bounds{Readings: Readings(r.Byte()), Missing: r.size(math.MaxInt32), Least: r.sharedText()}
	if r.Failed() || b.Missing >= entries {
		return Bounds{}
	}
	b.Greatest = view(r.B)
	return b
}

// FieldBounds is Field with the bounds of the field in place of its column. It needs only FieldCatalogue.
func (b *Block) FieldBounds(p Parser, name string) (Field, Presence) {
	return b.field(p, name, boundsFrame)
}

// boundsShare is the part of the room of a chunk's fields that bounds may take.
const boundsShare = 20

// chooseBounds gives the most frequent fields that fit into room the frames of their bounds, and returns their size.
func chooseBounds(fields []*chunkField, room, plain int) (size int) {
	var scratch []byte
	for _, f := range slices.SortedStableFunc(slices.Values(fields), mostLinesFirst) {
		var some bool
		if scratch, some = f.appendSections(scratch[:0], boundsFrame); !some {
			continue
		}
		if frame := appendFrame(nil, scratch, plain); size+len(frame) <= room {
			f.frames[boundsFrame] = frame
			size += len(frame)
		}
	}
	return size
}
