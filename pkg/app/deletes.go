package app

import (
	"context"
	"time"

	"logstore/pkg/cluster"
)

var (
	// callDeletesChanged notifies members of a delete request. Without it they find the request when they poll, every few
	// seconds.
	callDeletesChanged = cluster.Call[[]byte, cluster.None]{Name: "deletes-changed", Question: cluster.Bytes, Answer: cluster.Nothing, Timeout: 2 * time.Second}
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
	if len(message) == 0 {
		a.store.SkipIndexes().ListAgain() // The leader may have processed a request, which replaces bundles.
	}
	return cluster.None{}, a.deletes.OnBroadcast(ctx, message)
}
