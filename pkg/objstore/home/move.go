package home

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"

	"logstore/internal/diskbudget"
	"logstore/internal/failpoint"
	"logstore/pkg/objstore"
)

var pointCarried = failpoint.New("home/carried", "state was copied to its new home, whose record does not say so yet")

// errOvertaken ends a move that another member has finished.
var errOvertaken = fmt.Errorf("%w: one of them has carried the state over", errWaiting)

// move makes another store the home. doc.go has the steps.
func (h *Home) move(ctx context.Context, at *position, to objstore.Bucket, peers []View) error {
	p, err := h.plan(ctx, at, to, peers)
	if err != nil {
		return err
	}
	if p.action == adopt {
		id := cmp.Or(p.record.ID, rand.Text())
		if p.record.State != stateHome {
			id = forkedID(id, to)
		}
		if id != at.ID {
			h.logger.Warn("state not carried over, because the configured store has other state", "from", at.Store,
				"to", to.Name())
			h.update(func(p *position) { p.Origin = cmp.Or(p.Origin, at.ID) })
		}
		h.enter(to, id, p.record.Epoch)
		return nil
	}

	h.moving.Store(true)
	defer h.moving.Store(false)
	next := record{ID: at.ID, Epoch: max(at.Epoch, p.record.Epoch) + 1, State: stateHome}
	joins := p.record.State == stateHome && p.action == add
	if joins {
		next = p.record // A peer has brought the items of its own directory.
	} else {
		ctx = h.unlessOvertaken(ctx, at, to)
	}
	if err := h.markArrival(ctx, at, to, &p); err != nil {
		return err
	}

	from := at.bucket
	if from == nil {
		from = h.cfg.Disk
		h.logger.Warn("former home of state cannot be opened, using the copy on the disk", "from", at.Store)
	} else if next.Migrated, err = h.markDeparture(ctx, from, to, &next); err != nil {
		return err
	}

	carried, err := h.carry(ctx, from, to, &p)
	if err == nil && !joins {
		err = h.writeRecord(ctx, to, next)
	}
	if err != nil {
		return err
	}
	h.enter(to, next.ID, next.Epoch)
	h.logger.Info("state carried over to its new home", "from", at.Store, "to", to.Name(), "items", carried)
	return nil
}

// unlessOvertaken returns a context whose writes fail once another member has finished the same move. A slow member
// would otherwise overwrite what was changed since then.
func (h *Home) unlessOvertaken(ctx context.Context, at *position, to objstore.Bucket) context.Context {
	return objstore.WithWriteGuard(ctx, func() error {
		r, err := h.readRecord(ctx, to)
		if r.State == stateHome && r.succeeds(&at.note) {
			return errOvertaken
		}
		return err
	})
}

// markArrival marks a store whose items may all be replaced. Members without a note then look for the state elsewhere.
func (h *Home) markArrival(ctx context.Context, at *position, to objstore.Bucket, p *plan) error {
	marked := p.record.State == stateArriving && p.record.ID == at.ID
	if marked || p.action == add && (len(p.items) > 0 || p.record.State == stateHome) {
		return nil
	}
	arriving := record{ID: at.ID, Epoch: at.Epoch, State: stateArriving}
	if p.record.State != "" {
		return h.writeRecord(ctx, to, arriving)
	}
	first, err := h.createRecord(ctx, to, arriving)
	if err == nil && first.State != stateArriving {
		return errOvertaken
	}
	return err
}

// markDeparture stops the writes of peers to the old store. It returns the migrations that the old record lists.
func (h *Home) markDeparture(
	ctx context.Context, from, to objstore.Bucket, next *record,
) (map[string]map[string]string, error) {
	old, err := h.readRecord(ctx, from)
	if err != nil {
		return nil, err
	}
	left := record{ID: next.ID, Epoch: next.Epoch, State: stateLeft, To: to.Name(), Migrated: old.Migrated}
	if err := h.writeRecord(ctx, from, left); err != nil && !takesNoWrites(err) {
		return nil, err
	}
	return old.Migrated, nil
}

// takesNoWrites reports whether a write has failed because its store is read-only or full. Such a store refuses the
// writes of peers, too, so it needs no mark. After any other failure a peer could still write to it.
func takesNoWrites(err error) bool {
	return objstore.IsDenied(err) || errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) ||
		diskbudget.IsFull(err)
}

// carry copies the items as a plan says, and returns their number.
func (h *Home) carry(ctx context.Context, from, to objstore.Bucket, p *plan) (int, error) {
	items, err := h.readItems(ctx, from)
	if err != nil {
		return 0, err
	}
	objects, _ := h.cfg.Items.(Objects)
	switch {
	case p.action == replace:
		err = h.apply(ctx, to, replacement(items, p.items))
	case objects.NotesPrefix != "" && h.isPrivate(from.Name()):
		err = h.addFromDirectory(ctx, to, objects.NotesPrefix, items)
	default:
		err = h.apply(ctx, to, merge(items, p.items, nil))
	}
	if err != nil {
		return 0, err
	}
	if err := pointCarried.Hit(); err != nil {
		return 0, err
	}
	return len(items), h.cfg.Items.WriteJournal(ctx, from, to, items)
}

// collect adds the items of the stores that the search at the first start has left for later.
func (h *Home) collect(ctx context.Context) error {
	var errs []error
	at := h.position()
	for _, s := range h.cfg.Stores {
		if !slices.Contains(at.Awaited, s.Name()) {
			continue
		}
		if err := h.collectFrom(ctx, at, s); err != nil {
			errs = append(errs, fmt.Errorf("cannot look for state in %s: %w", s.Name(), err))
			continue
		}
		h.update(func(p *position) {
			p.Awaited = slices.DeleteFunc(slices.Clone(p.Awaited), func(name string) bool { return name == s.Name() })
		})
	}
	return errors.Join(errs...)
}

func (h *Home) collectFrom(ctx context.Context, at *position, s Store) error {
	r, found, err := h.probe(ctx, s, "")
	if err != nil || !found || s.Name() == at.Store {
		return err
	}
	if s.Private && r.State == "" {
		if mirror, err := h.isMirror(ctx, s); mirror || err != nil {
			return err
		}
	}
	p := plan{action: add}
	if p.items, err = h.readItems(ctx, at.bucket); err != nil {
		return err
	}
	carried, err := h.carry(ctx, s, at.bucket, &p)
	if err != nil {
		return err
	}
	h.logger.Info("state carried over to its new home", "from", s.Name(), "to", at.Store, "items", carried)
	_, err = h.markDeparture(ctx, s, at.bucket, &record{ID: at.ID, Epoch: at.Epoch})
	return err
}
