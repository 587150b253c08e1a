package app

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/compactor"
	"logstore/pkg/config"
	"logstore/pkg/deletes"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/ring"
	"logstore/pkg/store"
)

// newDeletes builds the store of delete requests. Without retention no compactor processes them, so there is none.
func (a *App) newDeletes() error {
	if a.set.Deletes == nil {
		return nil
	}
	bucket, _, err := a.buckets.Get(a.set.DeletesAt)
	if err != nil {
		return err
	}
	a.deletes, err = deletes.New(*a.set.Deletes, deletes.Deps{
		PeersAway: a.somePeerAway,
		Bucket:    bucket, Limits: a.limits, Broadcast: a.broadcastDelete, Made: func(f *deletes.Filter) { a.patterns.Forget(f) }, Logger: a.logger.With("component", "deletes"), Registerer: a.registry,
	})
	return err
}

func (a *App) newCompactor() error {
	index, err := a.buckets.Index()
	if err != nil {
		return err
	}
	bundles, err := a.newBundler(index)
	if err != nil {
		return err
	}
	serveTasks(a, callMergeChunks, a.mergeChunks)
	skipIndexes := func(ctx context.Context) error {
		a.writeSkipIndexes(ctx) // those of merged chunks, and those of the last pass
		return bundles.Pass(ctx)
	}
	a.compactor, err = compactor.New(a.set.Compactor, compactor.Deps{
		Helpers:   func() []compactor.MergeHelper { return helpers(a, callMergeChunks) },
		Compacted: bundles.Changed,
		NotLeader: bundles.Resign,
		Periods:   a.periods, Bucket: func(period int) objstore.Bucket { return index[period] }, Chunks: skipIndexingWriter{a.store, a.logger},
		Limits: a.limits, Deletes: a.deletes,
		UploadIndexes: a.uploadIndexes,
		AfterPass:     skipIndexes,
		Owner:         a.ownsCompaction, Alone: func() bool { return len(a.members.List(cluster.Everybody))+len(a.members.List(cluster.Backends)) == 0 }, Flush: a.flushMembers, Disk: a.chunkDisk,
		Logger: a.logger.With("component", "compactor"), Registerer: a.registry,
	})
	return err
}

// compactorToken is the ring token whose owner is the leader of compaction.
var compactorToken = ring.Token("", 0)

// ownsCompaction reports whether the ring elects this member as the leader of compaction. The lock in the bucket
// decides in the end.
func (a *App) ownsCompaction() bool {
	owner, ok := a.ring.JobOwner(compactorToken)
	return ok && owner.Self
}

// chunkDisk returns how full the disk of the first directory with chunks is.
func (a *App) chunkDisk() (used, size int64, err error) {
	for _, p := range a.periods {
		where, err := a.cfg.ObjectStore(p.ObjectStore)
		if err != nil {
			return 0, 0, err
		}
		if where.Kind == config.KindFilesystem {
			return a.lastingUsage(where.Directory)
		}
	}
	return 0, 0, errors.New("no period has a filesystem store")
}

// skipIndexingWriter writes the chunks of the compactor with their skip indexes.
type skipIndexingWriter struct {
	*store.Store
	logger *slog.Logger
}

// PutObject stores a chunk, and then its skip index. Without one, the chunk is only slower to read.
func (c skipIndexingWriter) PutObject(ctx context.Context, ref model.ChunkRef, object []byte) (bool, error) {
	written, err := c.Store.PutObject(ctx, ref, object)
	if err != nil {
		return false, err
	}
	if err := c.SkipIndexes().PutDescribed(ctx, ref, object, nil); err != nil {
		c.logger.Warn("cannot store the skip index of a compacted chunk", "err", err)
	}
	return written, nil
}

// hideDeleted filters out the lines of delete requests that are not applied yet.
func (a *App) hideDeleted(sources []logql.Queryable) []logql.Queryable {
	if a.deletes == nil {
		return sources
	}
	for i, src := range sources {
		sources[i] = deletes.QueryFilter(src, a.deletes.Filters)
	}
	return sources
}

// firstRefresh is the time-out for reading the delete requests at the start.
const firstRefresh = 10 * time.Second

// readDeletes reads the delete requests before the first query is answered. If the bucket is unavailable, the next poll
// reads them, and the store starts anyway.
func (a *App) readDeletes(ctx context.Context) {
	if a.deletes == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, firstRefresh)
	defer cancel()
	if err := a.deletes.Refresh(ctx); err != nil {
		a.logger.Error("cannot read delete requests, query results carry a warning", "err", err)
	}
}
