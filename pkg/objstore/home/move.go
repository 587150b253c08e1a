package home

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"syscall"

	"logstore/internal/diskbudget"
	"logstore/internal/failpoint"
	"logstore/pkg/objstore"
)

var pointCarried = failpoint.New("home/carried",
	"state (such as rules) is copied to a new bucket, but the move is not yet recorded")

// errOvertaken ends a move that another member has finished.
var errOvertaken = fmt.Errorf("%w: another member has already started or finished the move", errWaiting)

// move carries the state to the configured store. doc.go has the steps. If a move from the configured store was
// interrupted, the state only stays there.
func (h *Home) move(ctx context.Context, from, to *finding) error {
	// A slow member would otherwise overwrite what was changed after a peer has finished the same move.
	ctx = objstore.WithWriteGuard(ctx, func() error {
		r, err := h.readRecord(ctx, to.Bucket)
		if r.State == stateHome && !r.same(&to.record) {
			return errOvertaken
		}
		return err
	})
	next := record{ID: from.ID, Epoch: max(from.Epoch, to.Epoch) + 1, State: stateHome, Migrated: from.Migrated}
	if from == to {
		return h.writeRecord(ctx, to.Bucket, next)
	}
	arriving := record{ID: next.ID, Epoch: next.Epoch - 1, State: stateArriving}
	if err := h.writeRecord(ctx, to.Bucket, arriving); err != nil {
		return err
	}
	if err := h.markDeparture(ctx, from, &next); err != nil {
		return err
	}
	next.Origin = h.originOf(ctx, from)
	// Only now are the items final.
	items, err := h.readItems(ctx, from.Bucket)
	if err != nil {
		return err
	}
	if err := h.carry(ctx, items, from, to); err != nil {
		return err
	}
	return h.writeRecord(ctx, to.Bucket, next)
}

// markDeparture stops the writes of peers to the old store. next is the record of the configured store.
func (h *Home) markDeparture(ctx context.Context, from *finding, next *record) error {
	left := record{ID: next.ID, Epoch: next.Epoch, State: stateLeft, To: h.configured().Name(), Migrated: from.Migrated}
	if err := h.writeRecord(ctx, from.Bucket, left); err != nil && !takesNoWrites(err) {
		return err
	}
	return nil
}

// takesNoWrites reports whether a write has failed because its store is read-only or full. Such a store refuses the
// writes of peers, too, so it needs no record. After any other failure a peer could still write to it.
func takesNoWrites(err error) bool {
	return objstore.IsDenied(err) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) ||
		diskbudget.IsFull(err)
}

// carry copies the items of a store to another one. They replace an old copy there, and join any other items.
func (h *Home) carry(ctx context.Context, items map[string]Item, from, to *finding) error {
	there, err := h.readItems(ctx, to.Bucket)
	if err != nil {
		return err
	}
	objects, _ := h.cfg.Items.(Objects)
	switch {
	case to.oldCopy:
		err = h.apply(ctx, to.Bucket, replacement(items, there))
	case from.Private && objects.NotesPrefix != "":
		err = h.addFromDirectory(ctx, to.Bucket, objects.NotesPrefix, items)
	default:
		err = h.apply(ctx, to.Bucket, merge(items, there, nil))
	}
	if err != nil {
		return err
	}
	if err := pointCarried.Hit(); err != nil {
		return err
	}
	h.logger.Info("state carried over to its new home", "from", from.Name(), "to", to.Name(), "items", len(items))
	return nil
}

// claim records that the configured store is the home, and returns its record.
func (h *Home) claim(ctx context.Context, s *survey) (r record, err error) {
	f := s.configured
	// People keep their rule files in the directory of a single store, so it gets no record without a reason.
	isOnlyDirectory := f.Private && len(s.all) == 1 && h.cluster.Load().Ask == nil && h.cfg.Cluster == ""
	switch r = f.record; {
	case f.err != nil || r.State == "" && isOnlyDirectory:
	case r.State == "":
		r, err = h.createRecord(ctx, f.Bucket, record{ID: rand.Text(), State: stateHome, Copying: r.Copying})
		if err == nil && r.State != stateHome {
			err = errOvertaken
		}
	case r.State != stateHome:
		r = record{ID: rand.Text(), State: stateHome}
		err = h.writeRecord(ctx, f.Bucket, r)
	case r.Cluster != h.cfg.Cluster:
		err = h.relabel(ctx, f.Bucket, &r)
	}
	if takesNoWrites(err) {
		return f.record, nil
	}
	return r, err
}

// point makes the records in the stores of the periods point to the home, unless they belong to other state. So the
// state is found after any period is taken back. Only the index store has to succeed: the others may be lost.
func (h *Home) point(ctx context.Context, s *survey, home *record) (err error) {
	name := s.configured.Name()
	for _, f := range s.all[1:] {
		mayReplace := f.State == "" || f.To != "" && (f.ours || f.ID == home.ID)
		isRight := f.ours && f.ID == home.ID && f.To == name
		if f.err == nil && mayReplace && !isRight && !f.Private && !s.configured.Private {
			pointer := record{ID: home.ID, Epoch: home.Epoch, State: cmp.Or(f.State, stateElsewhere), To: name}
			f.err = h.writeRecord(ctx, f.Bucket, pointer)
		}
		if f == s.index && !takesNoWrites(f.err) {
			err = f.err
		}
	}
	return err
}

// collect adds the items that this member has kept in a directory of its own to the home, once.
func (h *Home) collect(ctx context.Context, s *survey, home *record) error {
	for _, f := range s.all[1:] {
		hasOwnItems := f.State == "" || f.ours && f.State == stateHome && f.ID != home.ID
		if !f.Private || !hasOwnItems || home.hasMigrated(f.Name()) {
			continue
		}
		items, err := h.readItems(ctx, f.Bucket)
		mirror := false
		if err == nil && f.State == "" {
			mirror, err = h.isMirror(ctx, f.Bucket)
		}
		if err = cmp.Or(f.err, err); err == nil && len(items)+len(f.Copying) > 0 && !mirror {
			err = h.collectFrom(ctx, f, items, home)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// collectFrom adds the items of a directory to the home. After a crash the operator may go back to the directory, and
// clients may delete items there that the home has got already. So the directory first notes what is being copied.
func (h *Home) collectFrom(ctx context.Context, from *finding, items map[string]Item, home *record) error {
	to := &finding{Store: h.configured()}
	if err := h.updateCopies(ctx, items, from.Copying[to.Name()]); err != nil {
		return err
	}
	noted := from.record
	noted.Copying = map[string]map[string]string{to.Name(): hashes(items)}
	if err := h.writeRecord(ctx, from.Bucket, noted); err != nil && !takesNoWrites(err) {
		return err
	}
	if err := h.carry(ctx, items, from, to); err != nil {
		return err
	}
	return h.markDeparture(ctx, from, home)
}

// updateCopies replaces or removes what an interrupted copy has left in the home, unless it was changed there. copied
// has the hashes of that copy, and items are those of its source today.
func (h *Home) updateCopies(ctx context.Context, items map[string]Item, copied map[string]string) error {
	if len(copied) == 0 {
		return nil
	}
	to := h.configured().Bucket
	there, err := h.readItems(ctx, to)
	if err != nil {
		return err
	}
	c := merge(items, there, copied)
	maps.DeleteFunc(c.put, func(key string, _ Item) bool { return there[key].hash() != copied[key] })
	return h.apply(ctx, to, c)
}
