package querier

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/internal/decbuf"
	"logstore/internal/membudget"
	"logstore/pkg/cache"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier/fanout"
	"logstore/pkg/querier/schedule"
)

// perChunk is a moving average of the bytes that queries read per chunk. Zero means that there was none yet.
type perChunk struct{ bytes atomic.Int64 }

// firstGuess is the initial estimate of the bytes per chunk.
const firstGuess = 1 << 20

func (p *perChunk) get() float64 {
	if n := p.bytes.Load(); n > 0 {
		return float64(n)
	}
	return firstGuess
}

// learn updates the average.
func (p *perChunk) learn(bytes int64, chunks float64) {
	if chunks < 1 {
		return
	}
	seen := float64(bytes) / chunks
	if old := p.bytes.Load(); old > 0 {
		seen = float64(old) + (seen-float64(old))/8
	}
	p.bytes.Store(max(1, int64(seen)))
}

// cost is about how much a query has to read.
type cost struct {
	bytes   int64
	chunks  float64
	streams int
	cost    *perChunk
	// stored is the part of bytes that is in the bucket.
	stored int64
	// sampled is set if skip indexes have told what the chunks in the bucket cost.
	sampled bool
}

// estimateCost estimates how much of some logs must be read: a wrong estimate costs time and nothing else.
func (r *request) estimateCost(ctx context.Context, read reading, span model.Interval) cost {
	sel := logql.Selection{Matchers: read.query.Matchers, Interval: span}
	peers := &r.q.deps.Peers
	w := cost{cost: &r.q.costs[0]}
	if read.plain() {
		w.cost = &r.q.costs[1]
	}
	guess := w.cost.get()
	if peers.Recent != nil || peers.WriterSize != nil {
		// Each of the others has as much.
		recent := r.recentChunks(ctx, sel)
		writers := len(r.spread.members)
		if peers.Writers != nil {
			writers = peers.Writers()
		}
		factor := float64(writers) / float64(max(1, min(peers.Copies, writers)))
		w.chunks, w.streams = recent.chunks*factor, int(float64(recent.streams)*factor)
		// The guess may come from chunks that are much larger, and is a full chunk until the first query has ended.
		w.bytes = int64(factor * min(recent.chunks*guess, recent.most))
	}
	if peers.Stored != nil {
		stored := r.storedChunks(ctx, sel, read, guess)
		w.chunks += stored.chunks
		w.streams = max(w.streams, stored.streams)
		w.stored = int64(stored.chunks * cmp.Or(stored.bytesEach, guess))
		w.bytes += w.stored
		w.sampled = stored.bytesEach > 0
	}
	return w
}

// chunkCount is the size of a selection.
type chunkCount struct {
	// chunks counts those that reach beyond the interval in part.
	chunks  float64
	streams int
	// bytesEach is what the query reads of the average chunk; zero if that is unknown.
	bytesEach float64
	// most bounds the bytes of the chunks. It is infinite unless all of them tell their sizes, as chunks in memory do.
	most float64
	// failed is set if the selection has failed.
	failed bool
}

// chunkSampler returns chunkCount.bytesEach for the streams of a selection.
type chunkSampler func(ctx context.Context, streams []logql.Stream, span model.Interval) float64

// countChunks returns the size of a selection in a source. sample may be nil.
func (r *request) countChunks(
	ctx context.Context, src logql.Queryable, sel logql.Selection, sample chunkSampler,
) (count chunkCount) {
	if len(r.ids) > 1 {
		src = fanout.Tenants(src, r.ids)
	}
	ctx, cancel := context.WithCancel(ctx) // Another member keeps its selection until the context ends.
	defer cancel()
	ctx, end := membudget.Scope(ctx)
	defer end()
	found, err := src.Select(ctx, sel)
	if err != nil {
		return failedCount(ctx, err)
	}
	for i := range found {
		for _, p := range found[i].Chunks {
			first, last := p.Bounds()
			part := share(first, last, sel.Interval)
			count.chunks += part
			if sizes := p.Sizes(logql.MemorySize); sizes.Known() {
				count.most += part * float64(sizes.Bytes)
			} else {
				count.most = math.Inf(1)
			}
		}
	}
	count.streams = len(found)
	if sample != nil {
		count.bytesEach = sample(ctx, found, sel.Interval)
	}
	return count
}

