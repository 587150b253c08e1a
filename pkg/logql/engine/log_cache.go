package engine

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync"

	"logstore/internal/shortcut"
	"logstore/pkg/format/chunk"
	"logstore/pkg/logql"
	"logstore/pkg/logql/blockcache"
	"logstore/pkg/logql/blockplan"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/model/tenant"
)

// This file decides which blocks a log query puts into the block cache, and under which keys. log_cached.go reads them.
//
// A block is cached when two runs of a query have begun at different times within it, as the pages of a client do. So
// neither a first query nor a dashboard of the newest lines pays for the cache. An export says beforehand which time
// its later pages read.
//
// The cache cannot change an answer. Each run selects its chunks as ever, and a key names immutable content. A cached
// block has all its visible entries that may pass the stages, whatever the time range and the limit.

var (
	storedBlocksCached    = shortcut.New("block: entries of a stored chunk from the block cache")
	unflushedBlocksCached = shortcut.New("block: entries of an unflushed chunk from the block cache")
)

// maxKeyedSymbols bounds the symbols of an unflushed block that is cached. Its key has their checksum.
const maxKeyedSymbols = 2048

// logCache is a run's use of the block cache.
type logCache struct {
	*blockcache.View
	// query returns blockcache.Key.Query.
	query func() [16]byte
	// begin and end are the best and the worst time of the run's span.
	begin int64
	end   int64
	// served has the chunks that wait in the queue for their blocks that are not cached.
	served  map[*blockplan.Chunk]blockcache.Chunk
	fetches *logql.FetchStats
}

// newLogCache returns nil if the run does not use the cache.
func (r *logRun) newLogCache(ctx context.Context) *logCache {
	if r.q.blocks == nil || r.req.Thinning != nil || r.req.Interval > 0 || decodedBlocksSwitch.Off() {
		return nil
	}
	c := &logCache{View: r.q.blocks.View(), fetches: logql.FetchStatsOf(ctx)}
	c.begin, c.end = r.edgesOf(r.span.Start, r.span.End-1)
	c.query = sync.OnceValue(func() [16]byte {
		tenants, _ := tenant.Raw(ctx) // A source that has tenants has refused a query without them.
		levels := &r.req.Levels
		text := fmt.Appendf(nil, "%q %q %v %v", tenants, r.req.Expr.String(), levels.Asked, levels.BeforeV13)
		for _, id := range slices.Sorted(maps.Keys(levels.Tenants)) {
			text = fmt.Appendln(text, id, levels.Tenants[id].Disallowed, levels.Tenants[id].Detector)
		}
		sum := sha256.Sum256(text)
		return [16]byte(sum[:])
	})
	return c
}

// mayBeCached reports whether a chunk or a block is worth a lookup: an earlier page may have read it.
func (r *logRun) mayBeCached(item *logItem) bool {
	return r.cache != nil && (r.order.better(item.edge, r.cache.begin) || !r.req.Export.Empty())
}

// countedBefore reports whether an earlier page of an export has counted a block against the limit of bytes.
func (r *logRun) countedBefore(item *logItem) bool {
	export := r.req.Export
	exportBegin, _ := r.edgesOf(export.Start, export.End-1)
	begin, _ := r.edgesOf(r.span.Start, r.span.End-1)
	return !export.Empty() && begin != exportBegin && r.order.better(item.edge, begin)
}

// reader identifies the runs that share a limit of bytes. A peer has a new budget for each page of an export.
func (r *logRun) reader() any {
	if r.req.ExportID != 0 {
		return r.req.ExportID
	}
	return r.q.acct.lim.Budget
}

// storedKey returns the key of an item's chunk, if that is in the bucket.
func (c *logCache) storedKey(item *logItem) (key blockcache.Key, ok bool) {
	if item.needsSequence {
		return key, false // Only the object has the position of the chunk.
	}
	key.Ref, key.Mask, ok = item.chunk.Identity().CacheKey()
	if ok {
		key.Query, key.Stream = c.query(), item.stream.labels
	}
	return key, ok
}

