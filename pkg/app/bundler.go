package app

import (
	"context"
	"slices"
	"time"

	"logstore/internal/membudget"
	"logstore/pkg/cluster"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/compactor/bundler"
	"logstore/pkg/objstore"
	"logstore/pkg/ring"
	"logstore/pkg/store/fsck"
)

// maxMergeMemory bounds the memory for merges of bundles, which is a tenth of the memory of the process.
const maxMergeMemory = 512 << 20

// mergeRequest is a task of the leader of compaction, with the fence under which it runs.
type mergeRequest struct {
	Fence uint64
	Task  *bundler.Task
}

// callMergeBundles makes a member merge bundles of skip indexes for the leader.
var callMergeBundles = cluster.Call[mergeRequest, bundler.Result]{
	Name:     "bundles.merge",
	Question: cluster.JSON[mergeRequest](),
	Answer:   cluster.JSON[bundler.Result](),
	Timeout:  2 * time.Minute,
}

// newBundler builds the job that builds missing skip indexes after each compaction, and merges their bundles. If skip
// indexes are disabled, it removes old bundles when their tables are removed.
func (a *App) newBundler(index []objstore.Bucket) (*bundler.Bundler, error) {
	chunks, err := a.buckets.Chunks()
	if err != nil {
		return nil, err
	}
	b := &bundler.Bundler{
		Bucket:      &fsck.Bucket{Periods: a.periods, Index: index, Chunks: chunks, Dir: a.set.SkipIndexesAt.Directory},
		Build:       a.store.BuildSkipIndex,
		PerPass:     a.set.SkipIndexesAt.PerPass,
		Memory:      min(membudget.Available()/10, maxMergeMemory),
		PassTime:    max(a.set.Compactor.Interval, time.Minute),
		Helpers:     a.mergeHelpers,
		SpreadAfter: a.set.Compactor.Interval / 10,
		Logger:      a.logger.With("component", "compactor"),
	}
	b.Register(a.registry)
	callMergeBundles.Serve(a.rpcServer, func(ctx context.Context, r mergeRequest) (bundler.Result, error) {
		if r.Task == nil {
			return bundler.Result{}, nil
		}
		return b.Merge(a.compactor.OnBehalfOf(ctx, r.Fence), r.Task)
	})
	return b, nil
}

// mergeHelpers returns the other members that can merge bundles during the current pass.
func (a *App) mergeHelpers() []bundler.Helper {
	fence := a.compactor.Status().Fence
	var helpers []bundler.Helper
	for _, m := range a.members.List(cluster.Backends) {
		if a.peers.Health(m.Addr) != rpc.Healthy {
			continue
		}
		merge := func(ctx context.Context, task *bundler.Task) (bundler.Result, error) {
			return callMergeBundles.First(ctx, a.members, slices.Values([]ring.Member{m}), mergeRequest{fence, task})
		}
		helpers = append(helpers, bundler.Helper{Name: m.ID, Merge: merge})
	}
	return helpers
}

// somePeerAway reports whether a member is unhealthy in the ring.
func (a *App) somePeerAway() bool {
	return len(a.members.List(cluster.Living)) < len(a.members.List(cluster.Everybody))
}
