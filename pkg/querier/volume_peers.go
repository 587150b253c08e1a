package querier

import (
	"cmp"
	"context"
	"slices"

	"logstore/internal/mapped"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
)

// A member uploads the skip indexes of its chunks with its next index file, up to a quarter of an hour after their
// flush. Until then only that member knows their sizes. A noisy stream fills chunks within seconds, so an estimate
// would miss the very lines that it is made for. It therefore asks the peers.

// maxAskedChunks bounds a question. A bucket that Loki wrote may have far more chunks without a skip index.
const maxAskedChunks = 20_000

// SizeQuestion asks a member how many bytes some chunks have in an interval.
type SizeQuestion struct {
	// Keys have the form <tenant>/<fingerprint>/<from>:<through>:<checksum>.
	Keys     []string       `json:"keys"`
	Interval model.Interval `json:"interval"`
}

// ChunkSizes has the bytes of the chunks that a member knows, by key.
type ChunkSizes map[string]int64

// Answer answers from the skip indexes in memory. chunk returns a chunk of the bucket, without fetching it.
func (q SizeQuestion) Answer(chunk func(model.ChunkRef) logql.LazyChunk) (ChunkSizes, error) {
	var pins mapped.Pins
	defer pins.Release()
	sizes := ChunkSizes{}
	for _, key := range q.Keys {
		name, err := schema.ParseChunkKey(key)
		if err != nil {
			return nil, err
		}
		index := chunk(name.ChunkRef).CachedBlockIndex(&pins, 0)
		if index == nil {
			continue
		}
		blocks := index.Blocks()
		for i := range blocks {
			b := &blocks[i]
			sizes[key] += bytesWithin(q.Interval, b.MinTime, b.MaxTime, max(b.LineBytes, int64(index.Size(i))))
		}
		first, last := name.Bounds()
		sizes[key] += bytesWithin(q.Interval, first, last, int64(index.Texts()))
	}
	return sizes, nil
}

// unsizedChunk is a chunk of which this member has neither a skip index nor a size in the index.
type unsizedChunk struct {
	key  string
	last int64
	// stream is the place of its stream among the sizes.
	stream int
}

// addPeerSizes adds the chunks that a peer knows to their streams, and returns the number of the other chunks.
func (q *Querier) addPeerSizes(
	ctx context.Context, interval model.Interval, chunks []unsizedChunk, sizes []StreamSize,
) (unknown int) {
	if len(chunks) == 0 || q.deps.PeerSizes == nil {
		return len(chunks)
	}
	slices.SortFunc(chunks, func(a, b unsizedChunk) int { return cmp.Compare(b.last, a.last) })
	question := SizeQuestion{Interval: interval}
	for _, c := range chunks[:min(len(chunks), maxAskedChunks)] {
		question.Keys = append(question.Keys, c.key)
	}

	known := q.deps.PeerSizes(ctx, question)
	for _, c := range chunks {
		bytes, ok := known[c.key]
		sizes[c.stream].Bytes += bytes
		if !ok {
			unknown++
		}
	}
	return unknown
}
