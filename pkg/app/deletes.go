package app

import (
	"context"
	"fmt"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/compactor"
	"logstore/pkg/push/writeapi"
)

var (
	// callDeletesChanged notifies members of a delete request. Without it they find the request when they poll, every few
	// seconds.
	callDeletesChanged = cluster.Call[[]byte, cluster.None]{Name: "deletes-changed", Question: cluster.Bytes, Answer: cluster.Nothing, Timeout: 2 * time.Second}
	// callFlush makes a member flush its memory to the bucket.
	callFlush = cluster.Call[cluster.None, cluster.None]{Name: "flush", Question: cluster.Nothing, Answer: cluster.Nothing}
)

// broadcastDelete sends a message about delete requests to the other members, so that none of them shows lines that were
// just deleted.
func (a *App) broadcastDelete(message []byte) {
	if !a.set.Clustered || a.members == nil {
		return
	}
	for _, other := range callDeletesChanged.Ask(context.Background(), a.members, cluster.Reachable, message) {
		if other.Err != nil {
			a.logger.Debug("cannot notify peer of a delete request", "member", other.Member.ID, "err", other.Err)
		}
	}
}

// onDeleteBroadcast receives such a message.
func (a *App) onDeleteBroadcast(ctx context.Context, message []byte) (cluster.None, error) {
	if a.deletes == nil {
		return cluster.None{}, nil
	}
	return cluster.None{}, a.deletes.OnBroadcast(ctx, message)
}

// flushForDeletes serves callFlush, with which the compactor begins to process delete requests.
func (a *App) flushForDeletes(ctx context.Context, _ cluster.None) (cluster.None, error) {
	if a.deletes != nil {
		a.deletes.Doubt() // Later flushes must know these requests: see replicas.OpenCover.
	}
	err := a.flushNow(ctx)
	if err == nil && a.ingester.HasTransferred() {
		err = fmt.Errorf("%w: it has given lines to peers, which must flush again", writeapi.ErrUnavailable)
	}
	return cluster.None{}, err
}

// flushMembers flushes the memory of all members to the bucket. An unavailable member may have lines that a delete request
// selects, and would upload them later: the request waits for it, also for some time after the ring has removed it.
func (a *App) flushMembers(ctx context.Context) error {
	if !a.set.Clustered {
		return a.flushNow(ctx)
	}
	if err := a.noneAwaited(); err != nil {
		return err
	}
	away := cluster.Failed(callFlush.Ask(ctx, a.members, cluster.Everybody, cluster.None{}))
	if err := a.flushNow(ctx); err != nil || away == nil {
		return err
	}
	return fmt.Errorf("%w: %w", compactor.ErrUnresponsive, away)
}
