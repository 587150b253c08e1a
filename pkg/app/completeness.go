package app

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/ring"
	"logstore/pkg/wal"
)

// indexUploadDelay bounds the time from the flush of a chunk to the upload of its index rows.
const indexUploadDelay = 20 * time.Minute

// newLedger builds the ledger that decides whether answers are complete. Its register is in the bucket of the last
// schema period, on which members agree whenever they have started.
func (a *App) newLedger() error {
	cfg := completeness.Config{
		Self:             a.ring.Self(),
		Writes:           a.writes(),
		Factor:           a.set.Copies,
		ZoneAware:        a.set.Ring.ZoneAware,
		AcceptUnrecorded: a.set.AcceptUnrecorded,
		StaysInRing:      !a.set.Ring.Unregister,
		AwaitFor:         a.awaitDeadFor(),
		ExcludedZones:    a.set.Ring.ExcludedZones,
		Horizon:          max(a.cfg.Ingester.MaxChunkAge, a.cfg.Logstore.SmallChunkAge) + indexUploadDelay,
	}
	cfg.Cluster, _ = a.ring.Labels()
	a.walIdentity = wal.NewIdentity(wal.IdentityConfig{
		Dir:   a.set.Ingester.WALDir,
		Place: a.env.WALPlace,
		Log:   a.logger.With("component", "ingester"),
	})
	deps := completeness.Deps{
		Members:    a.ring.Readable,
		Changed:    a.ring.Changed,
		Peers:      a.peers,
		Lokis:      a.ring.Lokis,
		Watermarks: a.watermarks.Marks,
		Watermark:  a.watermarks.Own,
		WAL:        a.walIdentity,
		MaxAhead:   a.maxAhead,
		Flushed:    a.shipper.Refresh,
		Lost:       a.peerDown,
		Log:        a.logger.With("component", "cluster"),
	}
	if a.set.Clustered {
		index, err := a.buckets.Index()
		if err != nil {
			return err
		}
		deps.Bucket = index[len(index)-1]
		if a.set.Ring.Roles.Has(ring.Write | ring.Backend) {
			cfg.File = filepath.Join(a.cfg.Common.PathPrefix, "placements")
		}
	}
	a.ledger = completeness.New(cfg, deps)
	if a.set.Clustered && a.writes() {
		a.repairer = completeness.NewRepairer(a.ledger, a.watermarks, a.set.Ingester.FlushTimeout)
		if err := a.registry.Register(a.repairer); err != nil {
			return err
		}
	}
	return a.registry.Register(a.ledger)
}

// maxAhead returns the longest creation_grace_period of any tenant.
func (a *App) maxAhead() time.Duration {
	longest := a.limits.Defaults().CreationGracePeriod
	for _, id := range a.limits.Tenants() {
		longest = max(longest, a.limits.For(id).CreationGracePeriod)
	}
	return longest
}

// awaitDeadFor returns how long a dead member is kept while answers lack its lines. By then a member that is only cut
// off has flushed them. Loki's autoforget_unhealthy does not shorten that time: only logstore.forget_after does.
func (a *App) awaitDeadFor() time.Duration {
	if a.cfg.Logstore.ForgetAfter > 0 {
		return 0
	}
	return max(a.cfg.Ingester.MaxChunkAge, a.cfg.Logstore.SmallChunkAge)
}

// ringWithoutStopped is the ring without the members that have stopped cleanly but stay listed. Nothing has to call
// them or wait for them.
type ringWithoutStopped struct {
	*ring.Ring
	a *App
}

// Readable implements cluster.Ring.
func (r ringWithoutStopped) Readable(dst []ring.Member) []ring.Member {
	return append(dst, r.a.ledger.Members()...)
}

// runPeers pings the other members, and keeps the ledger up to date, until ctx ends.
func (a *App) runPeers(ctx context.Context) error {
	ledger := make(chan error, 1)
	go func() { ledger <- a.ledger.Run(ctx) }()
	err := a.peers.Run(ctx, func() []string { return a.members.Addrs(cluster.Processes) })
	return errors.Join(err, <-ledger)
}

// forget removes a dead member from the ring for good, so that neither queries nor the compactor wait for it any more.
// That also applies to a member that is not in the ring, and to a lost disk whose lines cause warnings.
func (a *App) forget(id string) error {
	isGap, err := a.ledger.AcceptGap(context.Background(), id), a.ring.Forget(id)
	if isGap && errors.Is(err, ring.ErrAlive) {
		return nil
	}
	if outside := a.ledger.GiveUp(context.Background(), id); errors.Is(err, ring.ErrUnknown) {
		return outside
	}
	return err
}

// freeForHints returns the free space on the disk of the hints, if the system tells it. Caches count as free.
func (a *App) freeForHints() (int64, bool) {
	used, cached, size, err := a.disk.Space(a.set.Distributor.HintsDir)
	return size - used + cached, err == nil
}
