package skipindex

import (
	"bytes"
	"encoding/binary"
	"slices"

	"logstore/internal/decbuf"
)

// The names of many attributes, their constant values and their dictionaries are text that shrinks to half. So they are
// stored compressed, and expanded when a skip index is decoded. No other code sees the compressed form.
//
// To releases up to 0.8.0 that form is a list which ends early, after one entry that they pass over. They then know
// nothing of the block's metadata, and read its lines. They kept no columns for such a block either.

const (
	// compressedNamesMark begins the list: two entries, of which the first has no name.
	compressedNamesMark = "\x02\x00"
	// frameMark begins the section of that entry. No column begins with 0.
	frameMark = "\x00\x01"

	// Fewer names save too little for the time of expanding them.
	leastCompressedNames = 8
	// maxCompressedNames bounds the size of the list, and so the memory that invalid bytes can claim.
	maxCompressedNames = 1 << 20
)

// storedColumns returns the columns of a block as a skip index stores them.
func (b *Block) storedColumns() []byte {
	names, _ := b.nameSection()
	if count, _ := binary.Uvarint(names); count < leastCompressedNames || len(names) > maxCompressedNames {
		return b.columns
	}
	section := appendFrame([]byte(frameMark), names, 0)
	list := appendSection([]byte(compressedNamesMark), section)
	if len(list) >= len(names) || len(section) == attributeProfileSize {
		return b.columns
	}
	return slices.Concat(b.columns[:len(b.columns)-len(names)], list)
}

// expandColumns is the inverse of storedColumns. Invalid bytes stay as they are, which is a list that ends early.
func (b *Block) expandColumns() {
	list, _ := b.nameSection()
	entry, isMarked := bytes.CutPrefix(list, []byte(compressedNamesMark))
	section, _, _ := decbuf.CutSection(entry)
	frame, isFrame := bytes.CutPrefix(section, []byte(frameMark))
	if size, _ := binary.Uvarint(frame); !isMarked || !isFrame || size > maxCompressedNames {
		return
	}
	if names, _, ok := cutFrame(frame); ok {
		b.columns = slices.Concat(b.columns[:len(b.columns)-len(list)], names)
	}
}
