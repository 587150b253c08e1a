package distributor

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"logstore/internal/decbuf"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
	"logstore/pkg/wal"
)

const (
	// hintVersion is the first byte of the records, see FORMAT.md.
	hintVersion = 1
	// hintSegmentSize is the size of the log's segments. A segment is removed when all its streams have a second
	// replica.
	hintSegmentSize = 16 << 20
	// hintBatchSize is the approximate size of a message of hints.
	hintBatchSize = 1 << 20
	// hintReplayPause is the time between two replays.
	hintReplayPause = 500 * time.Millisecond
	// hintTrimPeriod is the time between two removals of hints that are not needed any more.
	hintTrimPeriod = 30 * time.Second
	// hintLastTry is the timeout of the last replay, when the process stops.
	hintLastTry = 3 * time.Second
)

// hintStore implements hinted handoff for streams that only one member has stored. Hints are in a log of their own,
// written before the push is acknowledged, and replayed to a second member as soon as one is available.
type hintStore struct {
	r       *replicatedIngester
	log     *wal.Log
	bytes   int64
	stored  func() time.Time
	started time.Time
	logger  *slog.Logger
	kick    chan struct{}
	count   atomic.Int64

	// complete is held for reading while a record is appended, and for writing while a new segment is begun.
	complete sync.RWMutex

	mu       sync.Mutex
	segments map[uint64]*hintedStreams
	failing  bool // whether the last write to the log failed

	// These belong to run: the position after the last record that was replayed.
	segment uint64
	offset  int64
}

// hintedStreams counts the streams of a segment.
type hintedStreams struct {
	streams int64
	newest  time.Time
}

// openHints opens the log and counts the hints of earlier runs of the process.
func openHints(cfg Config, deps Deps, r *replicatedIngester) (*hintStore, error) {
	c := wal.DefaultConfig
	c.Dir, c.SegmentSize = cfg.HintsDir, hintSegmentSize
	log, err := wal.Open(c, wal.OS)
	if err != nil {
		return nil, fmt.Errorf("cannot open the log of streams that have one copy: %w", err)
	}
	o := &hintStore{
		r: r, log: log, bytes: cfg.HintsMaxBytes, stored: deps.Stored, started: time.Now(), logger: deps.Log, kick: make(chan struct{}, 1),
		segments: map[uint64]*hintedStreams{},
	}
	reader := log.Reader()
	for reader.Next() {
		segment, _ := reader.Position()
		if rec, err := readHint(reader.Record()); err == nil {
			o.note(segment, int64(rec.streams), rec.at)
		}
	}
	if err := reader.Err(); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot read the log of streams that have one copy: %w", err), log.Close())
	}
	if n := o.count.Load(); n > 0 {
		deps.Log.Info("replaying hints of under-replicated streams", "streams", n)
	}
	return o, nil
}

// note adds streams to the count of a segment, or subtracts them.
func (o *hintStore) note(segment uint64, streams int64, at time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	s := o.segments[segment]
	if s == nil {
		s = &hintedStreams{}
		o.segments[segment] = s
	}
	s.streams += streams
	if at.After(s.newest) {
		s.newest = at
	}
	o.count.Add(streams)
}

// hintRecord has the streams of a push that only one member, the holder, has stored.
type hintRecord struct {
	at time.Time
	// limited is set if the holder refused some of the entries: the next member has to refuse them, too.
	limited        bool
	tenant, holder string
	// body has the streams in the encoding of rpc.EncodePush, without their number.
	streams uint64
	body    []byte
}

func appendHint(b []byte, rec *hintRecord, message []byte) []byte {
	b = append(b, hintVersion)
	b = binary.AppendUvarint(b, uint64(rec.at.UnixMilli()))
	if rec.limited {
		b = append(b, 1)
	} else {
		b = append(b, 0)
	}
	b = decbuf.AppendString(b, rec.tenant)
	b = decbuf.AppendString(b, rec.holder)
	return append(b, message...)
}

var errHint = errors.New("cannot read a stream that has one copy")

func readHint(b []byte) (*hintRecord, error) {
	d := decbuf.Buf{B: b}
	if d.Byte() != hintVersion {
		return nil, fmt.Errorf("%w: unknown version", errHint)
	}
	rec := &hintRecord{at: time.UnixMilli(int64(d.Uvarint())), limited: d.Byte() == 1, tenant: d.Text(), holder: d.Text()}
	d.Byte() // the version of the push
	rec.streams = d.Uvarint()
	if d.Failed() {
		return nil, d.Err(errHint)
	}
	rec.body = d.B
	return rec, nil
}

// add writes hints for the streams of a push that only one member has stored. It returns when they are durable.
func (o *hintStore) add(w *replicatedWrite) {
	type group struct {
		holder  string
		limited bool
	}
	groups := map[group][]*writeapi.Stream{}
	for i := range w.state {
		if w.state[i].stored == 1 {
			g := group{w.state[i].holder, w.refused(i)}
			groups[g] = append(groups[g], &w.streams[i])
		}
	}
	now := time.Now()
	for g, streams := range groups {
		rec := &hintRecord{at: now, limited: g.limited, tenant: w.tenant, holder: g.holder}
		record := appendHint(make([]byte, wal.HeaderSize, wal.HeaderSize+1024), rec, rpc.EncodePush(streams))
		o.complete.RLock()
		at, err := o.log.Append(record, wal.AnySegment)
		if err == nil {
			o.note(at.Segment, int64(len(streams)), now)
		}
		o.complete.RUnlock()
		o.logFailure(err)
	}
	select {
	case o.kick <- struct{}{}:
	default:
	}
}

