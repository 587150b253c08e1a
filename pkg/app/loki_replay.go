package app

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
func (a *App) replayLokiWAL(ctx context.Context, wal *fsck.LokiWAL) error {
	if wal.IsNoted() {
		return nil
	}
	index, _ := a.buckets.Index() // New has opened both.
	chunks, _ := a.buckets.Chunks()
	bucket := fsck.Bucket{Periods: a.periods, Index: index, Chunks: chunks, Dir: a.set.Ingester.WALDir}
	switch {
	case wal.IsIndex:
		if err := a.indexLokiChunks(ctx, wal, bucket); err != nil {
			return err
		}
	case wal.Check(ctx, bucket) == nil:
		a.logger.Info("Loki has flushed all its lines, so you can remove its WAL files (0* and checkpoint.*)",
			"dir", wal.Dir)
	default:
		a.logger.Info("replaying the WAL of Loki", "dir", wal.Dir)
		if err := a.storeLokiLines(ctx, wal); err != nil {
			return err
		}
		a.logger.Info("the WAL of Loki is replayed", "dir", wal.Dir)
	}
	if err := wal.Note(); err != nil {
		a.logger.Warn("cannot record that the WAL of Loki was read, so the next start reads it again", "err", err)
	}
	return nil
}

// removedLines returns what a replay must leave out: the lines of processed delete requests, and expired chunks.
func (a *App) removedLines(ctx context.Context) (deletes.Missed, *retention.Decision, error) {
	if err := a.requests.Refresh(ctx); err != nil && a.deletes != nil {
		return nil, nil, err
	}
	now := time.Now()
	schedule := retention.Schedule{Current: []retention.Policy{a.set.Compactor.Policy(a.limits)}}
	return a.requests.ProcessedAfter(time.Time{}), schedule.Decide(now, retention.NewUsage(a.periods, now)), nil
}

// indexLokiChunks indexes the chunks that only Loki's local tsdb files name, except for deleted and expired lines.
func (a *App) indexLokiChunks(ctx context.Context, files *fsck.LokiWAL, bucket fsck.Bucket) error {
	unindexed, err := files.Unindexed(ctx, bucket)
	if err != nil || len(unindexed) == 0 {
		return err
	}
	deleted, expiry, err := a.removedLines(ctx)
	if err != nil {
		return err
	}
	a.logger.Info("indexing chunks whose index Loki has not uploaded", "chunks", len(unindexed), "dir", files.Dir)
	var entries []schema.IndexEntry
	for _, c := range unindexed {
		if expiry.Tenant(c.Tenant).Stream(c.Labels).Expires(c.ChunkName) {
			continue
		}
		isReplaced, err := a.replaceDeleted(ctx, deleted, c.ChunkName)
		if err != nil {
			return err
		}
		if !isReplaced {
			entry := schema.IndexEntry{Ref: c.ChunkRef, Labels: c.Labels, KB: c.KB, Entries: c.Entries}
			entries = append(entries, entry)
		}
	}
	if err := a.store.PutIndex(ctx, entries); err != nil {
		return err
	}
	return a.shipper.Flush(ctx)
}

// storeLokiLines stores and indexes the lines of a log, except for those that are deleted or have expired.
func (a *App) storeLokiLines(ctx context.Context, wal *fsck.LokiWAL) error {
	deleted, expiry, err := a.removedLines(ctx)
	if err != nil {
		return err
	}

	var mu sync.Mutex
	var entries []schema.IndexEntry
	uploads, uploading := errgroup.WithContext(ctx)
	uploads.SetLimit(a.set.Ingester.ConcurrentFlushes)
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
			stored, err := a.putChunk(uploading, rest)
			mu.Lock()
			defer mu.Unlock()
			entries = append(entries, stored...)
			return errors.Join(err, pointLokiChunk.Hit())
		})
	})
	if err := errors.Join(uploads.Wait(), err); err != nil {
		return err
	}
	if err := a.store.PutIndex(ctx, entries); err != nil {
		return err
	}
	return a.shipper.Flush(ctx)
}
