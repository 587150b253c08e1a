package ingester

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/iolock"
	"logstore/pkg/format/chunk"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// A stopping member transfers the chunks that it could not flush to other members. Its disk may not come back, so the
// transfer has no deadline: it ends when all chunks have moved, when none has moved for a while, or when no member
// takes pushes. A chunk is logged as flushed only after peers have stored all its entries. So after a kill at any
// moment, each entry is in the log or on a peer.

// Transfer stores streams on other members, regardless of limits. When it returns nil they are durable there. It is
// called concurrently. A stream may occur several times in one call.
type Transfer func(ctx context.Context, tenant string, streams []writeapi.Stream) error

const (
	// transferBytes is the approximate size of one call. transferChunks bounds its chunks, so that a peer which has to
	// create their streams answers before it counts as slow.
	transferBytes  = 1 << 20
	transferChunks = 256
	// transfersAtOnce is the number of concurrent calls. Each waits for the logs of several peers.
	transfersAtOnce = 8
	// transferPause is the time before the chunks that no peer has taken are offered again.
	transferPause = 500 * time.Millisecond
)

// transferLimits are the limits of transferred entries, which were validated when they were pushed.
var transferLimits = &limits.Limits{UnorderedWrites: true}

// transferOut transfers the chunks that could not be flushed, and reports those that are left. All flushers have ended.
// It fails if there is no log for the rest.
func (f *flusher) transferOut() error {
	if f.transfer != nil && f.flushes.outstanding.Load() > 0 {
		f.transferWhileChunksMove()
	}
	switch left := f.flushes.outstanding.Load(); {
	case left == 0:
	case f.logs.enabled():
		f.log.Error("cannot flush or transfer all chunks, start this member again with its disk", "left", left)
	default:
		return fmt.Errorf(
			"cannot flush or transfer everything: there is no write-ahead log, so %d chunks are lost", left)
	}
	return nil
}

// outgoingTransfer is the state of a transfer that its concurrent calls share.
type outgoingTransfer struct {
	flusher *flusher
	// patience is how long the transfer goes on without progress. stalled calls cancel after that time.
	patience time.Duration
	stalled  *time.Timer
	cancel   context.CancelFunc
	// firstFailure logs only one error, because the others mostly have the same cause.
	firstFailure sync.Once

	// mu also serializes the records of the log.
	mu      iolock.Mutex
	moved   int
	movedAt time.Time
}

// transferWhileChunksMove offers all unflushed chunks to the peers, again and again.
func (f *flusher) transferWhileChunksMove() {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	begin := time.Now()
	t := &outgoingTransfer{flusher: f, patience: f.cfg.ShutdownTimeout / 3, cancel: cancel, movedAt: begin}
	t.stalled = time.AfterFunc(t.patience, cancel)
	defer t.stalled.Stop()

	for {
		var senders sync.WaitGroup
		for first := range transfersAtOnce {
			// The chunks of a stream are in one stripe, and so keep their order.
			var chunks []*memChunk
			for stripe := first; stripe < stripeCount; stripe += transfersAtOnce {
				chunks = append(chunks, f.streams.unflushed(stripe)...)
			}
			senders.Go(func() { t.sendAll(ctx, chunks) })
		}
		senders.Wait()
		// The timer alone would not end a transfer in which the same part of a chunk succeeds each time.
		isOver := f.flushes.outstanding.Load() == 0 || time.Since(t.movedAt) >= t.patience
		if isOver || backoff.Sleep(ctx, transferPause) != nil {
			break
		}
	}
	f.log.Info("transferred unflushed chunks to peers",
		"chunks", t.moved, "left", f.flushes.outstanding.Load(), "duration", time.Since(begin))
}

// transferCall collects the entries of one call. Each of its streams has entries of one chunk.
type transferCall struct {
	tenant  string
	streams []writeapi.Stream
	size    int
	// ends has for each stream the chunk whose last entries it has, or nil if more entries follow.
	ends []*memChunk
}