// failedCount returns what is known of a selection that has failed.
func failedCount(ctx context.Context, err error) chunkCount {
	if errors.Is(err, membudget.ErrTooLarge) {
		// The number of chunks is unknown. The selections of enough shards may fit.
		chunks := float64(schedule.MinSlots * membudget.Of(ctx).Limit() / runBytesPerChunk)
		return chunkCount{chunks: chunks, streams: maxParts, most: math.Inf(1), failed: true}
	}
	return chunkCount{failed: true} // the query reports the error
}

// recentChunks returns the size of a selection in the memory of one member. Another member tells only sizes, so each of
// its streams counts as one chunk of the last hour of the selection.
func (r *request) recentChunks(ctx context.Context, sel logql.Selection) chunkCount {
	peers := &r.q.deps.Peers
	if peers.Recent != nil {
		return r.countChunks(ctx, peers.Recent, sel, nil)
	}
	ctx, end := membudget.Scope(ctx)
	defer end()
	last := min(sel.Interval.End, r.q.now().UnixNano())
	part := share(last-hour, last, sel.Interval)
	var count chunkCount
	add := func(ctx context.Context, sel logql.Selection) error {
		streams, bytes, err := peers.WriterSize(ctx, sel)
		count.streams += streams
		count.chunks += part * float64(streams)
		count.most += part * float64(bytes)
		return err
	}
	var err error
	if len(r.ids) > 1 {
		err = fanout.EachTenant(ctx, r.ids, sel, add)
	} else {
		err = add(ctx, sel)
	}
	if err != nil {
		return failedCount(ctx, err)
	}
	return count
}

// share returns which part of a chunk's time is in an interval.
func share(first, last int64, span model.Interval) float64 {
	return float64(max(0, min(last+1, span.End)-max(first, span.Start))) / float64(last+1-first)
}

// How long an estimate holds: one of a span that index rows may still be added to for a short time, another as long as
// the cache has it.
const (
	youngEstimate = 5 * time.Minute
	settledAfter  = 2 * time.Hour
)

// storedChunks is countChunks of the bucket, where it is not in the cache of index queries. Estimates are of whole
// hours, so that a query finds that of another one a little earlier.
func (r *request) storedChunks(ctx context.Context, sel logql.Selection, read reading, guess float64) chunkCount {
	stored, c := r.q.deps.Peers.Stored, r.q.deps.Caches.Index
	sample := func(ctx context.Context, streams []logql.Stream, span model.Interval) float64 {
		return r.sampleBytes(ctx, streams, span, read, guess)
	}
	if !cache.Enabled(c) {
		return r.countChunks(ctx, stored, sel, sample)
	}
	wide := sel
	wide.Interval.Start, wide.Interval.End = model.FloorDiv(sel.Interval.Start, hour)*hour, -model.FloorDiv(-sel.Interval.End, hour)*hour
	part := float64(sel.Interval.End-sel.Interval.Start) / float64(max(1, wide.Interval.End-wide.Interval.Start))
	key := decbuf.AppendString(nil, strings.Join(r.ids, "|"))
	key = binary.BigEndian.AppendUint64(key, xxhash.Sum64String(read.String()))
	key = binary.BigEndian.AppendUint64(key, uint64(wide.Interval.Start))
	key = binary.BigEndian.AppendUint64(key, uint64(wide.Interval.End))
	now := r.q.now()
	if older := r.q.cfg.KeepLookupsAfter; older > 0 && wide.Interval.End > now.Add(-older).UnixNano() {
		return r.countChunks(ctx, stored, sel, sample)
	}
	d := decoderOf(c.Get(ctx, string(key))[0])
	at := time.Unix(d.Varint(), 0)
	count := chunkCount{chunks: d.Float(), streams: int(d.Uvarint()), bytesEach: d.Float()}
	// A span without chunks may be restored from a backup.
	settled := at.Add(-settledAfter).UnixNano() > wide.Interval.End && count.chunks > 0
	if valid := d.Whole() && (settled || now.Sub(at) < youngEstimate); !valid {
		fetches := &logql.FetchStats{}
		count = r.countChunks(logql.WithFetchStats(ctx, fetches), stored, wide, sample)
		if !count.failed && completeness.Of(fetches).Cacheable {
			value := appendFloat(binary.AppendVarint(nil, now.Unix()), count.chunks)
			c.Put(string(key), appendFloat(binary.AppendUvarint(value, uint64(count.streams)), count.bytesEach))
		}
	}
	count.chunks *= part
	return count
}

