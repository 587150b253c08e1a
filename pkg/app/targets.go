package app

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/ring"
)

// A target leaves components out. Without the role Write there is no ingester, distributor or write-ahead log, and
// a.ingester and a.distributor are nil. Without the role Backend the compactor and the ruler serve their routes,
// but do not run. A read-only store has neither role.
// The functions here stand for the missing components.

// writePath names the parts that only a member with the role Write has.
var writePath = []string{"write-ahead log", "ingester", "distributor"}

// writes reports whether this member accepts pushes and holds lines.
func (a *App) writes() bool { return a.set.Ring.Roles.Has(ring.Write) && !a.readOnly() }

// runsJobs reports whether this member runs the compactor and the ruler.
func (a *App) runsJobs() bool { return a.set.Ring.Roles.Has(ring.Backend) && !a.readOnly() }

// errNoIngester answers the requests that need the ingester.
func (a *App) errNoIngester() error {
	return fmt.Errorf("%w: this member runs with -target=%s and has no ingester: "+
		"send the request to a member with the target write or all", writeapi.ErrUnavailable, a.set.Ring.Roles)
}

// pusher is the distributor as the API and the miner of patterns use it.
type pusher struct{ a *App }

// Push implements api.Distributor.
func (p pusher) Push(ctx context.Context, req *wire.PushRequest) error {
	if !p.a.writes() {
		return p.a.errNoIngester()
	}
	return p.a.distributor.Push(ctx, req)
}

// sourcesReady returns an error until the lines of this member can be queried. For a member without lines it returns an
// error until the member has found the others.
func (a *App) sourcesReady() error {
	if !a.writes() {
		return a.ring.Ready()
	}
	if err := a.ingester.Ready(); err != nil {
		return cmp.Or(a.recovery.LokiWALsReplayed(), err)
	}
	return nil
}

// observe calls fn for each push that this member stores, until cancel is called.
func (a *App) observe(fn func(tenant string, streams []writeapi.Stream)) (cancel func()) {
	if !a.writes() {
		return func() {}
	}
	return a.ingester.Observe(fn)
}

// streamsInMemory returns the number of streams in the memory of this member, by tenant.
func (a *App) streamsInMemory() map[string]int64 {
	if !a.writes() {
		return nil
	}
	return a.ingester.Streams()
}

// warnOfUnreadWAL logs that a member without an ingester has found the write-ahead log of an earlier run.
func (a *App) warnOfUnreadWAL() {
	dir := a.cfg.Ingester.WAL.Dir
	if a.writes() || dir == "" {
		return
	}
	// Most readers have no such directory.
	if segments, _ := os.ReadDir(filepath.Join(dir, "data")); len(segments) > 0 {
		a.logger.Warn("this target does not replay the WAL; if it has unflushed lines, start once with -target=write",
			"directory", dir, "target", a.set.Ring.Roles)
	}
}
