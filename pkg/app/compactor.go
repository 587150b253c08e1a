package app

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/cluster"
	"logstore/pkg/compactor"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/ring"
	"logstore/pkg/store"
)

func (a *App) newCompactor() error {
	index, err := a.buckets.Index()
	if err != nil {
		return err
	}
	bundles, err := a.newBundler(index)
	if err != nil {
		return err
	}
	a.bundler = bundles
	serveTasks(a, callMergeChunks, a.mergeChunks)
	skipIndexes := func(ctx context.Context) error {
		defer a.inventory.Compacted()
		a.writeSkipIndexes(ctx) // those of merged chunks
		return bundles.Pass(ctx)
	}
	a.compactor, err = compactor.New(a.set.Compactor, compactor.Deps{
		Helpers:   func() []compactor.MergeHelper { return helpers(a, callMergeChunks) },
		Compacted: bundles.Changed,
		NotLeader: bundles.Resign,
		Periods:   a.periods, Bucket: func(period int) objstore.Bucket { return index[period] }, Chunks: skipIndexingWriter{a.store, a.logger},
		Limits: a.limits, Deletes: a.deletes, Retention: a.state.Retention,
		MayLabel: func(tenant string, stream labels.Labels, m *labels.Matcher) bool {
			return a.ingestRules.Rules().MayLabel(tenant, stream, m)
		},
		Unsettled:     a.state.Retention.Unsettled,
		UploadIndexes: a.uploadIndexes,
		AfterPass:     skipIndexes,
		Owner:         a.ownsCompaction, Alone: func() bool { return len(a.members.List(cluster.Everybody))+len(a.members.List(cluster.Backends)) == 0 }, Flush: a.flushMembers, Disks: a.chunkDisks,
		Addrs:  a.memberAddrs,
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

// memberAddrs returns the addresses of all members of the ring by their names.
func (a *App) memberAddrs() map[string]string {
	addrs := map[string]string{}
	for _, m := range append(a.members.List(cluster.Processes), a.ring.Self()) {
		addrs[m.ID] = m.Addr
	}
	return addrs
}

// statusTimeout bounds the reading of the retention for the compactor's status.
const statusTimeout = 3 * time.Second

// compactorStatus answers /compactor/status.
func (a *App) compactorStatus() any {
	ctx, cancel := context.WithTimeout(context.Background(), statusTimeout)
	defer cancel()
	status := a.compactor.Report(ctx)
	status.SkipIndexes = a.bundler.Left()
	return status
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
		c.logger.Warn("cannot store the skip index of a compacted chunk, so queries read the whole chunk", "err", err)
	}
	return written, nil
}
