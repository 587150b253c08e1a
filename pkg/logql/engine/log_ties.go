package engine

import (
	"cmp"
	"container/heap"
	"context"
	"slices"

	"logstore/pkg/format/chunk"
	"logstore/pkg/logql/blockplan"
)

// Entries of one stream with one timestamp are ties. A log query returns them in the order of their arrival: by their
// chunks (chunk.Position), then by the numbers of their blocks, then by their places in the block. An entry that is
// stored several times has the position of its first copy.

// chunkPosition is the position of a chunk among the selected chunks of its stream.
type chunkPosition struct {
	// rank orders the bounds, sequence the chunks with equal bounds, and index the chunks that are equal in both.
	rank     int32
	index    int32
	sequence uint64
}

// entryPosition is the position of an entry among its ties.
type entryPosition struct {
	chunk chunkPosition
	block int32
	index int32
}

func (p entryPosition) compare(o entryPosition) int {
	if a, b := p.chunk, o.chunk; a != b {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.sequence, b.sequence), cmp.Compare(a.index, b.index))
	}
	return cmp.Or(cmp.Compare(p.block, o.block), cmp.Compare(p.index, o.index))
}

// appendChunks appends an item for each chunk of a stream. It sorts the chunks by their bounds as keys have them, so
// that a flush does not change their order.
func (r *logRun) appendChunks(items []logItem, s *stream) []logItem {
	bounds := func(c blockplan.Chunk) chunk.Position { return chunk.NewPosition(c.First, c.Last) }
	if !apart(s.chunks) {
		slices.SortStableFunc(s.chunks, func(a, b blockplan.Chunk) int { return bounds(a).Compare(bounds(b)) })
	}

	for i := range s.chunks {
		c := &s.chunks[i]
		item := logItem{stream: s, chunk: c, position: chunkPosition{rank: int32(i), index: int32(i)}}
		item.edge, item.far = r.edgesOf(c.First, c.Last)
		if at := bounds(*c); i > 0 && at.StoresSequence() && at == bounds(s.chunks[i-1]) {
			previous := &items[len(items)-1]
			item.position.rank = previous.position.rank
			item.needsSequence, previous.needsSequence = true, true
		}
		items = append(items, item)
	}
	return items
}

// cutBlocks are the blocks in which a backward query has reached its limit between ties.
//
// Such a query reads the last copy of an entry first. If the first copy is in the unread part of a block, the entry has
// a wrong position. And a block whose last entries are copies has yielded too few others. Both are rare, and ties may
// be many. So readers only hash the lines of the unread ties, and the blocks are read again if there may be a copy.
type cutBlocks struct {
	// at has the stream and the timestamp of the ties. Each block has filled the result up to there, so only the best
	// such place matters.
	at     entry
	items  []logItem
	hashes [][]uint64
	bytes  int64
}

// noteCut remembers a block whose reader has left ties unread.
func (r *logRun) noteCut(o *logOutcome) error {
	cut, last := &r.cut, &o.entries[len(o.entries)-1]
	if len(cut.items) == 0 || r.order.compareInstants(last, &cut.at) < 0 {
		_ = r.q.acct.hold(-cut.bytes) // Releasing never fails.
		*cut = cutBlocks{at: entry{stream: last.stream, ts: last.ts}}
	}
	if r.order.compareInstants(last, &cut.at) > 0 {
		return nil
	}

	bytes := int64(o.item.steps[0].Block.Bytes() + 8*len(o.reader.unreadTies))
	cut.items = append(cut.items, o.item)
	cut.hashes = append(cut.hashes, slices.Clone(o.reader.unreadTies))
	cut.bytes += bytes
	return r.q.acct.hold(bytes)
}

// finish returns the result. If copies may have changed it, the cut blocks are first read again with all their ties.
func (r *logRun) finish(ctx context.Context, seen *firstPositions) ([]*entry, error) {
	cut, result := &r.cut, r.collector.result(r.q.cpu)
	_ = r.q.acct.hold(-cut.bytes) // Releasing never fails.
	if len(cut.items) == 0 || r.collector.rejects(cut.at.stream, cut.at.ts) {
		return result, nil
	}
	if !seen.repeated && !cut.hasLineOf(result) {
		return result, nil
	}

	if err := r.q.acct.holdPlan(int64(len(cut.items)) * queuedBlockBytes); err != nil {
		return nil, err
	}
	for _, item := range cut.items {
		item.allTies = true
		heap.Push(&r.blocks, item)
	}
	if err := r.run(ctx); err != nil {
		return nil, err
	}
	return r.collector.result(r.q.cpu), nil
}

// hasLineOf reports whether an entry of the result may have a copy among the unread ties.
func (c *cutBlocks) hasLineOf(result []*entry) bool {
	returned := map[uint64]bool{}
	for _, e := range result {
		if e.stream == c.at.stream && e.ts == c.at.ts {
			returned[e.lineHash] = true
		}
	}
	for _, hashes := range c.hashes {
		for _, hash := range hashes {
			if returned[hash] {
				return true
			}
		}
	}
	return false
}
