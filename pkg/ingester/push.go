package ingester

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"logstore/internal/monotime"
	"logstore/internal/trace"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/wal"
)

// maxPooledRecord is the size of the largest buffer that is kept for the next push.
const maxPooledRecord = 8 << 20

// pushState has the buffers of one push.
type pushState struct {
	enc        batchEncoder
	items      []pushItem
	rejections []writeapi.Rejection
	pairs      []model.Pair
	// compressed is the record of a push that is logged compressed.
	compressed []byte
}

// pushItem is a stream of a push with accepted entries.
type pushItem struct {
	s *stream
	// index is the index of the pushed stream; batches [lo, hi) of the encoder have its entries.
	index, lo, hi int
}

var pushStates = sync.Pool{New: func() any { return new(pushState) }}

func (ps *pushState) release() {
	clear(ps.items)
	clear(ps.rejections)
	clear(ps.pairs[:cap(ps.pairs)])
	ps.items, ps.rejections, ps.enc.batches = ps.items[:0], ps.rejections[:0], ps.enc.batches[:0]
	if cap(ps.enc.buf) > maxPooledRecord {
		ps.enc.buf, ps.compressed = nil, nil
	}
	pushStates.Put(ps)
}

// Push stores the entries of validated streams. When it returns nil they are in the log, and the next query returns
// them (read your writes). A *writeapi.RejectedError lists rejected entries; all others are stored. After any other
// error it is undefined whether anything was stored.
func (i *Ingester) Push(ctx context.Context, tenant string, streams []writeapi.Stream) error {
	ctx, span := trace.Start(ctx, "ingester push")
	err := i.push(ctx, tenant, streams, i.limits.For(tenant))
	span.End(err)
	return err
}

// SyncLog returns when all pushes that have returned are on the disk, also those whose sync was delayed.
func (i *Ingester) SyncLog() error {
	if !i.logs.enabled() {
		return nil
	}
	return i.logs.data.Sync()
}

// TransferIn stores entries that another member transfers. It is Push without the tenant's limits and without
// observers, since these are not new lines.
func (i *Ingester) TransferIn(ctx context.Context, tenant string, streams []writeapi.Stream) error {
	return i.push(ctx, tenant, streams, transferLimits)
}

