package home

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"strings"
	"time"

	"logstore/pkg/objstore"
)

const journalSuffix = ".journal"

// journal is what release 0.7.0 keeps about the objects of a store (FORMAT.md).
type journal struct {
	Version int                     `json:"version"`
	Objects map[string]journalEntry `json:"objects"`
}

type journalEntry struct {
	Hash    string `json:"hash"`
	Version int64  `json:"version"`
	Removed int64  `json:"removed,omitempty"`
}

// JournalKey implements Items.
func (o Objects) JournalKey() string { return Prefix + o.Name + journalSuffix }

// WriteJournal implements Items. It keeps the entries of both stores, because a third store may have their objects.
func (o Objects) WriteJournal(ctx context.Context, from, to objstore.Bucket, items map[string]Item) error {
	all := journal{Version: 1, Objects: map[string]journalEntry{}}
	for _, b := range []objstore.Bucket{to, from} {
		body, err := b.Get(ctx, o.JournalKey())
		if err != nil && !errors.Is(err, objstore.ErrNotFound) && !errors.Is(err, objstore.ErrCorrupt) {
			return err
		}
		var one journal
		_ = json.Unmarshal(body, &one) // A damaged journal counts as empty.
		maps.Copy(all.Objects, one.Objects)
	}
	now := time.Now().UnixMilli()
	for key, item := range items {
		all.Objects[key] = journalEntry{Hash: hash(item.Body), Version: max(now, all.Objects[key].Version+1)}
	}
	if len(all.Objects) == 0 {
		return nil
	}
	return writeJSON(ctx, to, o.JournalKey(), all)
}

// isMirror reports whether release 0.7.0 has kept a store alike with the home of its time.
func (h *Home) isMirror(ctx context.Context, b objstore.Bucket) (bool, error) {
	_, err := b.Stat(ctx, h.cfg.Items.JournalKey())
	if errors.Is(err, objstore.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// wasUsed reports whether Loki or an earlier release has had a store without a record as the home. What that store
// lacks has then been removed.
func (h *Home) wasUsed(ctx context.Context, b objstore.Bucket) (bool, error) {
	// Release 0.7.0 fills a new home some seconds after its start, and may have ended in between.
	isJournal := func(o objstore.ObjectInfo) bool { return strings.HasSuffix(o.Key, journalSuffix) }
	switch mirrored, err := exists(ctx, b, Prefix, isJournal); {
	case err != nil:
		return false, err
	case mirrored:
		return h.isMirror(ctx, b)
	}
	if items, err := h.readItems(ctx, b); err != nil || len(items) > 0 {
		return err == nil, err
	}
	isOlder := func(o objstore.ObjectInfo) bool {
		// If the store was down when this process started, other components may have written to it since.
		isOwn := strings.HasPrefix(o.Key, Prefix) || !h.blindSince.IsZero() && !o.ModTime.Before(h.blindSince)
		return !isOwn
	}
	for _, marker := range h.cfg.Markers {
		if found, err := exists(ctx, b, marker, isOlder); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

func exists(ctx context.Context, b objstore.Bucket, prefix string, is func(objstore.ObjectInfo) bool) (bool, error) {
	err := b.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		if is(o) {
			return objstore.ErrExists
		}
		return nil
	})
	if errors.Is(err, objstore.ErrExists) {
		return true, nil
	}
	return false, err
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
