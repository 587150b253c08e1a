package ingester

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"
)

// contentDigest identifies the batches of a chunk, so that replicas can tell that they agree without reading them. It
// depends neither on the order of the batches, nor on whether they are spilled, in a head or sealed.
type contentDigest struct {
	// sum is the sum of the hashes of the batches, and size the sum of their lengths.
	sum  uint64
	size int
}

func (d *contentDigest) add(kind byte, batch []byte) {
	d.sum += xxhash.Sum64(batch) + uint64(kind)
	d.size += len(batch)
}

// digestLocked returns the digest of a chunk's stream and entries. It is 0 if some entries are not in the digest: the
// member has no replicas, or a replay has restored them from a page or a checkpoint.
func (p *memChunk) digestLocked() uint64 {
	if p.summaries.digest.size != p.size {
		return 0
	}
	var both [16]byte
	binary.LittleEndian.PutUint64(both[:8], p.stream.hash)
	binary.LittleEndian.PutUint64(both[8:], p.summaries.digest.sum)
	return xxhash.Sum64(both[:])
}
