package home

import (
	"context"
	"slices"
	"time"

	"logstore/pkg/objstore"
)

// action is what a move does with the items that it finds in the new store.
type action uint8

const (
	// adopt uses the items as they are, and carries nothing.
	adopt action = iota
	// add keeps the items, and adds those of the old store.
	add
	// replace takes the items for leftovers of an earlier stay.
	replace
)

// clockMargin is how far the clock of a store may be ahead.
const clockMargin = time.Minute

// plan is what a move has found in the new store, and what it does there.
type plan struct {
	action action
	record record
	items  map[string]Item
}

// plan decides how the state enters a store. It replaces only what is known to be an old copy of this state.
func (h *Home) plan(ctx context.Context, at *position, to objstore.Bucket, peers []View) (p plan, err error) {
	if p.record, err = h.readRecord(ctx, to); err != nil {
		return p, err
	}
	r := &p.record
	isOwn := r.ID == at.ID
	// The configuration names both stores when a period is added, and has named both when a period is taken back. A
	// store that only takes the place of another one may be a copy, or a mistake.
	added := h.named(at.Store) != nil
	takenBack := slices.Contains(at.Stores, to.Name())

	if r.State == stateHome {
		usedByPeer := slices.ContainsFunc(peers, func(v View) bool { return v.ID == r.ID && v.Store == to.Name() })
		// The state has never left a store that was only replaced for a while.
		isCurrent := r.Epoch > at.Epoch || !added && (r.Epoch == at.Epoch || !takenBack)
		if isOwn && isCurrent || !isOwn && !(usedByPeer && added) {
			return p, nil
		}
	}
	if p.items, err = h.readItems(ctx, to); err != nil {
		return p, err
	}
	mirror, err := h.isMirror(ctx, to)
	if err != nil {
		return p, err
	}

	// Without a record or a journal, only the end of a period shows that a store's items are leftovers. Rules that
	// leave a directory may meet those that Loki has written.
	periodEnded := !added && !at.Private
	switch oldCopy := isOwn || r.State != stateHome && takenBack && (mirror || periodEnded); {
	case isOwn && r.State == stateArriving:
		p.action = replace
	case oldCopy && changedAfter(p.items, at.Seen.Add(clockMargin)):
		// Loki or an earlier release has used the store since this member last ran.
	case oldCopy:
		p.action = replace
	case added || takenBack:
		p.action = add
	default:
		used, err := h.wasUsed(ctx, to)
		if err != nil {
			return p, err
		}
		if !used {
			p.action = add
		}
	}
	return p, nil
}

func changedAfter(items map[string]Item, t time.Time) bool {
	for _, item := range items {
		if item.Changed.After(t) {
			return true
		}
	}
	return false
}
