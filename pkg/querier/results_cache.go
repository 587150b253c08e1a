package querier

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"
	"time"

	"logstore/internal/decbuf"
	"logstore/internal/trace"
	"logstore/pkg/cache"
	"logstore/pkg/cache/dataversion"
	"logstore/pkg/limits"
	"logstore/pkg/logql"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/model"
	"logstore/pkg/querier/fanout"
)

// extent is the cached result of a time range of one query: the series of a metric query at the steps from first to
// last, or that a log query has no line in [first, last]. It is valid as long as one of its two data versions is
// current: local in the process that has cached it, or shared on any member (fanout.StoredVersions). 0 is no version.
type extent struct {
	first, last int64
	local       uint64
	shared      uint64
	series      engine.Matrix
}

// hasVersion reports whether the extent can ever be valid.
func (e *extent) hasVersion() bool { return e.local != 0 || e.shared != 0 }

// maxExtents bounds the extents of one key; beyond it the oldest are removed.
const maxExtents = 16

// extentsVersion is the first byte of encoded extents. It also changes when the same lines give other results.
const extentsVersion = 6

// appendExtents encodes extents; empty ones of log queries have no series.
func appendExtents(b []byte, list []extent) []byte {
	b = append(b, extentsVersion)
	b = binary.AppendUvarint(b, uint64(len(list)))
	for i := range list {
		e := &list[i]
		b = binary.AppendVarint(b, e.first)
		b = binary.AppendVarint(b, e.last-e.first)
		b = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, e.local), e.shared)
		b = appendRests(appendSeries(b, e.series), e.series)
	}
	return b
}

// decodeExtents returns nothing for what is not encoded extents.
func decodeExtents(b []byte) []extent {
	if len(b) == 0 || b[0] != extentsVersion {
		return nil
	}
	d := decoderOf(b[1:])
	n := d.Count(19)
	list := make([]extent, 0, n)
	for range n {
		e := extent{first: d.Varint()}
		e.last = e.first + d.Varint()
		e.local, e.shared = d.Le64(), d.Le64()
		e.series = d.series()
		d.rests(e.series)
		list = append(list, e)
	}
	if !d.Whole() {
		return nil
	}
	return list
}

// resultsCache is the cache of results as one query sees it. A nil one is empty and stores nothing.
type resultsCache struct {
	cache cache.Cache
	stats *engine.CacheStats
	view  *dataversion.Versions
	index *fanout.StoredVersions
	// before and ahead are how far behind and before an extent the data of it lie.
	before, ahead int64
	// step is the distance of the instants at which an extent may be cut.
	step int64
	// key identifies everything that the result depends on besides the data and the time.
	key []byte
	// oldest and newest bound the data that results may be kept of: what retention may remove or
	// max_query_lookback hides, and what is too fresh.
	oldest, newest int64
}

type noCacheKey struct{}

// WithoutResultsCache returns a context whose requests neither read nor fill the caches of results.
func WithoutResultsCache(ctx context.Context) context.Context {
	return context.WithValue(ctx, noCacheKey{}, true)
}

// openResultsCache prepares the use of the cache for a query over data in span. It returns nil if results cannot be
// kept: there is no cache, a member did not return its write counters, or the query reads the clock.
func (r *request) openResultsCache(c cache.Cache, span model.Interval, freshness time.Duration, parts ...string) *resultsCache {
	bypassed := r.noCache || r.ctx.Value(noCacheKey{}) != nil
	if !cache.Enabled(c) || r.q.deps.Changes == nil || bypassed || span.End <= span.Start || readsClock(r.query.Expr) {
		return nil
	}
	if r.query.Expr != nil && r.read.Start > r.q.now().Add(-freshness).UnixNano() {
		return nil // Nothing so fresh is cached, so the members need not be asked.
	}
	var states []dataversion.State
	for _, id := range r.ids {
		of, err := r.q.deps.Changes(r.ctx, id, span)
		if err != nil {
			return nil
		}
		states = append(states, of...)
	}
	h := sha256.New()
	add := func(s string) { _, _ = h.Write(decbuf.AppendString(nil, s)) } // a hash takes everything
	add(logql.Meaning)
	add(string(rune(extentsVersion))) // Members of two releases do not overwrite each other's values.
	add(string(r.q.hidden(r.ids)))
	add(labelpolicy.From(r.ctx).Text())
	add(limitsKey(r.lim) + levelsKey(r.ids, &r.query.Levels))
	for _, p := range parts {
		add(p)
	}
	now := r.q.now()
	k := &resultsCache{
		cache: c, stats: &r.stats.Results, view: dataversion.NewVersions(states...), key: h.Sum(nil), step: 1,
		index:  fanout.Stored(r.ctx, r.ids),
		oldest: minInt, newest: now.Add(-freshness).UnixNano(),
	}
	if period := smaller(shortestRetention(r.lim), r.lim.MaxQueryLookback); period > 0 {
		// An hour more: the clocks of other members, and the time between the compactor's rounds.
		k.oldest = now.Add(time.Hour - period).UnixNano()
	}
	if horizon := r.q.deps.Horizon; horizon != nil {
		for _, id := range r.ids {
			k.oldest = max(k.oldest, horizon(id))
		}
	}
	if k.oldest >= span.End {
		return nil
	}
	return k
}

const minInt = -1 << 63

// limitsKey is different for limits under which a query may have another answer.
func limitsKey(l *limits.Limits) string {
	b := binary.AppendVarint(nil, int64(l.MaxQuerySeries))
	b = binary.AppendVarint(b, int64(l.MaxEntriesLimitPerQuery))
	b = binary.AppendVarint(b, int64(l.MaxQueryLookback))
	b = binary.AppendVarint(b, int64(l.VolumeMaxSeries))
	return string(b)
}

