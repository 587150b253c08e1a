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
		AfterFlush:     a.deletesNote.BarrierFlushed,
		PeerHandedOver: func() { a.ledger.PeerHandedOver() },
	}
	if a.deletes != nil {
		// Later flushes must know the requests for which the compactor passes the barrier: see replicas.OpenCover.
		deps.Passed, deps.BeforeFlush = a.deletes.LastProcessed, a.deletes.Doubt
	}
	a.watermarks = watermark.New(deps)
}

// callFinished has the incarnation of a stopping member that has left no line behind, and cannot record that. Its
// bits are inverted if transfers lack replicas, so that release 0.11.0 finds no such process and repairs at once.
var callFinished = cluster.Call[uint64, cluster.None]{
	Name:     "await-restart",
	Question: cluster.JSON[uint64](),
	Answer:   cluster.Nothing,
	Timeout:  time.Second,
}

// onFinished serves callFinished. Only one reading of the number names a member.
func (a *App) onFinished(_ context.Context, incarnation uint64) (cluster.None, error) {
	a.ledger.PeerFinished(incarnation, false)
	a.ledger.PeerFinished(^incarnation, true)
	return cluster.None{}, nil
}

// reportStop tells the register and the peers of a stopping member what has become of its lines. The record comes
// first, so that a flush of the peers ends the placements in it.
func (a *App) reportStop(ctx context.Context) {
	if !a.writes() {
		return
	}
	if !a.watermarks.Empty() {
		a.deletesNote.Advance(time.Now())
		a.ledger.StopUnfinished(ctx)
		a.watermarks.AnnounceHandOver(ctx)
		if a.ingester.HasUnflushed() {
			a.ring.StayListed()
		}
		return
	}
	a.deletesNote.Remove() // No line is left for it, and a single store of release 0.16.0 would let it go stale.
	isRecorded, incarnation := a.ledger.Leave(ctx), a.ring.Self().Incarnation
	if !a.ledger.TransfersAreReplicated() {
		a.watermarks.AnnounceHandOver(ctx)
		incarnation = ^incarnation
	}
	if !isRecorded {
		callFinished.Ask(ctx, a.members, cluster.Answering, incarnation)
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
		a.logger.Warn("cannot upload pending index files; the compactor removes obsolete chunks without waiting "+
			"for the upload, in case the disk is full", "err", err)
	}
	return nil
}
