package logql

import (
	"context"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/mapped"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// Selection selects streams.
type Selection struct {
	// Matchers must all accept a stream's labels. None selects every stream of the tenant.
	Matchers []*labels.Matcher
	// Interval bounds the entries that the query wants; chunks that do not overlap it may be left out.
	Interval model.Interval
	// ShardIndex and ShardCount keep only streams whose labels.StableHash modulo ShardCount is ShardIndex.
	// A ShardCount of zero keeps all.
	ShardIndex, ShardCount uint64
	// Stages are those of the query, if it reads entries. A source may leave out entries that cannot pass them.
	Stages []syntax.Stage
	// WholeBlocks is set if the query samples blocks. A source then leaves out no entries of the chunks that it returns.
	WholeBlocks bool
	// WholeDays makes LabelValues count the unflushed streams of the interval's whole days, as an index of
	// boltdb-shipper will count them after their flush.
	WholeDays bool
	// Share has the streams that the query wants. A source may return others, too.
	Share *Share
	// Held, if it is set, reports whether the caller holds the entries with a digest. A source may leave out a chunk
	// with such a digest. It is not called concurrently.
	Held func(Digest) bool
}

// Days returns the whole days of the interval.
func (s *Selection) Days() model.Interval {
	return model.Covering(s.Interval.Start, max(s.Interval.Start, s.Interval.End-1), 24*time.Hour)
}

// Queryable is data that a query can read. The context carries the tenant (package tenant).
//
// Implementations are safe for concurrent use. Errors of the context are returned as they are. Entries may be returned
// more than once (from two replicas, or from an ingester and the bucket); the engine deduplicates entries that are
// equal in stream, timestamp, line and metadata.
type Queryable interface {
	// Select returns the streams that match, in no particular order, each label set (and tenant) at most once, with the
	// chunks that may hold entries of the interval. It opens no chunk. The result belongs to the caller.
	Select(ctx context.Context, sel Selection) ([]Stream, error)
	// LabelNames returns the label names of the matching streams, sorted, each once.
	LabelNames(ctx context.Context, sel Selection) ([]string, error)
	// LabelValues returns the values that the matching streams have under name, sorted, each once.
	LabelValues(ctx context.Context, name string, sel Selection) ([]string, error)
	// Series returns the label sets of the matching streams in no particular order, each once.
	Series(ctx context.Context, sel Selection) ([]labels.Labels, error)
}

// Stream is one label set and the chunks that hold its entries.
type Stream struct {
	Labels labels.Labels
	// Chunks may overlap in time and may hold the same entry twice; they are in no particular order.
	Chunks []LazyChunk
}

// LazyChunk is a part of a stream that is read when a query needs it: a chunk in the bucket, or what an ingester holds
// in memory. Package blockplan decides which of its methods answer a query.
//
// Skip indexes may point into the mapped memory of a cache. They are valid until the pins that were passed for them
// are released. With nil pins they are copies.
//
// There are no optional interfaces. A source embeds Unindexed for what it does not know. A chunk that wraps another one
// embeds nothing, so that the compiler demands a decision for each method. Both pass chunktest.AcceptanceTest.
type LazyChunk interface {
	// Key identifies the content: two chunks of equal, non-empty key hold the same entries. Chunks that exist (or
	// will exist) in the bucket have their object key without tenant and layout, "<fp>/<from>:<through>:<sum>" in hex;
	// what is still being written has none.
	Key() string
	// Bounds returns the span of the entries in nanoseconds, both ends inclusive; it may be wider than the entries.
	Bounds() (first, last int64)
	// Open returns the chunk. It may fetch from the cache or the bucket, so it is called
	// only when its content is needed. The chunk is immutable and stays valid as long as it is referenced.
	Open(ctx context.Context) (*chunk.Chunk, error)
	// BlockIndex returns the block index, or nil if there is none. It has the wanted parts of the blocks' skip indexes,
	// if there are any, and may lack the others. Like Open it may fetch.
	BlockIndex(ctx context.Context, pins *mapped.Pins, want skipindex.Parts) (BlockIndex, error)
	// LacksIDs reports whether no entry matches a search, without the block index, and how many blocks the chunk then has.
	// It may fetch. Otherwise the caller asks for the block index next, with the wanted parts.
	LacksIDs(ctx context.Context, search skipindex.IDSearch, want skipindex.Parts) (blocks int, ok bool)
	// Mask returns what the chunk hides of its stored entries, nil if it hides nothing.
	Mask() Mask
	// AddOther offers another chunk with the same key, to which reads may fail over. It is called before any read.
	AddOther(other LazyChunk)
	// Replica returns the chunk as it is compared with those of other members. It returns nil unless the chunk has
	// all entries that one member holds of it in memory.
	Replica() ReplicaChunk

	// The methods below answer from the chunk's index entry and from skip indexes in memory. They neither fetch nor
	// block; if the answer is not in memory, ok is false or the result is the zero value.

	// Identity names the visible entries of a chunk in the bucket.
	Identity() Identity
	// Sizes returns one kind of sizes. They never count a hidden entry.
	Sizes(kind SizeKind) Sizes
	// CanSkip reports whether no entry in the span from first to last meets the predicates, and how many blocks may have one
	// by their bounds. It may search lines that are in memory (skipindex.TextTest).
	CanSkip(predicates []skipindex.Predicate, first, last int64) (blocks int, ok bool)
	// AsBlock returns the chunk as one block with the bounds of its fields. It is also nil under a mask.
	AsBlock(pins *mapped.Pins) *skipindex.AsBlock
	// CachedBlockIndex returns what BlockIndex would. It spares the caller a goroutine for an answer from memory.
	CachedBlockIndex(pins *mapped.Pins, want skipindex.Parts) BlockIndex
}
