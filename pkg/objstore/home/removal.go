package home

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"logstore/pkg/objstore"
)

// A client that is told that an item is deleted, or absent, must not find it again. The store that a member reads
// cannot promise that while the home is in doubt, or while a peer has the item in a directory of its own. A bucket
// that is no Home has neither problem.

// ErrNotShared is matched by the error for an item that only another member can remove.
var ErrNotShared = errors.New("the members do not share their state")

// NotShared returns an ErrNotShared that names the members with the item.
func NotShared(holders ...string) error {
	return fmt.Errorf("%w, and this is still stored by %s: send the request there",
		ErrNotShared, strings.Join(holders, ", "))
}

// CheckSettled returns ErrUnsettled with the reason if the state may be in another store than the one that b reads.
// Like a write, it waits for a move, and finds a move that this member has missed.
func CheckSettled(ctx context.Context, b objstore.Bucket) error {
	h, ok := b.(*Home)
	if !ok {
		return nil
	}
	inDoubt := func(at *position) bool { return at.doubt != nil }
	return h.writeUnless(ctx, inDoubt, func(objstore.Bucket) error { return nil })
}

// CheckGone returns ErrNotShared if b reads a directory, and a peer that does not share it has an item. key is as for
// Home.Has. Peers that do not answer refuse nothing, since most directories are shared.
func CheckGone(ctx context.Context, b objstore.Bucket, key string) error {
	h, ok := b.(*Home)
	if !ok || !objstore.IsDirectory(h) {
		return nil
	}
	if c := h.cluster.Load(); c != nil && c.Holders != nil {
		if holders := c.Holders(ctx, h, key); len(holders) > 0 {
			return NotShared(holders...)
		}
	}
	return nil
}

// Has reports whether the store that this member reads has an item. A key that ends with a slash stands for all items
// below it.
func (h *Home) Has(ctx context.Context, key string) (bool, error) {
	items, err := h.readItems(ctx, h)
	for own := range items {
		if own == key || strings.HasSuffix(key, "/") && strings.HasPrefix(own, key) {
			return true, nil
		}
	}
	return false, err
}
