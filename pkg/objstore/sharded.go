package objstore

import (
	"context"
	"errors"
	"hash/fnv"
	"strings"
)

// Sharded distributes the objects over several buckets as Loki does: an object is in the bucket with the number
// FNV-1a-32(key) mod len(buckets). The order and number of the buckets determine where the data is and must not
// change.
func Sharded(buckets []Bucket) (Bucket, error) {
	switch len(buckets) {
	case 0:
		return nil, errors.New("at least one bucket is required")
	case 1:
		return buckets[0], nil
	}
	return newSharded(buckets), nil
}

func newSharded(buckets []Bucket) *sharded {
	s := &sharded{buckets: buckets}
	s.routed = func(_ context.Context, key string) (Bucket, string, error) { return buckets[s.home(key)], key, nil }
	return s
}

type sharded struct {
	routed
	buckets []Bucket
}

func (s *sharded) home(key string) int {
	h := fnv.New32a()
	_, _ = h.Write([]byte(key))
	return int(h.Sum32() % uint32(len(s.buckets)))
}

// Name implements Bucket.
func (s *sharded) Name() string {
	names := make([]string, len(s.buckets))
	for i, b := range s.buckets {
		names[i] = b.Name()
	}
	return strings.Join(names, ", ")
}

// UnwrapAll returns the buckets inside.
func (s *sharded) UnwrapAll() []Bucket { return s.buckets }

// List implements Bucket. An object in another bucket than its own cannot be read, so it is not listed.
func (s *sharded) List(ctx context.Context, prefix string, fn func(ObjectInfo) error, opts ...ListOption) error {
	cursors := s.cursors(PageRequest{Prefix: prefix, Options: opts})
	return merge(ctx, cursors, func(c *cursor) string { return c.page.Objects[c.at].Key }, func(c *cursor) error {
		object := c.page.Objects[c.at]
		if s.home(object.Key) != c.number {
			return nil
		}
		return fn(object)
	})
}

// ListDirs implements Bucket.
func (s *sharded) ListDirs(ctx context.Context, prefix string, fn func(dir string) error) error {
	seen := map[string]bool{}
	cursors := s.cursors(PageRequest{Prefix: prefix, Dirs: true})
	return merge(ctx, cursors, func(c *cursor) string { return c.page.Dirs[c.at] }, func(c *cursor) error {
		dir := c.page.Dirs[c.at]
		if seen[dir] {
			return nil
		}
		seen[dir] = true
		return fn(dir)
	})
}

// cursor is a position in a bucket's listing.
type cursor struct {
	pager   Pager
	number  int
	listing PageRequest
	page    Page
	at      int
	last    bool // there is no page after this one
}

func (s *sharded) cursors(l PageRequest) []*cursor {
	cursors := make([]*cursor, len(s.buckets))
	for i, b := range s.buckets {
		cursors[i] = &cursor{pager: pagerOf(b), number: i, listing: l}
	}
	return cursors
}

// ready requests the next page if the cursor is at the end of one, and returns false at the listing's end.
func (c *cursor) ready(ctx context.Context) (bool, error) {
	for c.at == len(c.page.Objects)+len(c.page.Dirs) {
		if c.last {
			return false, nil
		}
		found, err := c.pager.ListPage(ctx, c.listing)
		if err != nil {
			return false, err
		}
		c.page, c.at, c.listing.Token, c.last = found, 0, found.Next, found.Next == ""
	}
	return true, nil
}

// merge visits the entries of all cursors, the smallest key first.
func merge(ctx context.Context, cursors []*cursor, key func(*cursor) string, visit func(*cursor) error) error {
	for {
		var least *cursor
		for _, c := range cursors {
			ok, err := c.ready(ctx)
			if err != nil {
				return err
			}
			if ok && (least == nil || key(c) < key(least)) {
				least = c
			}
		}
		if least == nil {
			return nil
		}
		if err := visit(least); err != nil {
			return err
		}
		least.at++
	}
}
