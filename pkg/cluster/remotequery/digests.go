package remotequery

import (
	"context"
	"encoding/binary"
	"slices"

	"logstore/internal/shortcut"
	"logstore/pkg/logql"
)

// Replicas that agree prove it without reading a line. The caller sends the digests of the chunks that it has selected
// in its own memory, and the member leaves out each chunk with one of these digests. The caller then plans its own
// copy by its skip indexes, as a single process does. Only the chunks that differ are compared block by block.

var agreedChunks = shortcut.New("members: chunk left out by its digest")

// digestedChunk is a chunk in the memory of a member that has a digest.
type digestedChunk interface {
	// Digest is equal for chunks with the same stream and the same entries at the time of Select. It is 0 if unknown.
	Digest() uint64
}

func digestOf(c logql.LazyChunk) uint64 {
	if digested, ok := c.(digestedChunk); ok {
		return digested.Digest()
	}
	return 0
}

// Digests are the encoded digests of some chunks of one tenant.
type Digests []byte

// DigestsOf returns the digests of the chunks of some streams.
func DigestsOf(streams []logql.Stream) Digests {
	digests := make(Digests, 0, digestBytes*len(streams))
	for i := range streams {
		for _, c := range streams[i].Chunks {
			if digest := digestOf(c); digest != 0 {
				digests = binary.LittleEndian.AppendUint64(digests, digest)
			}
		}
	}
	return digests
}

const digestBytes = 8

// digestSet has the digests that a caller has sent.
type digestSet map[uint64]struct{}

func (d *decoder) digests() digestSet {
	encoded := d.Section()
	if len(encoded)%digestBytes != 0 {
		d.Fail("a digest is cut off")
		return nil
	}
	set := make(digestSet, len(encoded)/digestBytes)
	for ; len(encoded) > 0; encoded = encoded[digestBytes:] {
		set[binary.LittleEndian.Uint64(encoded)] = struct{}{}
	}
	delete(set, 0)
	return set
}

// selectOthers is src.Select without the chunks that the caller has, and the streams that are left without a chunk.
func (s digestSet) selectOthers(ctx context.Context, src logql.Queryable, sel logql.Selection) ([]logql.Stream, error) {
	if len(s) == 0 {
		return src.Select(ctx, sel)
	}
	agreed := 0
	sel.Held = func(digest uint64) bool {
		_, held := s[digest]
		if held {
			agreed++
		}
		return held
	}
	streams, err := src.Select(ctx, sel)
	if err != nil {
		return nil, err
	}

	// The source need not have left out all of them.
	isHeld := func(c logql.LazyChunk) bool { return sel.Held(digestOf(c)) }
	left := streams[:0]
	for _, stream := range streams {
		if stream.Chunks = slices.DeleteFunc(stream.Chunks, isHeld); len(stream.Chunks) > 0 {
			left = append(left, stream)
		}
	}
	agreedChunks.Taken(agreed)
	return left, nil
}
