package ingester

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/tokenbucket"
	"logstore/pkg/limits"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// stream is one label set of one tenant, or a shard of it.
type stream struct {
	id     uint64
	tenant *tenantState
	// labels include the shard label; whole returns those without it.
	labels labels.Labels
	// hash is labels.StableHash(labels).
	hash uint64
	// defined is the last log segment with a definition of the stream.
	defined atomic.Uint64
	// dead is set when the stream is removed from memory: a push that finds it then repeats its lookup. It is set under
	// mu and the stripe's lock.
	dead atomic.Bool

	mu sync.Mutex
	// pins counts pushes between encoding and appending, during which the stream must not be removed.
	pins int32
	// shard is set if the stream is a shard of another one. It never changes.
	shard bool
	// hadChunk is set once the stream has got a chunk.
	hadChunk bool
	// lastSeq is the last assigned sequence number.
	lastSeq uint64
	// chunkSequence is the sequence number of the last new chunk (chunk_sequence.go).
	chunkSequence uint64
	// newest is the maximum appended timestamp, initially minTime. Much older entries are late and are added to chunks
	// of their own, see late.go.
	newest int64
	rate   tokenbucket.Bucket
	// keepUntil is the time until which the stream stays in memory without chunks.
	keepUntil int64
	// open is the chunk that new entries are appended to; nil if there is none.
	open *memChunk
	// others are the other chunks, oldest first: closed ones, and open ones for late entries.
	others []*memChunk
}

// whole returns the labels without the shard label.
func (s *stream) whole() labels.Labels {
	if s.shard {
		return writeapi.WithoutShard(s.labels)
	}
	return s.labels
}

func (s *stream) isShard() bool { return s.shard }

// wholeHash returns the hash of those labels.
func (s *stream) wholeHash() uint64 {
	if s.shard {
		return labels.StableHash(writeapi.WithoutShard(s.labels))
	}
	return s.hash
}

// value returns the value of a label of whole.
func (s *stream) value(name string) string {
	if s.shard && name == writeapi.ShardLabel {
		return ""
	}
	return s.labels.Get(name)
}

// chunksLocked calls fn, which may close them, for the stream's chunks, oldest first.
func (s *stream) chunksLocked(fn func(*memChunk)) {
	for _, p := range s.others {
		fn(p)
	}
	if s.open != nil {
		fn(s.open)
	}
}

// openChunksLocked calls fn, which may close them, for the stream's chunks that take entries.
func (s *stream) openChunksLocked(fn func(*memChunk)) {
	s.chunksLocked(func(p *memChunk) {
		if p.state == chunkOpen {
			fn(p)
		}
	})
}

func (s *stream) emptyLocked() bool {
	return s.open == nil && len(s.others) == 0 && s.pins == 0 && !s.dead.Load()
}

// encodeLocked encodes the accepted entries of a pushed stream, and returns the rejected ones, of which it lists the
// first named. The entries of a batch are at most window nanoseconds apart, so that each batch fits into one chunk.
func (s *stream) encodeLocked(enc *batchEncoder, in *writeapi.Stream, index int, lim *limits.Limits, window, now int64, named int) *writeapi.Rejection {
	if r := s.checkRateLocked(in, index, lim, now, named); r != nil {
		return r
	}
	if !lim.UnorderedWrites {
		return s.encodeOrderedLocked(enc, in, index, window, named)
	}
	if batchesWithin(in.Batches, window) {
		for i := range in.Batches {
			enc.addBatchLocked(s, in.Batches[i])
		}
		return nil
	}
	if entriesWithin(in.Entries, window) {
		for i := range in.Entries {
			enc.addLocked(s, &in.Entries[i])
		}
		enc.end()
		return nil
	}
	entries := in.Entries
	if !slices.IsSortedFunc(entries, byTime) {
		// Sorted entries need the fewest batches. The slice is cloned because other readers share it.
		entries = slices.Clone(entries)
		slices.SortStableFunc(entries, byTime)
	}
	for i := range entries {
		enc.endBeforeGap(&entries[i], window)
		enc.addLocked(s, &entries[i])
	}
	enc.end()
	return nil
}

// encodeOrderedLocked rejects entries that are older than the newest of their stream.
func (s *stream) encodeOrderedLocked(enc *batchEncoder, in *writeapi.Stream, index int, window int64, named int) (refused *writeapi.Rejection) {
	newest := s.newest
	for i := range in.Entries {
		e := &in.Entries[i]
		if e.Timestamp < newest {
			refused = reject(refused, writeapi.OutOfOrder, in, index, e, named)
			continue
		}
		newest = e.Timestamp
		enc.endBeforeGap(e, window)
		enc.addLocked(s, e)
	}
	enc.end()
	return refused
}

// batchesWithin reports whether the stream is already encoded in batches of entries that are at most window apart.
func batchesWithin(batches []writeapi.Batch, window int64) bool {
	for i := range batches {
		if batches[i].Newest-batches[i].Oldest > window {
			return false
		}
	}
	return len(batches) > 0
}

// entriesWithin reports whether all entries are at most window apart.
func entriesWithin(entries []wire.PushEntry, window int64) bool {
	if len(entries) == 0 {
		return true
	}
	oldest, newest := entries[0].Timestamp, entries[0].Timestamp
	for i := range entries {
		oldest, newest = min(oldest, entries[i].Timestamp), max(newest, entries[i].Timestamp)
	}
	return newest-oldest <= window
}

func byTime(a, b wire.PushEntry) int { return cmp.Compare(a.Timestamp, b.Timestamp) }

func reject(r *writeapi.Rejection, kind writeapi.RejectionKind, in *writeapi.Stream, index int, e *wire.PushEntry, named int) *writeapi.Rejection {
	if r == nil {
		r = &writeapi.Rejection{Stream: index, Kind: kind, Labels: in.Text, Total: len(in.Entries)}
	}
	r.Entries++
	r.Bytes += e.Size()
	if len(r.First) < named {
		r.First = append(r.First, writeapi.RejectedEntry{Timestamp: e.Timestamp, Bytes: e.Size()})
	}
	return r
}

// checkRateLocked rejects all entries of a push if the stream exceeds its rate limit.
func (s *stream) checkRateLocked(in *writeapi.Stream, index int, lim *limits.Limits, now int64, named int) *writeapi.Rejection {
	if lim.PerStreamRateLimit <= 0 || lim.ShardStreams.Suffice(lim.PerStreamRateLimit) {
		return nil
	}
	burst := max(lim.PerStreamRateLimitBurst, lim.PerStreamRateLimit)
	if s.rate.Take(sizeOf(in), float64(lim.PerStreamRateLimit), burst, now) == 0 {
		return nil
	}
	s.keepUntil = max(s.keepUntil, now+int64(keepLimited))
	var r *writeapi.Rejection
	for i := range in.Entries {
		r = reject(r, writeapi.StreamRate, in, index, &in.Entries[i], named)
	}
	if r != nil {
		r.Limit = lim.PerStreamRateLimit
	}
	return r
}

// sizeOf returns the sum of the entries' sizes.
func sizeOf(in *writeapi.Stream) int {
	size := 0
	if len(in.Batches) > 0 {
		for i := range in.Batches {
			size += in.Batches[i].Size
		}
		return size
	}
	for i := range in.Entries {
		size += in.Entries[i].Size()
	}
	return size
}
