package home

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/foreign"
	"logstore/pkg/objstore"
)

// Item is the unit of state that is carried as a whole.
type Item struct {
	Body []byte
	// Changed is when the item was last written in its store.
	Changed time.Time
	// Fixed is set for an item that a merge may add or remove, but must not replace.
	Fixed bool
}

// Items reads and writes the items of one kind in any store.
type Items interface {
	// Read returns all items by their keys.
	Read(ctx context.Context, b objstore.Bucket) (map[string]Item, error)
	// Write stores items durably, and removes those with the other keys.
	Write(ctx context.Context, b objstore.Bucket, put map[string]Item, remove []string) error
	// Add stores items durably in a home that other members change at the same time.
	Add(ctx context.Context, b objstore.Bucket, items map[string]Item) error
	// JournalKey is the key of an object that a store has once release 0.7.0 has mirrored the items there.
	JournalKey() string
}

// Objects are the Items of a kind whose items are plain objects.
type Objects struct {
	// Name is Config.Name.
	Name string
	// Prefix is the beginning of the keys. Owns selects among these keys; nil selects all but the files of other
	// programs.
	Prefix string
	Owns   func(key string) bool
	// Fixed is Item.Fixed.
	Fixed bool
	// NotesPrefix precedes the keys of the notes on objects that came from a member's directory. It may be empty.
	NotesPrefix string
}

// concurrentRequests is the number of objects that are read or written at a time.
const concurrentRequests = 16

// Read implements Items.
func (o Objects) Read(ctx context.Context, b objstore.Bucket) (map[string]Item, error) {
	var mu sync.Mutex
	items := map[string]Item{}
	var reads errgroup.Group
	reads.SetLimit(concurrentRequests)
	err := b.List(ctx, o.Prefix, func(info objstore.ObjectInfo) error {
		if foreign.IsFile(info.Key) || o.Owns != nil && !o.Owns(info.Key) {
			return nil
		}
		reads.Go(func() error {
			body, err := b.Get(ctx, info.Key)
			if errors.Is(err, objstore.ErrNotFound) {
				return nil
			}
			mu.Lock()
			defer mu.Unlock()
			items[info.Key] = Item{Body: body, Changed: info.ModTime, Fixed: o.Fixed}
			return err
		})
		return nil
	})
	return items, errors.Join(err, reads.Wait())
}

// Write implements Items.
func (o Objects) Write(ctx context.Context, b objstore.Bucket, put map[string]Item, remove []string) error {
	var writes errgroup.Group
	writes.SetLimit(concurrentRequests)
	for key, item := range put {
		writes.Go(func() error { return b.Put(ctx, key, item.Body) })
	}
	for _, key := range remove {
		writes.Go(func() error { return b.Delete(ctx, key) })
	}
	return writes.Wait()
}

// Add implements Items.
func (o Objects) Add(ctx context.Context, b objstore.Bucket, items map[string]Item) error {
	return o.Write(ctx, b, items, nil)
}

// changes turn the items of a store into other ones.
type changes struct {
	put    map[string]Item
	remove []string
}

// replacement returns the changes that make the target equal to the source.
func replacement(source, target map[string]Item) changes {
	c := changes{put: maps.Clone(source)}
	for key, old := range target {
		if item, ok := source[key]; !ok {
			c.remove = append(c.remove, key)
		} else if bytes.Equal(item.Body, old.Body) {
			delete(c.put, key)
		}
	}
	return c
}

// merge returns the changes that the source has had since an earlier merge, at which it had items with the hashes in
// base. If both sides have changed an item, the later write wins, and a removal loses.
func merge(source, target map[string]Item, base map[string]string) changes {
	c := changes{put: map[string]Item{}}
	for key, item := range source {
		old, exists := target[key]
		if item.hash() == base[key] || exists && item.hash() == old.hash() {
			continue
		}
		if !exists || old.hash() == base[key] || item.Changed.After(old.Changed) {
			c.put[key] = item
		}
	}
	for _, key := range slices.Sorted(maps.Keys(target)) {
		if _, exists := source[key]; !exists && target[key].hash() == base[key] {
			c.remove = append(c.remove, key)
		}
	}
	return c
}

// hash identifies a version of an item. All versions of a fixed item count as one.
func (i Item) hash() string {
	if i.Fixed {
		return "fixed"
	}
	return hash(i.Body)
}

func hashes(items map[string]Item) map[string]string {
	byKey := map[string]string{}
	for key, item := range items {
		byKey[key] = item.hash()
	}
	return byKey
}

func (h *Home) readItems(ctx context.Context, b objstore.Bucket) (map[string]Item, error) {
	items, err := h.cfg.Items.Read(ctx, b)
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", b.Name(), err)
	}
	return items, nil
}

func (h *Home) apply(ctx context.Context, b objstore.Bucket, c changes) error {
	if len(c.put)+len(c.remove) == 0 {
		return nil
	}
	if err := h.cfg.Items.Write(ctx, b, c.put, c.remove); err != nil {
		return fmt.Errorf("cannot write to %s: %w", b.Name(), err)
	}
	return nil
}
