package app

import (
	"cmp"
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/pkg/cluster"
	"logstore/pkg/deletes"
	"logstore/pkg/ingester"
	"logstore/pkg/logql"
	"logstore/pkg/objstore"
	"logstore/pkg/store"
	"logstore/pkg/store/memberdir"
)

var (
	// callDeletesChanged notifies members of a delete request. Without it they find the request when they poll, every few
	// seconds.
	callDeletesChanged = cluster.Call[[]byte, cluster.None]{Name: "deletes-changed", Question: cluster.Bytes, Answer: cluster.Nothing, Timeout: 2 * time.Second}
)

// newDeletes builds the store of delete requests. Without retention no compactor processes requests and the API takes
// none, but those that were pending when retention was turned off still hide their lines.
func (a *App) newDeletes() (err error) {
	a.unshared = &unsharedState{app: a, wake: make(chan struct{}, 1)}
	cfg := a.set.Deletes
	cfg.PurgeAfter = a.set.Compactor.DeleteDelay / 2 // A request may wait for two purges.
	var registry prometheus.Registerer
	if !cfg.Frozen {
		registry = a.registry
	}
	a.requests, err = deletes.New(cfg, deletes.Deps{
		Purge:     a.purgeCaches,
		Processed: a.onDeleteProcessed,
		PeersAway: a.somePeerAway,
		Bucket:    a.state.Deletes,
		Unsettled: a.state.Deletes.Unsettled,
		Limits:    a.limits, Broadcast: a.broadcastDelete, Logger: a.logger.With("component", "deletes"), Registerer: registry,
	})
	if !cfg.Frozen {
		a.deletes = a.requests
		a.mayMissDeletes.Store(a.set.Clustered)
	}
	if a.writes() {
		a.deletesNote = a.walDir().OpenDeletesNote(memberdir.NoteConfig{
			Requests: a.requests,
			Frozen:   cfg.Frozen,
			Logger:   a.logger,
		})
	}
	return err
}

// onDeleteProcessed implements deletes.Deps.Processed.
func (a *App) onDeleteProcessed() {
	if a.writes() && a.ingester.State() == ingester.Running {
		a.deletesNote.Raise(a.requests.LastProcessed())
	}
}

// applyMissedDeletes removes the lines of the requests that were processed without this member.
func (a *App) applyMissedDeletes(ctx context.Context) error {
	if a.deletesNote == nil {
		return nil
	}
	awaitedFor := cmp.Or(a.cfg.Logstore.ForgetAfter, a.awaitDeadFor())
	return a.recovery.ApplyMissedDeletes(ctx, a.deletesNote, awaitedFor, a.distributor.DropHints)
}

// purgeCaches empties the caches on the disk that have values of lines. Copies of index files go with their objects.
func (a *App) purgeCaches() {
	a.store.SkipIndexes().ClearCache()
	a.querier.ClearCaches()
}

// deleteHistory implements store.Deps.DeleteHistory.
func (a *App) deleteHistory(tenant string) store.DeleteHistory {
	if history := a.requests.History(tenant); history != nil {
		return history
	}
	return nil
}

// hideDeleted filters out the lines of delete requests that are not applied yet.
func (a *App) hideDeleted(sources []logql.Queryable) []logql.Queryable {
	for i, src := range sources {
		sources[i] = deletes.QueryFilter(src, a.requests.Filters)
	}
	return sources
}

// firstRefresh is the time-out for reading the delete requests at the start.
const firstRefresh = 10 * time.Second

// readDeletes reads the delete requests before the first query is answered. If the bucket is unavailable, the next poll
// reads them, and the store starts anyway.
func (a *App) readDeletes(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, firstRefresh)
	defer cancel()
	if a.deletes == nil {
		ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	}
	switch err := a.requests.Refresh(ctx); {
	case err != nil && a.deletes != nil:
		a.logger.Error("cannot read delete requests, query results carry a warning", "err", err)
	case err != nil:
		a.logger.Warn("cannot look for pending delete requests, retrying", "err", err)
	case a.deletes == nil && a.requests.Pending() > 0:
		a.logger.Warn("pending delete requests hide lines from queries, but are not being processed; "+
			"set compactor.retention_enabled to process or cancel them",
			"pending", a.requests.Pending())
	}
}

// broadcastDelete sends a message about delete requests to the other members, so that none of them shows lines that were
// just deleted. It also tries those that count as down, because one may have just restarted.
func (a *App) broadcastDelete(message []byte) {
	if !a.set.Clustered || a.members == nil {
		return
	}
	for _, other := range callDeletesChanged.Ask(context.Background(), a.members, cluster.Processes, message) {
		if other.Err != nil {
			a.logger.Debug("cannot notify peer of a delete request", "member", other.Member.ID, "err", other.Err)
		}
	}
}

// onDeleteBroadcast receives such a message.
func (a *App) onDeleteBroadcast(ctx context.Context, message []byte) (cluster.None, error) {
	if len(message) == 0 {
		a.store.SkipIndexes().ListAgain() // The leader may have processed a request, which replaces bundles.
	}
	defer a.unshared.compareSoon()
	return cluster.None{}, a.requests.OnBroadcast(ctx, message)
}

// roundsToSpread is the number of gossip intervals after which the peers are expected to list a member that has joined.
const roundsToSpread = 5

// pollWhileUnknown reads the delete requests from when this member joins until its peers list it. They send it no
// broadcast before that.
func (a *App) pollWhileUnknown(ctx context.Context) {
	ticker := time.NewTicker(a.set.Ring.Gossip.GossipInterval)
	defer ticker.Stop()
	for rounds := 0; rounds < roundsToSpread; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if a.hasJoined() {
			a.requests.Poll()
			rounds++
		}
	}
	a.unshared.compareRequests(ctx)
	a.unshared.compareSoon()
	a.mayMissDeletes.Store(false)
}