// sendAll sends chunks in as few calls as their tenants allow.
func (t *outgoingTransfer) sendAll(ctx context.Context, chunks []*memChunk) {
	slices.SortStableFunc(chunks, func(a, b *memChunk) int {
		return strings.Compare(a.stream.tenant.name, b.stream.tenant.name)
	})
	var call transferCall
	for _, p := range chunks {
		if ctx.Err() != nil {
			return
		}
		if tenant := p.stream.tenant.name; tenant != call.tenant || len(call.streams) >= transferChunks {
			t.send(ctx, &call)
			call.tenant = tenant
		}
		t.addChunk(ctx, &call, p)
	}
	t.send(ctx, &call)
}

// addChunk adds the entries of a chunk to a call, and sends the call whenever it is full.
func (t *outgoingTransfer) addChunk(ctx context.Context, call *transferCall, p *memChunk) {
	c, err := p.assemble(t.flusher.cfg.BlockSize)
	if err != nil {
		t.failed(call.tenant, p.stream.labels.String(), err)
		return
	}
	s := writeapi.Stream{Labels: p.stream.labels, Text: writeapi.Text(p.stream.labels), Hash: p.stream.hash}
	call.size += len(s.Text)
	it := chunk.Iterate(c.Chunk)
	defer it.Close()
	for it.Next() {
		if call.size >= transferBytes {
			if len(s.Entries) > 0 {
				call.streams, call.ends = append(call.streams, s), append(call.ends, nil)
			}
			if isStored := t.send(ctx, call); !isStored {
				return
			}
			s.Entries = nil
		}
		// The iterator reuses its memory, and a message has entries of several blocks.
		e := wire.PushEntry{Timestamp: it.Timestamp()}
		e.Line, e.Metadata = slices.Clone(it.Line()), clonePairs(it.Metadata())
		s.Entries = append(s.Entries, e)
		call.size += e.Size() + chunk.EntryBound
	}
	if err := it.Err(); err != nil {
		t.failed(call.tenant, p.stream.labels.String(), fmt.Errorf("cannot read a chunk for the transfer: %w", err))
		return
	}
	call.streams, call.ends = append(call.streams, s), append(call.ends, p)
}

// send makes a call and empties it. It logs the chunks that end in the call as flushed, and reports whether the peers
// have stored all entries.
func (t *outgoingTransfer) send(ctx context.Context, call *transferCall) bool {
	streams, ends := call.streams, call.ends
	*call = transferCall{tenant: call.tenant}
	if len(streams) == 0 {
		return true
	}
	if err := t.flusher.transfer(ctx, call.tenant, streams); err != nil {
		t.failed(call.tenant, streams[0].Labels.String(), err)
		return false
	}
	t.stalled.Reset(t.patience)

	if whole := slices.DeleteFunc(ends, func(p *memChunk) bool { return p == nil }); len(whole) > 0 {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.flusher.indexed(whole)
		t.flusher.metrics.transferred.Add(float64(len(whole)))
		t.moved, t.movedAt = t.moved+len(whole), time.Now()
	}
	return true
}

// failed handles the error of a chunk, or of a call that begins with the chunk.
func (t *outgoingTransfer) failed(tenant, stream string, err error) {
	t.firstFailure.Do(func() {
		t.flusher.log.Warn("cannot transfer chunk to peer during shutdown",
			"tenant", tenant, "stream", stream, "err", err)
	})
	if errors.Is(err, writeapi.ErrNoMember) {
		t.cancel()
	}
}

// clonePairs copies pairs whose memory is reused.
func clonePairs(pairs []model.Pair) []model.Pair {
	if len(pairs) == 0 {
		return nil
	}
	out := make([]model.Pair, len(pairs))
	for i, p := range pairs {
		out[i] = model.Pair{Name: strings.Clone(p.Name), Value: strings.Clone(p.Value)}
	}
	return out
}
