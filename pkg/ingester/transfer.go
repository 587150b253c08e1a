package ingester

import (
	"context"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/iolock"
	"logstore/pkg/format/chunk"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// Transfer stores streams on other members, regardless of limits. When it returns nil they are durable there. It is
// called concurrently.
type Transfer func(ctx context.Context, tenant string, streams []writeapi.Stream) error

// transferBytes is the approximate size of one call.
const transferBytes = 1 << 20

// transfersAtOnce is the number of concurrent calls. Each waits for the logs of several peers.
const transfersAtOnce = 8

// transferLimits are the limits of transferred entries, which were validated when they were pushed.
var transferLimits = &limits.Limits{UnorderedWrites: true}

// transferOut transfers the chunks that could not be flushed to other members, up to a timeout. Transferred chunks are
// marked as flushed; the rest stays in the log. All flushers have ended. It fails if there is no log for the rest.
func (f *flusher) transferOut() error {
	if f.transfer == nil || f.flushes.outstanding.Load() == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), f.cfg.ShutdownTimeout-f.cfg.ShutdownTimeout*2/3)
	defer cancel()
	begin, done, left := time.Now(), 0, 0
	var mu iolock.Mutex // It guards the counts, and serializes the records of the log.
	ended := func(p *memChunk, err error) {
		mu.Lock()
		defer mu.Unlock()
		if err == nil {
			f.indexed([]*memChunk{p})
			done++
		} else if left++; left == 1 {
			f.log.Warn("cannot transfer chunk to peer", "tenant", p.stream.tenant.name, "stream", p.stream.labels.String(), "err", err)
		}
	}
	var group errgroup.Group
	group.SetLimit(transfersAtOnce)
	for k := range stripeCount {
		// The chunks of a stream are in one stripe, and so keep their order.
		group.Go(func() error {
			for _, p := range f.streams.unflushed(k) {
				err := ctx.Err()
				if err == nil {
					err = f.transferChunk(ctx, p)
				}
				ended(p, err)
			}
			return nil
		})
	}
	_ = group.Wait() // The functions return nil.
	f.metrics.transferred.Add(float64(done))
	f.log.Info("transferred unflushed chunks to peers", "chunks", done, "left", left, "duration", time.Since(begin))
	if left > 0 && !f.logs.enabled() {
		return fmt.Errorf("cannot flush or transfer everything: there is no write-ahead log, so %d chunks are lost", left)
	}
	return nil
}

// transferChunk sends the entries of a chunk.
func (f *flusher) transferChunk(ctx context.Context, p *memChunk) error {
	c, err := p.assemble(f.cfg.BlockSize)
	if err != nil {
		return err
	}
	s := p.stream
	out := []writeapi.Stream{{Labels: s.labels, Text: writeapi.Text(s.labels), Hash: s.hash}}
	size := 0
	send := func() error {
		if len(out[0].Entries) == 0 {
			return nil
		}
		if err := f.transfer(ctx, s.tenant.name, out); err != nil {
			return err
		}
		out[0].Entries, size = out[0].Entries[:0], 0
		return nil
	}
	it := chunk.Iterate(c.Chunk)
	defer it.Close()
	for it.Next() {
		// The iterator reuses its memory, and a message has entries of several blocks.
		e := wire.PushEntry{Timestamp: it.Timestamp(), Line: append([]byte(nil), it.Line()...), Metadata: clonePairs(it.Metadata())}
		out[0].Entries = append(out[0].Entries, e)
		if size += e.Size() + chunk.EntryBound; size >= transferBytes {
			if err := send(); err != nil {
				return err
			}
		}
	}
	if err := it.Err(); err != nil {
		return fmt.Errorf("cannot read a chunk for the transfer: %w", err)
	}
	return send()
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