// logFailure logs an error of the log, once until a write succeeds again.
func (o *hintStore) logFailure(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err != nil && !o.failing {
		o.logger.Error("cannot write hints, under-replicated streams will not be repaired", "err", err)
	}
	o.failing = err != nil
}

// run replays and trims the hints until ctx ends.
func (o *hintStore) run(ctx context.Context) error {
	look, trim := time.NewTicker(hintReplayPause), time.NewTicker(hintTrimPeriod)
	defer look.Stop()
	defer trim.Stop()
	for {
		select {
		case <-o.kick:
		case <-look.C:
		case <-trim.C:
			o.trim()
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), hintLastTry)
			defer cancel()
			err := o.replay(last)
			o.trim() // what the ingester has flushed meanwhile
			return errors.Join(err, o.log.Close())
		}
		if err := o.replay(ctx); err != nil {
			o.logger.Warn("cannot replay hints, retrying", "err", err)
		}
	}
}

// replay sends the hints to members that do not have the streams, as far as any are available.
func (o *hintStore) replay(ctx context.Context) error {
	if o.count.Load() == 0 || !o.reachesAnyPeer() {
		return nil
	}
	o.complete.Lock()
	end := o.log.Cut()
	reader := o.log.ReaderFrom(max(o.segment, o.log.Oldest()))
	o.complete.Unlock()
	batch := &hintBatch{}
	for reader.Next() {
		segment, offset := reader.Position()
		if segment < o.segment || segment == o.segment && offset <= o.offset {
			continue
		}
		rec, err := readHint(reader.Record())
		if err != nil {
			o.logger.Error("BUG: invalid hint", "err", err)
			continue
		}
		if !batch.takes(rec) && !o.send(ctx, batch) {
			return nil
		}
		batch.add(rec, segment, offset)
	}
	if err := reader.Err(); err != nil {
		return err
	}
	if !o.send(ctx, batch) {
		return nil
	}
	o.segment, o.offset = end, 0
	return o.remove(end)
}

// reachesAnyPeer reports whether a peer is available.
func (o *hintStore) reachesAnyPeer() bool {
	for m := range o.r.ring.Walk(0) {
		if !m.Self && o.r.peers.Health(m.Addr) == rpc.Healthy {
			return true
		}
	}
	return false
}

// remove removes the segments before end.
func (o *hintStore) remove(end uint64) error {
	o.mu.Lock()
	for segment, s := range o.segments {
		if segment < end {
			o.count.Add(-s.streams)
			delete(o.segments, segment)
		}
	}
	o.mu.Unlock()
	_, err := o.log.TruncateBefore(end)
	return err
}

// hintBatch has records of the same tenant and holder, to be sent in one message.
type hintBatch struct {
	first    *hintRecord
	hash     uint64
	streams  uint64
	body     []byte
	segment  uint64
	offset   int64
	segments map[uint64]int64
}

// takes reports whether a record can be added to the batch.
func (b *hintBatch) takes(rec *hintRecord) bool {
	f := b.first
	return f == nil || f.tenant == rec.tenant && f.holder == rec.holder && f.limited == rec.limited && len(b.body)+len(rec.body) <= hintBatchSize
}

func (b *hintBatch) add(rec *hintRecord, segment uint64, offset int64) {
	if b.first == nil {
		b.first, b.segments = rec, map[uint64]int64{}
		if len(rec.body) >= 8 {
			b.hash = binary.LittleEndian.Uint64(rec.body)
		}
	}
	b.streams += rec.streams
	b.body = append(b.body, rec.body...)
	b.segment, b.offset = segment, offset
	b.segments[segment] += int64(rec.streams)
}

// send stores a batch on a second member and resets it. It reports whether that succeeded.
func (o *hintStore) send(ctx context.Context, b *hintBatch) bool {
	if b.first == nil {
		return true
	}
	for m := range o.r.ring.Walk(ring.Token(b.first.tenant, b.hash)) {
		if m.ID == b.first.holder || !m.Self && o.r.peers.Health(m.Addr) != rpc.Healthy {
			continue
		}
		to := o.r.transfer
		if b.first.limited {
			to = o.r.peers
		}
		message := append(binary.AppendUvarint([]byte{hintVersion}, b.streams), b.body...)
		done := make(chan error, 1)
		to.Send(ctx, m.Addr, b.first.tenant, message, o.r.timeout, func(err error) { done <- err })
		err := <-done
		var refused *writeapi.RejectedError
		if err != nil && !errors.As(err, &refused) {
			o.logger.Debug("peer rejected hints, trying the next one", "member", m.ID, "err", err)
			continue
		}
		o.r.metrics.repaired.Add(float64(b.streams))
		for segment, n := range b.segments {
			o.note(segment, -n, time.Time{})
		}
		o.segment, o.offset = b.segment, b.offset
		*b = hintBatch{}
		return true
	}
	return false
}

// trim removes hints whose streams are in the bucket by now, and the oldest ones beyond the size limit.
func (o *hintStore) trim() {
	if o.count.Load() == 0 {
		return
	}
	stored := time.Time{}
	if o.stored != nil {
		stored = o.stored()
	}
	o.complete.Lock()
	next := o.log.Cut()
	o.complete.Unlock()
	end := o.log.Oldest()
	for ; end < next; end++ {
		o.mu.Lock()
		s := o.segments[end]
		flushed := s == nil || s.newest.After(o.started) && s.newest.Before(stored)
		o.mu.Unlock()
		if !flushed && (o.bytes <= 0 || o.log.Size()-o.log.SizeBefore(end) <= o.bytes) {
			break
		}
		if !flushed {
			o.logger.Warn("hints exceed their size limit, dropping the oldest", "max_bytes", o.bytes)
		}
	}
	if err := o.remove(end); err != nil {
		o.logger.Warn("cannot truncate hints", "err", err)
	}
}