// shortestRetention returns the least of a tenant's retention periods; zero if nothing is removed.
func shortestRetention(l *limits.Limits) time.Duration {
	least := l.RetentionPeriod
	for _, s := range l.RetentionStream {
		least = smaller(least, s.Period)
	}
	return least
}

// keyOf returns the key of a split in the cache.
func (k *resultsCache) keyOf(number int64) string {
	return string(binary.BigEndian.AppendUint64(slices.Clone(k.key), uint64(number)))
}

// prepare must be called before the results from first to last are computed, and again before they are kept.
func (k *resultsCache) prepare(ctx context.Context, first, last int64) {
	if k == nil {
		return
	}
	if first, last, ok := k.clip(first, last); ok {
		k.index.Prepare(ctx, first-k.before, last+k.ahead)
	}
}

// newExtent returns an extent with the current data versions.
func (k *resultsCache) newExtent(first, last int64, series engine.Matrix) extent {
	from, to := first-k.before, last+k.ahead
	counters := k.view.Hash(from, to)
	return extent{
		first:  first,
		last:   last,
		local:  k.index.Local(from, to, counters),
		shared: k.index.Shared(from, to, counters),
		series: series,
	}
}

// current reports which data versions of an extent are current.
func (k *resultsCache) current(e *extent) (local, shared bool) {
	now := k.newExtent(e.first, e.last, nil)
	return e.local != 0 && e.local == now.local, e.shared != 0 && e.shared == now.shared
}

// derive returns an extent that is cut or joined from valid ones.
func (k *resultsCache) derive(first, last int64, series engine.Matrix, parts ...extent) extent {
	e := k.newExtent(first, last, series)
	for i := range parts {
		// The index may have been listed after the counters were read, and then have lines that a cached part lacks.
		if _, shared := k.current(&parts[i]); !shared {
			e.shared = 0
		}
	}
	return e
}

// validate removes the extents that are not valid any more.
func (k *resultsCache) validate(ctx context.Context, lists [][]extent) {
	first, last := int64(math.MaxInt64), int64(minInt)
	for i := range lists {
		lists[i] = slices.DeleteFunc(lists[i], func(e extent) bool { return k.young(e.first) > e.last })
		for _, e := range lists[i] {
			first, last = min(first, e.first), max(last, e.last)
		}
	}
	if first <= last {
		k.index.Prepare(ctx, first-k.before, last+k.ahead)
	}
	for i, list := range lists {
		lists[i] = list[:0]
		for _, e := range list {
			if local, shared := k.current(&e); local || shared {
				lists[i] = append(lists[i], k.age(e))
			}
		}
	}
}

// load returns the valid extents of each split, ascending in time.
func (k *resultsCache) load(ctx context.Context, numbers []int64) [][]extent {
	out := make([][]extent, len(numbers))
	if k == nil || len(numbers) == 0 {
		return out
	}
	keys := make([]string, len(numbers))
	for i, n := range numbers {
		keys[i] = k.keyOf(n)
	}
	ctx, span := trace.Start(ctx, "results cache")
	k.stats.Requests++
	k.stats.Requested += int64(len(keys))
	found := k.stats.Found
	for i, v := range k.cache.Get(ctx, keys...) {
		if v == nil {
			continue
		}
		k.stats.BytesReceived += int64(len(v))
		out[i] = decodeExtents(v)
	}
	k.validate(ctx, out)
	for i := range out {
		if len(out[i]) > 0 {
			k.stats.Found++
		}
	}
	span.Int("logstore.keys", int64(len(keys)))
	span.Int("logstore.hits", k.stats.Found-found)
	span.End(nil)
	return out
}

// store keeps the extents of a split.
func (k *resultsCache) store(number int64, list []extent) {
	if len(list) > maxExtents {
		list = list[len(list)-maxExtents:]
	}
	value := appendExtents(nil, list)
	k.stats.Stored++
	k.stats.BytesSent += int64(len(value))
	k.cache.Put(k.keyOf(number), value)
}

// clip returns the part of an extent that may be kept: from the first to the last of the instants first, first+step,
// ... whose data are neither too old nor too fresh.
func (k *resultsCache) clip(first, last int64) (from, to int64, ok bool) {
	first = k.young(first)
	if over := last + k.ahead - k.newest; over > 0 {
		last -= (over + k.step - 1) / k.step * k.step
	}
	return first, last, first <= last
}

// young returns the first of the instants first, first+step, ... whose data are not so old that retention may have
// removed some.
func (k *resultsCache) young(first int64) int64 {
	if lack := k.oldest - (first - k.before); k.oldest != minInt && lack > 0 {
		first += (lack + k.step - 1) / k.step * k.step
	}
	return first
}

// age cuts off what has become too old since the extent was kept.
func (k *resultsCache) age(e extent) extent {
	if first := k.young(e.first); first > e.first {
		return k.derive(first, e.last, cutMatrix(e.series, first, e.last), e)
	}
	return e
}

// joinExtents sorts extents that do not overlap and joins those that are at most a step apart.
func (k *resultsCache) joinExtents(list []extent) []extent {
	slices.SortFunc(list, func(a, b extent) int { return cmp.Compare(a.first, b.first) })
	var out []extent
	for i := 0; i < len(list); {
		j := i + 1
		for j < len(list) && list[j].first-list[j-1].last <= k.step {
			j++
		}
		e := list[i]
		if j > i+1 {
			parts := make([]matrixPart, 0, j-i)
			for _, p := range list[i:j] {
				parts = append(parts, matrixPart{first: p.first, last: p.last, series: p.series})
			}
			e = k.derive(e.first, list[j-1].last, joinMatrix(nil, parts), list[i:j]...)
		}
		out = append(out, e)
		i = j
	}
	return out
}
