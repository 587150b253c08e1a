package app

import (
	"context"
	"time"

	"logstore/pkg/cache"
	"logstore/pkg/compactor/leader"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper"
	"logstore/pkg/store"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/inventory"
)

// newStorage builds the buckets, the indexes and the store over them.
func (a *App) newStorage() error {
	var err error
	a.buckets, err = bucketset.New(a.cfg, a.logger.With("component", "objstore"), a.registry)
	if err != nil {
		return err
	}
	a.buckets.Open, a.buckets.Scratch, a.buckets.Member = a.env.OpenBucket, a.set.Deletes.Directory, a.set.Member
	a.buckets.Optional = true
	a.periods = a.buckets.Periods
	chunks, err := a.buckets.Chunks()
	if err != nil {
		return err
	}
	index, err := a.buckets.Index()
	if err != nil {
		return err
	}
	now := a.periods.At(time.Now().UnixMilli())
	a.currentBuckets = []objstore.Bucket{index[now], chunks[a.periods[now].ObjectStore].Bucket}
	if a.state, err = a.buckets.State(); err != nil {
		return err
	}
	a.inventory = &inventory.Keeper{
		Bucket: &fsck.Bucket{Periods: a.periods, Index: index, Chunks: chunks},
		Leads:  a.ownsCompaction,
		Logger: a.logger.With("component", "compactor"),
	}
	a.indexPlaces = a.inventory.Bucket.IndexPlaces()
	a.walDir().Sign(a.indexPlaces)
	a.notices = leader.NewWatch(a.set.Compactor.Leader(), index, a.logger.With("component", "compactor"))
	index = a.notices.WithoutRevoked(index...)
	deps := shipper.Deps{
		Cluster: a.cfg.Memberlist.Label, Adopting: a.restoreSkipIndexes,
		Periods: a.periods, Bucket: func(i int) objstore.Bucket { return index[i] }, Uploading: a.writeSkipIndexes, Uploaded: a.notifyIndexChanged,
		Transfer: a.indexTransfer(), Disk: a.disk, Logger: a.logger.With("component", "shipper"), Registerer: a.registry,
	}
	if a.shipper, err = shipper.New(a.set.Index, deps); err != nil {
		return err
	}
	storeDeps := store.Deps{
		Periods: a.periods, Stores: chunks, Index: a.shipper, Registerer: a.registry,
		SkipWriteBackOlderThan: a.set.Store.SkipWriteBackOlderThan, WithoutLost: a.set.Store.WithoutLost, SkipIndexes: a.set.Store.SkipIndexes, Replicated: a.set.Clustered && a.set.Copies > 1,
		BlockSize: a.set.Ingester.BlockSize, Cache: storeCache(a.caches.chunks), CacheWritten: cache.Shared(a.caches.chunks), Written: storeCache(a.caches.written),
		ReuseFor:      a.set.Compactor.ReuseFor(),
		DeleteHistory: a.deleteHistory,
	}
	a.store, err = store.New(storeDeps)
	return err
}

// restoreSkipIndexes builds the skip indexes that an earlier run has not uploaded.
func (a *App) restoreSkipIndexes(ctx context.Context, chunks []schema.ChunkName) {
	built, err := a.store.RestoreSkipIndexes(ctx, chunks)
	if err != nil && ctx.Err() == nil {
		a.logger.Warn("cannot restore all skip indexes, queries read whole chunks", "restored", built, "err", err)
	} else if built > 0 {
		a.logger.Info("restored skip indexes", "chunks", built)
	}
}

// writeSkipIndexes uploads the skip indexes of new chunks.
func (a *App) writeSkipIndexes(ctx context.Context) {
	if a.store == nil {
		return // before the store is built there is nothing to upload
	}
	if err := a.store.SkipIndexes().FlushBuffer(ctx); err != nil {
		a.logger.Warn("cannot store skip indexes, retrying", "err", err)
	}
}

// storeCache adapts a cache to store.Cache; nil if it is disabled.
func storeCache(c cache.Cache) store.Cache {
	if !cache.Enabled(c) {
		return nil
	}
	return objectCache{c}
}
