package memberdir

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/failpoint"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/retention"
	"logstore/pkg/store/fsck"
)

var pointLokiChunk = failpoint.New("app/loki-chunk", "a chunk of Loki's WAL is uploaded, but not yet indexed")

// replayLokiWAL stores the lines of a log that the bucket may lack, unless an earlier run has done so. Damage to the
// log is no error.
func (r *Recovery) replayLokiWAL(ctx context.Context, wal *fsck.LokiWAL) error {
	if wal.IsNoted() {
		return nil
	}
	switch {
	case wal.IsIndex:
		if err := r.indexLokiChunks(ctx, wal); err != nil {
			return err
		}
	case wal.Check(ctx, r.Bucket) == nil:
		r.Logger.Info("Loki has flushed all its lines, so you can remove its WAL files (0* and checkpoint.*)",
			"dir", wal.Dir)
	default:
		r.Logger.Info("replaying the WAL of Loki", "dir", wal.Dir)
		if err := r.storeLokiLines(ctx, wal); err != nil {
			return err
		}
		r.Logger.Info("the WAL of Loki is replayed", "dir", wal.Dir)
	}
	if err := wal.Note(); err != nil {
		r.Logger.Warn("cannot record that the WAL of Loki was read, so the next start reads it again", "err", err)
	}
	return nil
}

// removedLines returns what a replay must leave out: the lines of processed delete requests, and expired chunks.
func (r *Recovery) removedLines(ctx context.Context) (deletes.Missed, *retention.Decision, error) {
	if err := r.Requests.Refresh(ctx); err != nil && !r.Frozen {
		return nil, nil, err
	}
	now := time.Now()
	schedule := retention.Schedule{Current: []retention.Policy{r.Policy()}}
	return r.Requests.ProcessedAfter(time.Time{}), schedule.Decide(now, retention.NewUsage(r.Bucket.Periods, now)), nil
}

// indexLokiChunks indexes the chunks that only Loki's local tsdb files name, except for deleted and expired lines.
func (r *Recovery) indexLokiChunks(ctx context.Context, files *fsck.LokiWAL) error {
	unindexed, err := files.Unindexed(ctx, r.Bucket)
	if err != nil || len(unindexed) == 0 {
		return err
	}
	deleted, expiry, err := r.removedLines(ctx)
	if err != nil {
		return err
	}
	r.Logger.Info("indexing chunks whose index Loki has not uploaded", "chunks", len(unindexed), "dir", files.Dir)
	var entries []schema.IndexEntry
	for _, c := range unindexed {
		if expiry.Tenant(c.Tenant).Stream(c.Labels).Expires(c.ChunkName) {
			continue
		}
		isReplaced, err := r.replaceDeleted(ctx, deleted, c.ChunkName)
		if err != nil {
			return err
		}
		if !isReplaced {
			entry := schema.IndexEntry{Ref: c.ChunkRef, Labels: c.Labels, KB: c.KB, Entries: c.Entries}
			entries = append(entries, entry)
		}
	}
	if err := r.Store.PutIndex(ctx, entries); err != nil {
		return err
	}
	return r.Shipper.Flush(ctx)
}

// storeLokiLines stores and indexes the lines of a log, except for those that are deleted or have expired.
func (r *Recovery) storeLokiLines(ctx context.Context, wal *fsck.LokiWAL) error {
	deleted, expiry, err := r.removedLines(ctx)
	if err != nil {
		return err
	}

	var mu sync.Mutex
	var entries []schema.IndexEntry
	uploads, uploading := errgroup.WithContext(ctx)
	uploads.SetLimit(r.Config.ConcurrentFlushes)
	err = wal.Replay(uploading, func(c *chunk.Chunk) {
		name := schema.ChunkName{ChunkRef: model.ChunkRef{From: c.From, Through: c.Through}}
		if uploading.Err() != nil || expiry.Tenant(c.Tenant).Stream(c.Labels).Expires(name) {
			return
		}
		uploads.Go(func() error {
			rest, err := deleted.Apply(c)
			if err != nil {
				return err
			}
			stored, err := r.putChunk(uploading, rest)
			mu.Lock()
			defer mu.Unlock()
			entries = append(entries, stored...)
			return errors.Join(err, pointLokiChunk.Hit())
		})
	})
	if err := errors.Join(uploads.Wait(), err); err != nil {
		return err
	}
	if err := r.Store.PutIndex(ctx, entries); err != nil {
		return err
	}
	return r.Shipper.Flush(ctx)
}
