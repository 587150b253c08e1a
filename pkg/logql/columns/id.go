package columns

import (
	"encoding/binary"
	"math/bits"

	"github.com/cespare/xxhash/v2"
)

// BlockID identifies a compressed block.
type BlockID struct {
	// Stream is the StreamID of the block. A checksum of 32 bits must not be all that keeps streams apart.
	Stream uint64
	// MinTime and MaxTime are the first and the last timestamp in nanoseconds.
	MinTime, MaxTime int64
	// Entries is the number of entries, Length that of compressed bytes, and Sum their checksum.
	Entries, Length, Sum uint32
}

// StreamID combines the hash of a tenant with the hash of the labels of one of its streams.
func StreamID(tenant, labels uint64) uint64 { return mix(tenant, labels) }

const blockIDSize = 36

func (id *BlockID) append(dst []byte) []byte {
	le := binary.LittleEndian
	dst = le.AppendUint64(dst, id.Stream)
	dst = le.AppendUint64(dst, uint64(id.MinTime))
	dst = le.AppendUint64(dst, uint64(id.MaxTime))
	dst = le.AppendUint32(dst, id.Entries)
	dst = le.AppendUint32(dst, id.Length)
	return le.AppendUint32(dst, id.Sum)
}

// hash returns the hash of a column of the block.
func (id *BlockID) hash(column ID) uint64 {
	h := mix(id.Stream^uint64(column), uint64(id.MinTime))
	h = mix(h^uint64(id.MaxTime), uint64(id.Entries)<<32|uint64(id.Length))
	return mix(h, uint64(id.Sum))
}

func mix(a, b uint64) uint64 {
	high, low := bits.Mul64(a^0x9e3779b97f4a7c15, b^0xe7037ed1a0b428db)
	return high ^ low
}

// ID identifies a column by its extractor, such as the text of a parser stage, and its field.
type ID uint64

// IDOf returns the ID of a column.
func IDOf(extractor, field string) ID {
	return ID(mix(xxhash.Sum64String(extractor), xxhash.Sum64String(field)))
}
