package home

import (
	"cmp"
	"context"
	"errors"
	"time"

	"logstore/pkg/objstore"
)

// JournalKey implements Items.
func (o Objects) JournalKey() string { return Prefix + o.Name + ".journal" }

// isMirror reports whether release 0.7.0 has kept a store alike with the home of its time.
func (h *Home) isMirror(ctx context.Context, b objstore.Bucket) (bool, error) {
	_, err := b.Stat(ctx, h.cfg.Items.JournalKey())
	if errors.Is(err, objstore.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// copyNote says which version of an object has come from the directory of a member (../../ruler/FORMAT.md).
type copyNote struct {
	Version int       `json:"version"`
	Written time.Time `json:"written"`
}

// addFromDirectory adds the items of a member's directory to a store. Several members may have the same item. The
// version that was written last wins, and does not come back once it has been removed from the store.
func (h *Home) addFromDirectory(ctx context.Context, to objstore.Bucket, prefix string, items map[string]Item) error {
	for key, item := range items {
		var last copyNote
		if err := h.readJSON(ctx, to, prefix+key, &last); err != nil {
			return err
		}
		there, err := to.Stat(ctx, key)
		if err != nil && !errors.Is(err, objstore.ErrNotFound) {
			return err
		}
		if !item.Changed.After(cmp.Or(last.Written, there.ModTime)) {
			continue
		}
		if err := to.Put(ctx, key, item.Body); err != nil {
			return err
		}
		if err := writeJSON(ctx, to, prefix+key, copyNote{Version: 1, Written: item.Changed}); err != nil {
			return err
		}
	}
	return nil
}
