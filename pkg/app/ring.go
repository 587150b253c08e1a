package app

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	"logstore/pkg/config"
	"logstore/pkg/ring"
)

// newRing builds the ring: of this process alone, or of all members that gossip. It replaces all rings of Loki's
// configuration.
func (a *App) newRing() error {
	cfg := a.set.Ring
	cfg.ForgetHolderAfter = a.awaitDeadFor()
	var err error
	if cfg.Gossip != nil {
		cfg.Gossip = new(*cfg.Gossip)
		cfg.Gossip.Network = a.env.Network
	}
	if a.set.GossipTLS != nil {
		if cfg.Gossip.TLS, err = a.gossipTLS(a.set.GossipTLS); err != nil {
			return fmt.Errorf("cannot gossip over TLS (memberlist.tls_enabled): %w", err)
		}
	}
	a.ring, err = ring.New(cfg, ring.Deps{
		Registerer: a.registry,
		Log:        a.logger.With("component", "ring"),
		Lost:       a.peerDown,
		Holds:      func(string) bool { return a.ledger.Holds() },
		TokenRand:  a.env.TokenRand,
	})
	return err
}

// peerDown invalidates query results that were cached before a member was lost, and refreshes the index to find its
// last files: what it stored is in the bucket, and no other member has counted it.
func (a *App) peerDown() {
	a.changes.Renew()
	a.shipper.Refresh()
}

// peerUp refreshes the index to find the files that a member uploaded while it was unresponsive: their chunks are not
// in its memory any more.
func (a *App) peerUp() {
	a.shipper.Refresh()
	a.ring.Rejoin()
	a.unshared.compareSoon()
	if a.deletes != nil {
		a.deletes.Poll() // Its broadcasts were lost meanwhile.
	}
}

// memberName returns the ID of this member unless the configuration has one: the host name, or in a cluster that of
// the first run, which a file on the member's volume stores.
func (a *App) memberName(host string) string {
	if file := a.memberNameFile(); file != "" {
		return cmp.Or(ring.Identity(file, a.logger), host)
	}
	return host
}

// memberNameFile returns that file, or "" if the member needs none.
func (a *App) memberNameFile() string {
	life := &a.cfg.Ingester.Lifecycler
	if life.ID != "" || life.Ring.KVStore.Store != config.RingMemberlist {
		return ""
	}
	return filepath.Join(a.cfg.Common.PathPrefix, "instance_id")
}

// saveMemberName stores the name of the first run.
func (a *App) saveMemberName() {
	file := a.memberNameFile()
	if file == "" || ring.Identity(file, a.logger) != "" {
		return
	}
	if err := ring.SaveIdentity(file, a.set.Ring.ID); err != nil {
		a.logger.Warn("cannot save this member's name; if the host is renamed, it will join the ring as a new member",
			"err", err)
	}
}

// activate makes the member ACTIVE in the ring when its write-ahead log is replayed, and the reads of the other members
// know it.
func (a *App) activate(ctx context.Context) {
	ticker := time.NewTicker(20 * time.Millisecond)
	defer ticker.Stop()
	for a.sourcesReady() != nil || !a.ledger.Visible() {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
	}
	a.ring.Activate()
}

// isSecondaryReplica reports whether this member is a replica of a stream, but not the first one.
func (a *App) isSecondaryReplica(tenant string, hash uint64) bool {
	held := a.ring.Replicas(make([]ring.Member, 0, 4), ring.Token(tenant, hash))
	return len(held) > 1 && !held[0].Self
}
