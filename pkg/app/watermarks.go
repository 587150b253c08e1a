package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/cluster/watermark"
	"logstore/pkg/compactor"
)

// newWatermarks builds the tracker of which lines are in the bucket. newDistributor registers the write path with it.
func (a *App) newWatermarks() {
	deps := watermark.Deps{
		Self:           a.ring.Self().ID,
		Members:        a.members,
		Awaited:        func(ctx context.Context) ([]string, error) { return a.ledger.Awaited(ctx) },
		Passed:         func() time.Time { return time.Time{} },
		BeforeFlush:    func() {},
		PeerHandedOver: func() { a.ledger.PeerHandedOver() },
	}
	if a.deletes != nil {
		// Later flushes must know the requests for which the compactor passes the barrier: see replicas.OpenCover.
		deps.Passed, deps.BeforeFlush = a.deletes.LastProcessed, a.deletes.Doubt
	}
	a.watermarks = watermark.New(deps)
}

// callAwaitRestart has the incarnation of a stopping member whose hand-over has cost no line a replica. A peer that
// misses the call, or does not know it, flushes when the member has left the ring.
var callAwaitRestart = cluster.Call[uint64, cluster.None]{
	Name:     "await-restart",
	Question: cluster.JSON[uint64](),
	Answer:   cluster.Nothing,
	Timeout:  time.Second,
}

// announceHandOver tells the peers of a stopping member whether its hand-over needs a repair.
func (a *App) announceHandOver(ctx context.Context) {
	handedOver, mayReturn := a.watermarks.HandedOver() != nil, !a.stopping.final.Load()
	if handedOver && mayReturn && a.ledger.TransfersAreReplicated() && a.watermarks.Empty() {
		callAwaitRestart.Ask(ctx, a.members, cluster.Answering, a.ring.Self().Incarnation)
		return
	}
	a.watermarks.AnnounceHandOver(ctx)
}

// onAwaitRestart serves callAwaitRestart.
func (a *App) onAwaitRestart(_ context.Context, incarnation uint64) (cluster.None, error) {
	a.ledger.AwaitRestart(incarnation)
	return cluster.None{}, nil
}

// flushMembers implements compactor.Deps.Flush.
func (a *App) flushMembers(ctx context.Context) error {
	err := a.watermarks.Barrier(ctx)
	if errors.Is(err, watermark.ErrMemberMissing) {
		return fmt.Errorf("%w: %w", compactor.ErrUnresponsive, err)
	}
	return err
}

// uploadIndexes implements compactor.Deps.UploadIndexes.
func (a *App) uploadIndexes(ctx context.Context, age time.Duration) error {
	err := a.watermarks.IndexBarrier(ctx, age)
	if err == nil || a.set.Clustered {
		return err
	}
	// The index may share a full disk with the chunks, so their removal must not wait for it.
	if ctx.Err() == nil {
		a.logger.Warn("cannot upload index files before chunks are removed", "err", err)
	}
	return nil
}
