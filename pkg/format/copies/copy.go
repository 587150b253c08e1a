package copies

import (
	"bytes"
	"fmt"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
)

// maxCopy bounds the size of a copy.
const maxCopy = 64 << 10

// flagVerbatim is set in the first byte of a copy if all its lines are verbatim.
const flagVerbatim = 1

// Copy has the entries of a chunk, uncompressed. Its methods need at least one byte.
type Copy []byte

// Of returns the copy of a chunk object, in the memory of buffer. It returns nil if the chunk has several blocks, is
// too large or is damaged.
func Of(object []byte, buffer Copy) Copy {
	c, err := chunk.Open(object)
	if err != nil || len(c.Blocks) != 1 {
		return nil
	}
	b := chunk.GetBatch()
	defer chunk.PutBatch(b)
	if b.Decompress(&c.Blocks[0]) != nil || b.Decode() != nil {
		return nil
	}
	flags := byte(flagVerbatim)
	for i := range b.Start {
		if !skipindex.IsVerbatim(b.Buf[b.Start[i]:b.End[i]]) {
			flags = 0
			break
		}
	}
	if buffer = chunk.AppendCopy(append(buffer[:0], flags), c, b); len(buffer) > maxCopy {
		return nil
	}
	return buffer
}

// Open decodes the copy of a chunk. The result aliases it, and has no labels.
func (c Copy) Open(ref model.ChunkRef) (*chunk.Chunk, error) {
	if c[0] > flagVerbatim {
		return nil, fmt.Errorf("%w: unknown flags %#x", ErrCorrupt, c[0])
	}
	return chunk.OpenCopy(c[1:], ref)
}

// MayContain reports whether an entry may meet the predicates. It decodes nothing: the copy has the bytes of each line
// and of each value of metadata, and the bytes between them can only add matches.
func (c Copy) MayContain(predicates []skipindex.Predicate) bool {
	hasValue := func(value string) bool { return bytes.Contains(c, []byte(value)) }
	return skipindex.MayHavePairs(predicates, hasValue) &&
		skipindex.TextMayContain(c, predicates, c[0]&flagVerbatim != 0)
}
