package home

import (
	"context"
	"encoding/json"
	"reflect"
	"sync"
	"time"

	"logstore/pkg/objstore"
)

// saveNoteLocked writes the note if the position has changed. While the state is in a store that has left the
// configuration, the note stays as it is: the move needs the former list of stores.
func (h *Home) saveNoteLocked(ctx context.Context) {
	at := h.position()
	if h.cfg.Disk == nil || !at.usable() || h.named(at.Store) == nil || reflect.DeepEqual(at.note, h.saved) {
		return
	}
	h.update(func(p *position) {
		p.Version, p.Stores, p.Seen = version, h.storeNames(), time.Now().UTC()
		p.Private = h.isPrivate(p.Store)
		p.Copied = p.Copied && h.cfg.KeepsCopy
	})
	n := h.position().note
	// A crash that loses the note costs only a search, so the disk is not synced.
	body, err := json.Marshal(n)
	if err == nil {
		err = h.cfg.Disk.Put(context.WithoutCancel(ctx), h.noteKey(), body)
	}
	if err != nil {
		h.logger.Warn("cannot note where the state is kept", "err", err)
		return
	}
	h.saved = n
}

// remember renews the copy on the disk, and the note.
func (h *Home) remember(ctx context.Context) {
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	if at := h.position(); at.usable() && h.cfg.KeepsCopy {
		if err := h.renewCopy(ctx, at); err != nil && ctx.Err() == nil {
			h.logger.Warn("cannot copy the state to the disk", "err", err)
		}
	}
	h.settling.Lock()
	defer h.settling.Unlock()
	h.saved = note{}
	h.saveNoteLocked(ctx)
}

func (h *Home) renewCopy(ctx context.Context, at *position) error {
	h.copying.Lock()
	defer h.copying.Unlock()
	items, err := h.readItems(ctx, at.bucket)
	if err != nil {
		return err
	}
	copied, err := h.readItems(ctx, h.cfg.Disk)
	if err != nil {
		return err
	}
	if err := h.apply(ctx, h.cfg.Disk, replacement(items, copied)); err != nil {
		return err
	}
	h.update(func(p *position) { p.Copied = p.ID == at.ID })
	return nil
}

// changeCopy repeats a write of this member in the copy, so that the copy outlasts a crash. The writes of other members
// reach the copy when it is renewed.
func (h *Home) changeCopy(change func(objstore.Bucket) error) {
	if !h.cfg.KeepsCopy || h.cluster.Load() == nil {
		return
	}
	h.copying.Lock()
	defer h.copying.Unlock()
	if err := change(h.cfg.Disk); err != nil {
		h.logger.Warn("cannot copy the state to the disk", "err", err)
	}
}

func each(homes []*Home, fn func(*Home)) {
	var all sync.WaitGroup
	for _, h := range homes {
		all.Go(func() { fn(h) })
	}
	all.Wait()
}
