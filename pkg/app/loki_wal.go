package app

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/failpoint"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/retention"
	"logstore/pkg/store/fsck"
)

// Loki does not flush when it stops. So a member that takes pushes writes the lines of Loki's write-ahead log to the
// bucket, before it is ready. They do not pass the ingester, which would apply limits and remove the label of a shard.
// A replay that was interrupted is repeated, and writes the same chunks. Queries drop the duplicates of lines that Loki
// had flushed.

var pointLokiChunk = failpoint.New("app/loki-chunk", "a chunk of Loki's WAL is uploaded, but not yet indexed")

// runIngester replays the logs that Loki has left, and runs the ingester.
func (a *App) runIngester(ctx context.Context) error {
	var damaged []*fsck.LokiWAL
	for _, wal := range fsck.FindLokiWALs(a.cfg.Ingester.WAL.Dir, a.cfg.LokiDefaultWALDir()) {
		replay := func(ctx context.Context) error { return a.replayLokiWAL(ctx, wal) }
		if !wal.IsNoted() && a.retryAtStart(ctx, "cannot replay the WAL of Loki", replay) != nil {
			break
		}
		if wal.Damage != nil {
			a.logger.Warn("lines of Loki may be missing", "err", wal.Damage, "dir", wal.Dir)
			damaged = append(damaged, wal)
		}
	}
	a.damagedLokiWALs.Store(&damaged)
	a.ingester.OnLookup(a.warnOfLokiWALs)
	return a.ingester.Run(ctx)
}

// replayLokiWAL stores the lines of a log that the bucket may lack. Damage to the log is no error.
func (a *App) replayLokiWAL(ctx context.Context, wal *fsck.LokiWAL) error {
	if err := a.requests.Refresh(ctx); err != nil && a.deletes != nil {
		return err
	}
	index, _ := a.buckets.Index() // New has opened both.
	chunks, _ := a.buckets.Chunks()
	bucket := fsck.Bucket{Periods: a.periods, Index: index, Chunks: chunks, Dir: a.set.Ingester.WALDir}
	if wal.Check(ctx, bucket) == nil {
		a.logger.Info("Loki has flushed all its lines, so you can remove its WAL files (0* and checkpoint.*)",
			"dir", wal.Dir)
	} else {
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

// storeLokiLines stores and indexes the lines of a log, except for those that are deleted or have expired.
func (a *App) storeLokiLines(ctx context.Context, wal *fsck.LokiWAL) error {
	deleted, now := a.requests.ProcessedAfter(time.Time{}), time.Now()
	schedule := retention.Schedule{Current: []retention.Policy{a.set.Compactor.Policy(a.limits)}}
	expiry := schedule.Decide(now, retention.NewUsage(a.periods, now))

	var mu sync.Mutex
	var entries []schema.IndexEntry
	uploads, uploading := errgroup.WithContext(ctx)
	uploads.SetLimit(a.set.Ingester.ConcurrentFlushes)
	err := wal.Replay(uploading, func(c *chunk.Chunk) {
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

// lokiLosses returns the logs of Loki that could not be read, and that the operator has not moved away.
func (a *App) lokiLosses() (present []*fsck.LokiWAL) {
	if damaged := a.damagedLokiWALs.Load(); damaged != nil {
		for _, wal := range *damaged {
			if _, err := os.Lstat(wal.Newest); !errors.Is(err, os.ErrNotExist) {
				present = append(present, wal)
			}
		}
	}
	return present
}

// warnOfLokiWALs adds a warning to a lookup whose times a log of Loki may have, if that log could not be read.
func (a *App) warnOfLokiWALs(ctx context.Context, sel logql.Selection) {
	for _, wal := range a.lokiLosses() {
		if sel.Interval.Start <= wal.LastWrite.UnixNano() {
			logql.FetchStatsOf(ctx).Lose(fmt.Sprintf("member %s cannot read all of the write-ahead log that Loki "+
				"wrote until %s; to accept the loss, move that log away from the directory that the member's log names",
				a.ring.Self().ID, wal.LastWrite.UTC().Format(time.RFC3339)))
		}
	}
}

// unindexed implements fanout.DataVersions.Unindexed. With the times of such a log, peers ask this member about them,
// and get its warning.
func (a *App) unindexed(tenant string) (hours model.Intervals, streams int) {
	hours, streams = a.ingester.Unindexed(tenant)
	for _, wal := range a.lokiLosses() {
		hours = append(hours, model.Covering(0, wal.LastWrite.UnixNano(), time.Hour)).Merged()
	}
	return hours, streams
}
