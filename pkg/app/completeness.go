package app

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/ring"
)

// indexUploadDelay bounds the time from the flush of a chunk to the upload of its index rows.
const indexUploadDelay = 20 * time.Minute

// newLedger builds the ledger that decides whether answers are complete, and makes it the witness of pings.
func (a *App) newLedger() {
	self := a.ring.Self().ID
	a.watermarks = &completeness.Watermarks{
		Self:    self,
		Members: a.members,
		Flushed: a.flushedBefore,
		Barrier: a.shipper.UploadBarrier,
	}
	cfg := completeness.Config{
		Self:          self,
		Factor:        a.set.Copies,
		AwaitFor:      a.set.Ring.ForgetHolderAfter,
		ExcludedZones: a.set.Ring.ExcludedZones,
		Horizon:       max(a.cfg.Ingester.MaxChunkAge, a.cfg.Logstore.SmallChunkAge) + indexUploadDelay,
	}
	if !a.writes() {
		cfg.Tokenless = a.ring.Self().Addr
	}
	if a.set.Clustered && a.set.Ring.Roles.Has(ring.Write|ring.Backend) {
		cfg.File = filepath.Join(a.cfg.Common.PathPrefix, "placements")
	}
	a.ledger = completeness.New(cfg, completeness.Deps{
		Members:   a.ring.Readable,
		Tokenless: a.ring.Tokenless,
		Changed:   a.ring.Changed,
		Peers:     a.peers,
		Stored:    a.watermarks.All,
		Died:      a.peerDown,
		Log:       a.logger.With("component", "cluster"),
	})
	a.peers.SetWitness(a.ledger)
	a.peers.SetWatched(a.ledger.Watched)
	a.watermarks.Serve(a.rpcServer)
	// The distributor is built before the server runs.
	a.rpcServer.HandlePings(func() int64 {
		if !a.writes() {
			return 0
		}
		return a.distributor.SingleReplicas()
	}, a.ledger)
}

// runPeers pings the other members, and keeps the ledger up to date, until ctx ends.
func (a *App) runPeers(ctx context.Context) error {
	ledger := make(chan error, 1)
	go func() { ledger <- a.ledger.Run(ctx) }()
	err := a.peers.Run(ctx, func() []string { return a.members.Addrs(cluster.Processes) })
	return errors.Join(err, <-ledger)
}

// flushedBefore returns a time before which all lines that this member has received are flushed, or the zero time.
func (a *App) flushedBefore() time.Time {
	if !a.writes() {
		return time.Time{}
	}
	replayed, flushed := a.replayed.Load(), a.ingester.StoredBefore()
	// A chunk of the replay has lines of any age, and a stopping ingester counts transferred chunks as flushed.
	if replayed == nil || !flushed.After(*replayed) || a.ingester.Ready() != nil {
		return time.Time{}
	}
	return flushed
}

// freeForHints returns the free space on the disk of the hints, if the system tells it. Caches count as free.
func (a *App) freeForHints() (int64, bool) {
	used, cached, size, err := a.disk.Space(a.set.Distributor.HintsDir)
	return size - used + cached, err == nil
}