// estimateMetricCost estimates how much a metric query has to read for the steps from start to end.
func (r *request) estimateMetricCost(ctx context.Context, expr syntax.SampleExpr, start, end int64) cost {
	var all cost
	seen := map[string]bool{}
	syntax.Walk(expr, func(e syntax.Expr) {
		agg, ok := e.(*syntax.RangeAggregation)
		if !ok || seen[agg.String()] {
			return
		}
		seen[agg.String()] = true
		w := r.estimateCost(ctx, reading{query: agg.Query, agg: agg}, model.Interval{
			Start: start - int64(agg.Range) - int64(agg.Offset) + 1, End: end - int64(agg.Offset) + 1,
		})
		if len(seen) == 1 {
			all = w
			return
		}
		all.cost = nil // of several kinds
		all.bytes += w.bytes
		all.stored += w.stored
		all.sampled = all.sampled || w.sampled
		all.streams = max(all.streams, w.streams)
	})
	return all
}

// learn updates the average with what was read.
func (w *cost) learn(bytes int64) {
	if w.cost != nil {
		w.cost.learn(bytes, w.chunks)
	}
}

// payingBytes is the minimum size of a part that is worth a remote call.
const payingBytes = 32 << 20

// runBytesPerChunk is about the memory that a run takes for each chunk, with room for its result.
const runBytesPerChunk = 1 << 10

// maxParts bounds the parts of one query.
const maxParts = 128

// parts returns how many parts a query of that weight is best cut into: so many that all members have work till the
// end, as long as it pays, and none is larger than tsdb_max_bytes_per_shard.
func (q *Querier) parts(s *spread, lim *limits.Limits, w cost) int {
	if s == nil || s.isAlone() || w.bytes <= 0 {
		return 1
	}
	paying, most := int64(payingBytes), int64(lim.TSDBMaxBytesPerShard)
	if most > 0 {
		paying = min(paying, most)
	}
	n := min(w.bytes/paying, 2*int64(len(s.members)))
	if most > 0 {
		n = max(n, (w.bytes+most-1)/most)
	}
	return int(max(1, min(n, maxParts)))
}

// partsOf returns into how many parts the request cuts what has a cost. If there are several, it surveys the members,
// so that not every part has to ask all of them. A single part stays here after a sample: this member has the index
// and some skip indexes now, and the home of the part would have to read them again.
func (r *request) partsOf(w cost) int {
	parts := r.q.parts(r.spread, r.lim, w)
	if s := r.spread; s != nil {
		fitting := 1 + w.chunks*runBytesPerChunk/float64(membudget.Of(r.ctx).Limit())
		parts = max(parts, int(min(fitting, maxParts)))
		s.unneeded = parts == 1 && w.sampled && s.runsHere() && !s.isAlone()
		s.large = parts > 1
		s.mostlyStored = w.stored > max(payingBytes, w.bytes-w.stored)
	}
	if parts > 1 {
		fanout.Survey(r.ctx, r.ids)
	}
	return parts
}
