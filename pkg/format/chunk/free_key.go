package chunk

import (
	"slices"

	"logstore/pkg/format/compress"
	"logstore/pkg/model"
)

// otherEncodings are tried in this order for a chunk whose key is taken. The order is fixed, so that replicas, and the
// passes of the compactor over the tables of a chunk, arrive at the same key.
var otherEncodings = []compress.Encoding{compress.Gzip, compress.Snappy, compress.Flate, compress.None, compress.Zstd}

// MarshalAvoiding is Marshal for a chunk that must not get a key for which taken is true. The key has the checksum of
// the object, so another codec gives another key. If the keys of all codecs are taken, the last one is returned.
func MarshalAvoiding(c *Chunk, opts Options, taken func(model.ChunkRef) bool) ([]byte, model.ChunkRef, error) {
	object, ref, err := Marshal(c, opts)
	for _, other := range otherEncodings {
		if err != nil || !taken(ref) {
			break
		}
		opts.Encoding = other
		object, ref, err = Marshal(c, opts)
	}
	return object, ref, err
}

// withSalt puts the bits of a salt into a JSON header as white space, after the opening brace.
func withSalt(header []byte, salt uint64) []byte {
	return slices.Insert(header, 1, blankBits(salt)...)
}
