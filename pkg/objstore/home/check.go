package home

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"logstore/pkg/objstore"
)

// checkRecord compares the position with the record in its store, and corrects the one that is out of date. If the
// state has left that store, it returns the record.
func (h *Home) checkRecord(ctx context.Context) (departure record, err error) {
	at := h.position()
	if at.bucket == nil {
		return record{}, nil
	}
	r, err := h.readRecord(ctx, at.bucket)
	if err != nil {
		return record{}, err
	}
	if at.guessed && r.State != "" && r.ID != at.ID {
		// The member has no note on this store, so the label decides whose state this is.
		h.update(func(p *position) {
			p.guessed = false
			if r.Cluster != h.cfg.Cluster {
				p.Origin = cmp.Or(p.Origin, p.ID)
			} else if r.State != stateHome && cmp.Or(p.Origin, r.ID) == r.ID {
				p.ID, p.Epoch = r.ID, r.Epoch-1
			}
		})
		at = h.position()
	}
	own := record{ID: at.ID, Epoch: at.Epoch, State: stateHome, Migrated: r.Migrated}
	switch {
	case r.succeeds(&at.note) && r.State != stateHome:
		h.update(func(p *position) { p.left = p.left || p.Store == at.Store && p.Epoch == at.Epoch })
		return r, nil
	case r.State == "" && !h.needsRecord(at):
	case r.State == "":
		own, err = h.createRecord(ctx, at.bucket, own)
	case r.ID != at.ID && r.State == stateLeft:
		// The record stays, because its owner needs it to come back.
		own.ID = forkedID(r.ID, at.bucket)
	case r.ID != at.ID && r.State == stateArriving:
		own.ID = forkedID(r.ID, at.bucket)
		err = h.writeRecord(ctx, at.bucket, own)
	case r.ID != at.ID || r.State == stateHome && r.Epoch >= at.Epoch:
		own = r
	default: // The store was restored from a backup.
		err = h.writeRecord(ctx, at.bucket, own)
	}
	if err != nil && objstore.IsTemporary(err) {
		return record{}, err
	}
	if own.State == stateHome {
		h.enter(at.bucket, own.ID, own.Epoch)
	}
	return record{}, nil
}

// needsRecord reports whether anybody but this process may look for the record of a position. People keep their rule
// files in the private directory of a single store, so it gets no record without a reason.
func (h *Home) needsRecord(at *position) bool {
	inCluster := h.cluster.Load().Ask != nil || h.cfg.Cluster != ""
	return inCluster || at.Store == h.configured().Name() && !h.configured().Private
}

// reclaim goes on in a store that the state has left, because no member knows where it went. Either the move was
// interrupted, or another cluster on this store has made it.
func (h *Home) reclaim(ctx context.Context, at *position, departure *record, peers *peerViews) error {
	sameLabel := departure.Cluster == h.cfg.Cluster
	if sameLabel && slices.Contains(peers.silent, departure.Member) {
		return fmt.Errorf("%w: %s has carried the state to %s, and does not answer",
			errWaiting, departure.Member, departure.To)
	}
	next := record{ID: at.ID, Epoch: departure.Epoch + 1, State: stateHome, Migrated: departure.Migrated}
	if !sameLabel || departure.Member != h.cfg.Member && !peers.answered(departure.Member) {
		next.ID = forkedID(at.ID, at.bucket)
		h.logger.Warn("another cluster has carried the state elsewhere, going on with what it has left",
			"home", at.Store, "cluster", departure.Cluster, "member", departure.Member, "to", departure.To)
	}
	if err := h.writeRecord(ctx, at.bucket, next); err != nil {
		return err
	}
	h.enter(at.bucket, next.ID, next.Epoch)
	return nil
}