// push is Push with explicit limits.
func (i *Ingester) push(ctx context.Context, tenant string, streams []writeapi.Stream, lim *limits.Limits) error {
	if i.State() != Running {
		return fmt.Errorf("%w: %s", ErrNotReady, i.State())
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	t := i.streams.tenant(tenant)
	if err := i.memory.check(t); err != nil {
		return err
	}
	if err := i.logs.checkDisk(); err != nil {
		return err
	}
	if err := i.memory.waitHeads(ctx, t); err != nil {
		return err
	}
	ps := pushStates.Get().(*pushState)
	defer ps.release()
	t = i.streams.pinTenant(tenant)
	defer t.unpin()
	i.encode(ps, t, streams, lim)
	_, span := trace.Start(ctx, "write-ahead log")
	seg, err := i.logs.logPush(ps)
	span.Int("logstore.bytes", int64(len(ps.enc.buf)))
	span.End(err)
	if err != nil {
		i.unpin(ps)
		return err
	}
	i.appendPush(ps, seg)
	i.recordWrites(tenant, ps)
	i.logs.inflight.end(seg)
	if lim != transferLimits {
		i.notifyObservers(tenant, streams)
	}
	if len(ps.rejections) > 0 {
		return &writeapi.RejectedError{Rejections: append([]writeapi.Rejection(nil), ps.rejections...)}
	}
	return nil
}

// encode validates the entries of all streams and encodes the accepted ones in the record. Streams of items are pinned.
func (i *Ingester) encode(ps *pushState, t *tenantState, streams []writeapi.Stream, lim *limits.Limits) {
	ps.enc.buf = append(ps.enc.buf[:0], make([]byte, wal.HeaderSize)...)
	ps.enc.buf = append(ps.enc.buf, recordPush)
	now := monotime.Now()
	for k := range streams {
		in := &streams[k]
		if len(in.Entries) == 0 {
			continue
		}
		s := i.pinStream(t, in, lim)
		if s == nil {
			size := 0
			for e := range in.Entries {
				size += in.Entries[e].Size()
			}
			ps.rejections = append(ps.rejections, writeapi.Rejection{Stream: k, Kind: writeapi.StreamLimit, Labels: in.Text,
				Entries: len(in.Entries), Bytes: size, Total: len(in.Entries)})
			continue
		}
		// pinStream returned with the stream locked.
		lo := len(ps.enc.batches)
		refused := s.encodeLocked(&ps.enc, in, k, lim, i.appender.lateAfter(), now, i.cfg.NamedErrors)
		if lo == len(ps.enc.batches) {
			s.pins--
		}
		s.mu.Unlock()
		if refused != nil {
			ps.rejections = append(ps.rejections, *refused)
		}
		if lo < len(ps.enc.batches) {
			ps.items = append(ps.items, pushItem{s: s, index: k, lo: lo, hi: len(ps.enc.batches)})
		}
	}
	for k := range ps.enc.batches {
		r := &ps.enc.batches[k]
		r.inspect(ps.enc.buf[r.lo:r.hi], &ps.pairs)
	}
}

// pinStream finds or creates the stream and returns it locked and pinned; nil if the tenant has reached its limit of
// streams.
func (i *Ingester) pinStream(t *tenantState, in *writeapi.Stream, lim *limits.Limits) *stream {
	for {
		s := i.streams.find(t, in.Hash, in.Labels)
		if s == nil {
			var ok bool
			s, ok = i.streams.add(newStream(i.streams.nextID.Add(1), t, in.Labels, in.Hash), func() bool {
				if n := t.streams.Add(1); i.tooMany(n, lim) && !in.Labels.Has(writeapi.ShardLabel) {
					t.streams.Add(-1)
					return false
				}
				i.metrics.streamsCreated.WithLabelValues(t.name).Inc()
				return true
			})
			if !ok {
				return nil
			}
		}
		s.mu.Lock()
		if !s.dead.Load() {
			s.pins++
			return s
		}
		s.mu.Unlock()
	}
}

// tooMany reports whether n streams exceed the tenant's limit on this member.
func (i *Ingester) tooMany(n int64, lim *limits.Limits) bool {
	if l := lim.MaxLocalStreamsPerUser; l > 0 && n > int64(l) {
		return true
	}
	l := lim.MaxGlobalStreamsPerUser
	return l > 0 && n > int64(i.local(l))
}

// unpin unpins the streams of a push that was not logged.
func (i *Ingester) unpin(ps *pushState) {
	for k := range ps.items {
		s := ps.items[k].s
		s.mu.Lock()
		s.pins--
		s.mu.Unlock()
	}
}

// appendPush appends the logged entries to the streams.
func (i *Ingester) appendPush(ps *pushState, seg uint64) {
	now := monotime.Now()
	entries, bytes, late := 0, 0, 0
	for k := range ps.items {
		item := &ps.items[k]
		s := item.s
		s.mu.Lock()
		for _, r := range ps.enc.batches[item.lo:item.hi] {
			if i.appender.isLateLocked(s, r.Newest) {
				late += r.Entries
			}
			i.appender.appendBatchLocked(s, s.id, r, ps.enc.buf[r.lo:r.hi], seg, now, &ps.pairs)
			entries += r.Entries
			bytes += r.hi - r.lo
		}
		s.pins--
		s.mu.Unlock()
	}
	i.metrics.appended(entries, bytes, late)
	i.memory.signalIfShort()
}

// recordWrites records the time ranges of the written entries, which invalidates cached results. Queries can read them
// by now, and they are not acknowledged yet: see package dataversion.
func (i *Ingester) recordWrites(tenant string, ps *pushState) {
	if i.changes == nil {
		return
	}
	first, last := int64(math.MaxInt64), int64(math.MinInt64)
	for k := range ps.items {
		for _, r := range ps.enc.batches[ps.items[k].lo:ps.items[k].hi] {
			if r.Oldest >= first && r.Newest <= last {
				continue
			}
			// Batches that are close together are recorded as one range.
			if first <= last && max(last, r.Newest)-min(first, r.Oldest) > int64(time.Hour) {
				i.changes.RecordWrite(tenant, first, last)
				first, last = r.Oldest, r.Newest
				continue
			}
			first, last = min(first, r.Oldest), max(last, r.Newest)
		}
	}
	if first <= last {
		i.changes.RecordWrite(tenant, first, last)
	}
}
