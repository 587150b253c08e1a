package app

import (
	"context"
	"errors"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/compactor"
	"logstore/pkg/compactor/bundler"
	"logstore/pkg/objstore"
)

// fencedTask is a task of the leader of compaction, with the fence under which it runs.
type fencedTask[T any] struct {
	Fence uint64
	Task  *T
}

var (
	// callMergeBundles makes a member merge bundles of skip indexes for the leader.
	callMergeBundles = taskCall[bundler.Task, bundler.Result]("bundles.merge", 2*time.Minute)
	// callBuildSkipIndexes makes a member build skip indexes for the leader.
	callBuildSkipIndexes = taskCall[bundler.BuildTask, bundler.BuildResult]("bundles.build", 2*bundler.MaxBuildTime)
	// callMergeChunks makes a member merge chunks for the leader, and compress them again. Members that serve
	// "chunks.merge" instead write no deletion marks before the chunks, and so get no tasks.
	callMergeChunks = taskCall[compactor.MergeTask, compactor.MergeResult]("chunks.merge-marked", 15*time.Minute)
)

func taskCall[T, R any](name string, timeout time.Duration) cluster.Call[fencedTask[T], R] {
	return cluster.Call[fencedTask[T], R]{
		Name:     name,
		Question: cluster.JSON[fencedTask[T]](),
		Answer:   cluster.JSON[R](),
		Timeout:  timeout,
	}
}

// serveTasks makes this member run the tasks of a call under the fence of the leader.
func serveTasks[T, R any](a *App, call cluster.Call[fencedTask[T], R], run func(context.Context, *T) (R, error)) {
	call.Serve(a.rpcServer, func(ctx context.Context, t fencedTask[T]) (result R, _ error) {
		if t.Task == nil {
			return result, errors.New("the request from the compactor contains no task")
		}
		// The leader may reach the bucket when this member does not.
		ctx = objstore.WithUnavailableTimeout(ctx, objstore.UnavailableTimeout)
		return run(a.compactor.OnBehalfOf(ctx, t.Fence), t.Task)
	})
}

// helpers returns the other members that can run the tasks of a call during the current pass.
func helpers[T, R any](a *App, call cluster.Call[fencedTask[T], R]) []compactor.Helper[T, R] {
	fence := a.compactor.Status().Fence
	var found []compactor.Helper[T, R]
	for _, m := range a.members.List(cluster.Backends) {
		if a.peers.Health(m.Addr) != rpc.Healthy {
			continue
		}
		merge := func(ctx context.Context, task *T) (R, error) {
			return call.To(ctx, a.members, m, fencedTask[T]{Fence: fence, Task: task})
		}
		found = append(found, compactor.Helper[T, R]{Name: m.ID, Merge: merge})
	}
	return found
}

// mergeChunks serves callMergeChunks. The skip indexes of the new chunks are in the bucket before the leader's next
// pass looks for missing ones.
func (a *App) mergeChunks(ctx context.Context, task *compactor.MergeTask) (compactor.MergeResult, error) {
	result := a.compactor.MergeFor(ctx, task)
	a.writeSkipIndexes(ctx)
	return result, nil
}
