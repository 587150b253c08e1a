package memberdir

import (
	"context"
	"errors"
	"time"

	"logstore/internal/backoff"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/ingester"
	"logstore/pkg/objstore"
)

// ApplyMissedDeletes applies the requests that were processed without this member. The compactor awaits a member for
// at least awaitedFor. It is called before the shipper, the ingester and the distributor run, and fails only if ctx
// ends.
func (r *Recovery) ApplyMissedDeletes(
	ctx context.Context, n *DeletesNote, awaitedFor time.Duration, dropHints func(context.Context) error,
) error {
	// After a shorter absence the compactor has waited, so the member may start during an outage of the bucket.
	mayBeForgotten := time.Since(n.lastWrite) > awaitedFor
	if !r.Frozen && mayBeForgotten && r.HasLocalLines() && !r.Requests.IsRecent() {
		err := r.retryAtStart(ctx, "cannot read delete requests after a long absence", r.Requests.Refresh)
		if err != nil {
			return err
		}
	}
	if n.upTo.IsZero() {
		n.begin()
	}
	missed, upTo := r.Requests.ProcessedAfter(n.upTo), r.Requests.LastProcessed()
	if len(missed) == 0 {
		return nil
	}
	r.Logger.Info("applying delete requests that were processed while this member was down")
	r.PurgeAtStart(ingester.Purge{Filter: missed.Apply, Done: func() { n.Raise(upTo) }})
	return r.retryAtStart(ctx, "cannot apply delete requests to the local files", func(ctx context.Context) error {
		replace := func(name schema.ChunkName) (bool, error) { return r.replaceDeleted(ctx, missed, name) }
		return errors.Join(dropHints(ctx), r.Shipper.ReviseAdopted(replace))
	})
}

// replaceDeleted stores and indexes the rest of a chunk that has deleted lines, and reports whether it has any. The
// compactor has marked such a chunk for deletion already. A chunk that is gone or damaged is left to the queries, which
// warn of it.
func (r *Recovery) replaceDeleted(ctx context.Context, missed deletes.Missed, name schema.ChunkName) (bool, error) {
	if !missed.Overlaps(name.ChunkRef) {
		return false, nil
	}
	var rest *chunk.Chunk
	old, err := r.Store.OpenChunk(ctx, name)
	if err == nil {
		rest, err = missed.Apply(old)
	}
	if errors.Is(err, objstore.ErrNotFound) || errors.Is(err, chunk.ErrCorrupt) || errors.Is(err, chunk.ErrForeign) {
		return false, nil
	}
	if err != nil || rest == old {
		return false, err
	}
	entries, err := r.putChunk(ctx, rest)
	if err != nil {
		return false, err
	}
	return true, r.Store.PutIndex(ctx, entries)
}

// putChunk stores the object and the skip index of a chunk, unless it is empty, and returns its index entry.
func (r *Recovery) putChunk(ctx context.Context, c *chunk.Chunk) ([]schema.IndexEntry, error) {
	if len(c.Blocks) == 0 {
		return nil, nil
	}
	object, ref, err := chunk.Marshal(c, chunk.Options{
		Encoding:  r.Config.Encoding,
		BlockSize: r.Config.BlockSize,
		Version4:  r.Bucket.Periods[r.Bucket.Periods.At(c.From)].Schema >= 13,
	})
	if err == nil {
		c, err = chunk.OpenRef(object, ref)
	}
	if err != nil {
		return nil, err
	}
	entry := schema.IndexEntry{Ref: ref, Labels: c.Labels}
	entry.KB, entry.Entries = c.IndexSize()
	_, err = r.Store.PutObject(ctx, ref, object)
	return []schema.IndexEntry{entry}, err
}

// retryAtStart repeats a step without which the member must not serve, until the step succeeds or ctx ends.
func (r *Recovery) retryAtStart(ctx context.Context, failure string, step func(context.Context) error) error {
	for pause := (backoff.Backoff{Min: time.Second, Max: 10 * time.Second}); ; {
		err := step(ctx)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		r.Logger.Warn("start delayed, retrying", "cause", failure, "err", err)
		if err := pause.Wait(ctx); err != nil {
			return err
		}
	}
}