// unflushedKey returns the key of an item's block by its content.
func (c *logCache) unflushedKey(item *logItem) (key blockcache.Key, ok bool) {
	b := item.steps[0].Block
	if !b.Compressed() || b.Symbols != nil && b.Symbols.Len() > maxKeyedSymbols {
		return key, false
	}
	return blockcache.Key{Query: c.query(), Stream: item.stream.labels, Unflushed: b.ID()}, true
}

// boundsOf returns the blocks of a chunk by its block index, or else by the opened chunk.
func boundsOf(index logql.BlockIndex, opened *chunk.Chunk) (bounds []blockcache.Bounds) {
	if index == nil {
		for i := range opened.Blocks {
			b := &opened.Blocks[i]
			bounds = append(bounds, blockcache.Bounds{First: b.MinTime, Last: b.MaxTime, Entries: b.Entries})
		}
		return bounds
	}
	blocks := index.Blocks()
	for i := range blocks {
		b := &blocks[i]
		bounds = append(bounds, blockcache.Bounds{First: b.MinTime, Last: b.MaxTime, Entries: b.Entries})
	}
	return bounds
}

// worthCaching reports whether a later page will probably read the block of an item.
func (r *logRun) worthCaching(item *logItem) bool {
	c := r.cache
	if !r.mayBeCached(item) || c.Full() {
		return false
	}
	reach := c.end
	if threshold := r.collector.threshold(); r.order.better(threshold, reach) {
		reach = threshold
	}
	if export := r.req.Export; !export.Empty() {
		_, end := r.edgesOf(export.Start, export.End-1)
		return r.order.better(reach, item.far) && r.order.better(reach, end)
	}
	query := c.query()
	hash := binary.LittleEndian.Uint64(query[:]) + drawLot(item.stream.labels.Hash()+uint64(item.far), item.edge)
	return r.q.blocks.Revisited(hash, c.begin)
}

// hasWholeBlock reports whether the block of a step has all its visible entries, at its place in the chunk.
func (c *logCache) hasWholeBlock(s *blockplan.Step) bool {
	if s.Index == nil {
		return c.fetches.Missing.Load() == 0 // A damaged chunk is opened without its lost blocks.
	}
	// A source may build a block that is not compressed for this run alone (logql.ReadOptions).
	_, _, sealed := s.Index.Sum(s.Number)
	return sealed
}

var builders = sync.Pool{New: func() any { return new(blockcache.Builder) }}

// cacheBlock caches the reader's batch if that pays. A batch that is not decoded has no entry that may pass.
func (r *logReader) cacheBlock(item *logItem, pipe *pipeline.Pipeline) {
	c, s := r.run.cache, &item.steps[0]
	if c == nil || !c.hasWholeBlock(s) || !r.run.worthCaching(item) {
		return
	}
	bounds, number := []blockcache.Bounds{{First: s.First, Last: s.Last}}, 0
	key, ok := c.storedKey(item)
	if ok {
		bounds, number = boundsOf(s.Index, item.opened), s.Number
	} else if key, ok = c.unflushedKey(item); !ok {
		return
	}
	if ts := r.batch.Ts; len(ts) > 0 && (ts[0] < bounds[number].First || ts[len(ts)-1] > bounds[number].Last) {
		return // Some blocks of Loki have wrong bounds.
	}

	builder := builders.Get().(*blockcache.Builder)
	defer builders.Put(builder)
	builder.Reset()
	kept := item.keptEntries()
	r.sel = pipe.Select(r.slot, r.batch, 0, r.batch.Len(), r.sel[:0])
	mayPass := r.filter.ForBatch(r.slot, item.stream.labels, r.batch)
	for _, index := range r.sel {
		i := int(index)
		if !kept.has(i) || mayPass != nil && !mayPass(i) {
			continue
		}
		r.meta = r.batch.Metadata(i, r.meta[:0])
		if !builder.Add(r.batch.Ts[i], int32(i), r.batch.Line(i), r.meta) {
			return
		}
	}
	if r.slot.Err() == nil { // The filters of a query that has ended drop any entry.
		c.Put(&key, bounds, number, builder, r.run.reader())
	}
}
