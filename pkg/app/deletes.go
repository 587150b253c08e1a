package app

import (
	"context"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/deletes"
	"logstore/pkg/logql"
)

var (
	// callDeletesChanged notifies members of a delete request. Without it they find the request when they poll, every few
	// seconds.
	callDeletesChanged = cluster.Call[[]byte, cluster.None]{Name: "deletes-changed", Question: cluster.Bytes, Answer: cluster.Nothing, Timeout: 2 * time.Second}
)

// newDeletes builds the store of delete requests. Without retention no compactor processes them, so there is none.
func (a *App) newDeletes() (err error) {
	if a.set.Deletes == nil {
		return nil
	}
	cfg := *a.set.Deletes
	cfg.PurgeAfter = a.set.Compactor.DeleteDelay / 2 // A request may wait for two purges.
	a.deletes, err = deletes.New(cfg, deletes.Deps{
		Purge:     a.purgeCaches,
		PeersAway: a.somePeerAway,
		Bucket:    a.state.Deletes[0],
		Others:    a.state.Deletes[1:],
		Limits:    a.limits, Broadcast: a.broadcastDelete, Made: func(f *deletes.Filter) { a.patterns.Forget(f) }, Logger: a.logger.With("component", "deletes"), Registerer: a.registry,
	})
	return err
}

// purgeCaches empties the caches on the disk that have values of lines. Copies of index files go with their objects.
func (a *App) purgeCaches() {
	a.store.SkipIndexes().ClearCache()
	a.querier.ClearColumns()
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
