package ingester

import (
	"encoding/binary"

	"github.com/cespare/xxhash/v2"
)

// A member that shuts down flushes its open chunks early. If the other replicas went on with theirs, each replica would
// later store the same lines in a chunk with other bounds. So the member first sends digests of its open chunks to its
// peers, and they close their equal chunks, too. All replicas then have one object, and begin their next chunks at the
// same entry. A lost message, or a digest that matches by chance, only changes the bounds of chunks.

// digestSize is the size of a chunk's digest, and maxDigests bounds the digests of one message.
const digestSize, maxDigests = 8, 1 << 17

// digestLocked returns a value that is equal on the replicas whose open chunks have got the same pushes.
func (p *memChunk) digestLocked() uint64 {
	var buffer [64]byte
	b := buffer[:0]
	for _, field := range []uint64{p.stream.hash, uint64(p.first), uint64(p.last), uint64(p.size)} {
		b = binary.LittleEndian.AppendUint64(b, field)
	}
	return xxhash.Sum64(append(b, p.stream.tenant.name...))
}

// OpenChunks returns the digests of the open chunks, as messages for CloseEqualChunks.
func (i *Ingester) OpenChunks() (messages [][]byte) {
	i.eachChunk(func(p *memChunk) {
		if p.state != chunkOpen || p.size == 0 {
			return
		}
		if n := len(messages); n == 0 || len(messages[n-1]) == maxDigests*digestSize {
			messages = append(messages, nil)
		}
		last := &messages[len(messages)-1]
		*last = binary.LittleEndian.AppendUint64(*last, p.digestLocked())
	})
	return messages
}

// CloseEqualChunks closes the open chunks that equal those in the message of a peer that shuts down.
func (i *Ingester) CloseEqualChunks(message []byte) {
	if i.State() != Running {
		return
	}
	digests := make(map[uint64]bool, len(message)/digestSize)
	for ; len(message) >= digestSize; message = message[digestSize:] {
		digests[binary.LittleEndian.Uint64(message)] = true
	}
	i.eachChunk(func(p *memChunk) {
		if p.state == chunkOpen && digests[p.digestLocked()] {
			i.closeChunkLocked(p, reasonPeer)
		}
	})
}
