package app

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"strings"
	"time"

	"logstore/internal/cpupool"
	"logstore/pkg/cache/dataversion"
	"logstore/pkg/cluster"
	"logstore/pkg/config"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/querier"
	"logstore/pkg/querier/fanout"
	"logstore/pkg/querier/tail"
)

func (a *App) newQuerier() error {
	read := []logql.Queryable{a.recentLogs(), fanout.Limited(a.store, a.limits)}
	switch {
	case a.readOnly():
		read[0] = fanout.Unflushed{For: a.unflushedFor()}
	case a.set.Sources.StoreOnly:
		read = read[1:]
	case a.set.Sources.MemoryOnly:
		read = read[:1]
	}
	peers := a.queryPeers()
	if members, ok := read[0].(*fanout.Members); ok {
		peers.Shares = members.Shares
	}
	pool := cpupool.New(runtime.GOMAXPROCS(0))
	a.cpu = pool
	a.hidden = querier.NewDeletePreview(fanout.Union(slices.Clone(read)...), a.requests.Levels, pool, a.logger)
	written := &fanout.DataVersions{Log: a.changes, Members: a.members, Ledger: a.ledger, Ready: a.sourcesReady} // writes of the replay are not counted
	written.Readable, written.Index, written.MissedUploads = a.ring.Readable, a.shipper, a.store.SkipIndexes().ListAgain
	if a.writes() {
		written.Unindexed = a.recovery.Unindexed
		written.Serve(a.rpcServer)
	} else {
		written.Log = nil
	}
	pushes := &fanout.Tailer{Own: a.observe}
	if a.set.Clustered {
		pushes.Members, pushes.Ledger = a.members, a.ledger
	}
	a.observe(func(string, []writeapi.Stream) { pool.Reserve() })
	var surveys *fanout.DataVersions
	if a.cacheVersions(written) != nil {
		surveys = written
	}
	var stored logql.Queryable
	if !a.set.Sources.MemoryOnly {
		stored = a.store
	}
	logger := a.logger.With("component", "querier")
	var err error
	a.querier, err = querier.New(a.set.Querier, querier.Deps{
		PeerSizes: a.peerSizes,
		Sources:   a.hideDeleted(read), Limits: a.limits, Logger: logger, Registerer: a.registry,
		Changes: a.cacheVersions(written), Surveys: surveys, Generation: a.requests.Generation,
		Horizon:      a.notices.Horizon,
		DeleteLevels: a.requests.Levels,
		Caches: querier.Caches{
			Results: a.caches.results, Instant: a.caches.instant, Stats: a.caches.stats, Volume: a.caches.volume,
			Series: a.caches.series, Labels: a.caches.labels, Index: a.caches.index,
		},
		Peers: peers, Others: a.listRemoteQueries, Memory: a.memory, Pool: pool, Stored: stored,
	})
	if err == nil {
		a.tails = tail.New(a.set.Tail, tail.Deps{
			Querier: a.querier,
			Observe: pushes.Observe,
			Peers:   peers.List,
			Limits:  a.limits,
			Memory:  a.memory,
			Pool:    pool,
			Logger:  logger,
		})
		callPart.Serve(a.rpcServer, func(ctx context.Context, part []byte) ([]byte, error) {
			result, err := a.querier.Serve(ctx, part)
			return result, cmp.Or(err, a.watermarks.HandedOver())
		})
		callRunning.Serve(a.rpcServer, a.querier.ServeRunning)
	}
	return err
}

// cacheVersions returns the function that returns the data versions with which results are cached. It is nil where
// queries see only a part of the logs.
func (a *App) cacheVersions(written *fanout.DataVersions) func(context.Context, string, model.Interval) ([]dataversion.State, error) {
	if a.set.Sources.StoreOnly || a.set.Sources.MemoryOnly {
		return nil
	}
	return written.Of
}

// queriedMembers lists the members from which queries here read recent logs.
func (a *App) queriedMembers() string {
	var ids []string
	for _, m := range a.ring.Readable(nil) {
		ids = append(ids, m.ID)
	}
	return strings.Join(ids, "|")
}

// queryPeers are the members that may run parts of this one's queries.
func (a *App) queryPeers() querier.Peers {
	if !a.set.Clustered {
		return querier.Peers{}
	}
	var recent logql.Queryable
	if a.writes() {
		recent = a.ingester
	}
	return querier.Peers{
		Self: a.ring.Self().Addr,
		List: a.partRunners, Excused: a.excusedFromParts, Writers: a.ring.Healthy, Asked: a.queriedMembers,
		Call: func(ctx context.Context, member string, req []byte) ([]byte, error) {
			return a.peers.Call(ctx, member, callPart.Name, req)
		},
		Ingesters: func() []string { return a.members.Addrs(cluster.Quick) },
		Recent:    recent, Stored: a.store, Copies: a.set.Copies,
		WriterSize:  a.writerSize,
		SkipIndexes: a.store.SkipIndexes().ReadAll,
		TSDB: func(at int64) bool {
			p := a.cfg.Schema.At(time.Unix(0, at))
			return p != nil && p.Store == config.StoreTSDB
		},
	}
}
