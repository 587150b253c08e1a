package app

import (
	"context"
	"errors"
	"fmt"
	"time"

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

// reportStop tells the register and the peers of a stopping member what has become of its lines.
func (a *App) reportStop(ctx context.Context) {
	if !a.writes() {
		return
	}
	isEmpty := a.watermarks.Empty()
	if isEmpty {
		a.ledger.Leave(ctx)
	} else {
		a.ledger.StopUnfinished(ctx)
	}
	// The record comes first, so that the flush of the peers ends the placements in it.
	if !isEmpty || !a.ledger.TransfersAreReplicated() {
		a.watermarks.AnnounceHandOver(ctx)
	}
	if a.ingester.HasUnflushed() {
		a.ring.StayListed()
	}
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
