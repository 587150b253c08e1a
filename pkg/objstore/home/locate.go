package home

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"time"

	"logstore/pkg/objstore"
)

// locateLocked finds the store in which the state lives at the start. It writes nothing. If the note names a store of
// the configuration, it sends no request.
func (h *Home) locateLocked(ctx context.Context) error {
	if h.position() != nil {
		return nil
	}
	var last note
	if h.cfg.Disk != nil {
		if err := h.readJSON(ctx, h.cfg.Disk, h.noteKey(), &last); err != nil {
			h.logger.Warn("cannot read where the state was kept last", "err", err)
		}
	}
	began := time.Now()
	at, err := h.resume(ctx, &last)
	if err != nil {
		if h.blindSince.IsZero() {
			h.blindSince = began.Truncate(time.Second) // Buckets count seconds.
		}
		return err
	}
	h.update(func(p *position) { *p = *at })
	return nil
}

// resume returns the position that follows from the note.
func (h *Home) resume(ctx context.Context, last *note) (*position, error) {
	if last.Version != version {
		return h.search(ctx, note{})
	}
	at := &position{note: *last, bucket: h.named(last.Store)}
	if at.bucket != nil {
		return at, nil
	}

	// The former home has left the configuration. It counts only if it has this installation's state, and still has it.
	if last.Origin != "" && last.Origin != last.ID {
		return h.search(ctx, *last)
	}
	if former := h.cfg.Open(last.Store); former != nil {
		if r, err := h.readRecord(ctx, former); err == nil && r.ID == last.ID {
			at.bucket = former
		}
	}
	if at.bucket == nil && !last.Copied {
		return h.search(ctx, *last)
	}
	switch p, err := h.plan(ctx, at, h.configured(), nil); {
	case err != nil:
		return nil, err
	case p.action == adopt:
		return h.search(ctx, *last)
	}
	return at, nil
}

// search returns the position of a member that knows no former home. That is the configured home, unless the state has
// not reached that store yet. last is zero if the disk has no note.
func (h *Home) search(ctx context.Context, last note) (*position, error) {
	home, others := h.configured(), h.cfg.Stores[1:]
	at := &position{bucket: home.Bucket, note: note{ID: rand.Text(), Origin: cmp.Or(last.Origin, last.ID)}}
	at.Store, at.Seen, at.guessed = home.Name(), time.Now(), true
	for _, s := range others {
		if s.Private && last.ID == "" && !home.Private {
			at.Awaited = append(at.Awaited, s.Name()) // Each member may have written its own items there.
		}
	}
	if h.cfg.Markers == nil || len(others) == 0 {
		return at, nil
	}

	there, err := h.readRecord(ctx, home)
	if err != nil || there.State == stateHome {
		return at, err
	}
	if there.State == "" {
		used, err := h.wasUsed(ctx, home)
		if err != nil {
			return nil, err
		}
		// A peer writes the record before it uses the store.
		if there, err = h.readRecord(ctx, home); err != nil || there.State == stateHome || used && there.State == "" {
			return at, err
		}
	}

	for _, s := range others {
		r, found, err := h.probe(ctx, s, there.ID)
		if err != nil && !slices.Contains(at.Awaited, s.Name()) {
			at.Awaited = append(at.Awaited, s.Name())
		}
		if !found {
			continue
		}
		at.bucket, at.Store = s.Bucket, s.Name()
		at.Awaited = slices.DeleteFunc(at.Awaited, func(name string) bool { return name == at.Store })
		switch {
		case r.State == stateHome:
			at.ID, at.Epoch = r.ID, r.Epoch
		case r.State == stateLeft:
			at.ID, at.Epoch = r.ID, r.Epoch-1
		case there.ID != "":
			at.ID, at.Epoch = there.ID, there.Epoch
		}
		break
	}
	return at, nil
}

// probe reports whether state of this installation lives in a store. id is the ID of that state, if it is known.
func (h *Home) probe(ctx context.Context, b objstore.Bucket, id string) (r record, found bool, err error) {
	if r, err = h.readRecord(ctx, b); err != nil {
		return r, false, err
	}
	if r.State == "" {
		items, err := h.readItems(ctx, b)
		return r, len(items) > 0, err
	}
	// A move that has not ended has marked both stores.
	isOwn := r.Cluster == h.cfg.Cluster && (id == "" || r.ID == id)
	return r, isOwn && (r.State == stateHome || r.State == stateLeft && id != "" && r.To == h.configured().Name()), nil
}
