package remotequery

import (
	"context"
	"encoding/binary"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/decbuf"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/digest"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

const (
	// inlineBytes is the size up to which a chunk is sent with the selection: a call for it would take longer.
	inlineBytes = 16 << 10
	// inlineTotal bounds the bytes of such chunks in one selection.
	inlineTotal = 32 << 20
	// selectMessage is the approximate size of a message of streams.
	selectMessage = 256 << 10
	// encodedStreamBytes is about the size of a stream's labels with some slices.
	encodedStreamBytes = 384
)

// selectEncoder gathers streams into messages.
type selectEncoder struct {
	ctx  context.Context
	send func([]byte) error
	// held are the chunks that the caller has itself.
	held digestSet
	// finder returns nil if the caller has sent no filters. Replicas that agree never compile them.
	finder func() *matchFinder
	// interval selects the slices that the caller gets of each chunk.
	interval model.Interval

	b      []byte
	chunks []byte // of the current stream
	inline int
	later  []heldChunk
	// mostlyHeld has the groups of the current stream that are sent as slices. lackingRoom is the rest of lackingTotal.
	mostlyHeld  []groupDigest
	lackingRoom int
}

// stream appends a stream. left counts it and the streams that follow.
func (e *selectEncoder) stream(s *logql.Stream, left int) error {
	e.chunks = e.chunks[:0]
	e.findMostlyHeld(s.Chunks)
	count := 0
	for _, p := range s.Chunks {
		before := len(e.chunks)
		if err := e.chunk(s.Labels, p); err != nil {
			return err
		}
		if len(e.chunks) > before {
			count++
		}
	}
	if count == 0 && e.finder() != nil {
		return e.ctx.Err()
	}
	if len(e.b) == 0 {
		e.b = append(make([]byte, 0, min(left*encodedStreamBytes, selectMessage*9/8)), formatVersion, messageStreams)
	}
	e.b = binary.AppendUvarint(appendLabels(e.b, s.Labels), uint64(count))
	if e.b = append(e.b, e.chunks...); len(e.b) >= selectMessage {
		return e.flush()
	}
	return nil
}

// chunk appends a chunk of a stream to e.chunks, unless it has no matches.
func (e *selectEncoder) chunk(stream labels.Labels, p logql.LazyChunk) error {
	if ref, ok := p.Identity().Ref(); ok {
		e.chunks = appendRef(append(e.chunks, chunkRef), ref)
		return nil
	}
	if findGroup(e.mostlyHeld, digestOf(p).Group) != nil {
		group, sliced := e.slicesOf(p)
		e.hold(heldChunk{chunk: p})
		e.slices(group, sliced)
		return nil
	}
	if e.finder() != nil && e.inline <= inlineTotal {
		if matches := e.finder().find(e.ctx, stream, p); matches != nil {
			// A key is sent even without matches, so that the caller does not search the chunk in the bucket.
			if len(matches.Blocks) == 0 && p.Key() == "" {
				return nil
			}
			return e.content(chunkMatches, p, matches)
		}
	}

	group, sliced := e.slicesOf(p) // They precede the snapshot of the blocks, which must have all their entries.
	err := e.blocks(p)
	e.slices(group, sliced)
	return err
}

// blocks appends a small chunk with its entries, and another one with the IDs of its blocks.
func (e *selectEncoder) blocks(p logql.LazyChunk) error {
	if sizes := p.Sizes(logql.MemorySize); !sizes.Known() || sizes.Bytes > inlineBytes || e.inline > inlineTotal {
		held := heldChunk{chunk: p}
		if r := p.Replica(); r != nil {
			held.index, _ = r.ReplicaIndex(e.ctx) // opening the chunk returns the error again
		}
		e.hold(held)
		return nil
	}
	c, err := p.Open(e.ctx)
	if err != nil {
		return err
	}
	return e.content(chunkInline, p, c)
}

// hold appends a chunk that the caller may fetch later.
func (e *selectEncoder) hold(held heldChunk) {
	kind := chunkLater
	if held.index != nil {
		kind = chunkBlocks
	}
	e.head(kind, held.chunk)
	e.chunks = binary.AppendUvarint(e.chunks, uint64(len(e.later)))
	if held.index != nil {
		e.chunks = appendBlockIDs(e.chunks, held.index)
	}
	e.later = append(e.later, held)
}

// slicesOf returns the slices of a chunk in the interval. The group is 0 if they are unknown.
func (e *selectEncoder) slicesOf(p logql.LazyChunk) (group uint64, sliced digest.Slices) {
	replica := p.Replica()
	if replica == nil {
		return 0, nil
	}
	selected := replica.Digest()
	sliced = replica.Slices(e.interval.Start, e.interval.End-1)
	if _, bytes := sliced.Total(); bytes < selected.Bytes {
		return 0, nil // The chunk has lost a page since Select, and its slices with it.
	}
	return selected.Group, sliced
}

func (e *selectEncoder) slices(group uint64, sliced digest.Slices) {
	e.chunks = appendSlices(binary.LittleEndian.AppendUint64(e.chunks, group), sliced)
}

func (e *selectEncoder) head(kind byte, p logql.LazyChunk) {
	first, last := p.Bounds()
	e.chunks = decbuf.AppendString(append(e.chunks, kind), p.Key())
	e.chunks = binary.AppendVarint(binary.AppendVarint(e.chunks, first), last)
}

// content appends a chunk together with its entries.
func (e *selectEncoder) content(kind byte, p logql.LazyChunk, c *chunk.Chunk) error {
	content, err := chunk.AppendTransfer(nil, c)
	if err != nil {
		return err
	}
	e.head(kind, p)
	e.chunks = decbuf.AppendString(e.chunks, content)
	e.inline += len(content)
	return nil
}

func (e *selectEncoder) flush() error {
	if len(e.b) == 0 {
		return nil
	}
	b := e.b
	e.b = nil
	return e.send(b)
}
