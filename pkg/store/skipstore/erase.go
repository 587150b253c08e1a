package skipstore

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

const (
	// erasureBatch bounds the objects whose directories an erasure holds in memory.
	erasureBatch = 64
	// rewritesAtOnce bounds the whole objects that an erasure holds in memory.
	rewritesAtOnce = 2
)

// Erasure selects the skip indexes that Erase removes. Its functions are not called concurrently.
type Erasure struct {
	Tenants []string
	// Overlaps reports whether a tenant's chunks in a closed range of nanoseconds are examined.
	Overlaps func(tenant string, first, last int64) bool
	// MaxChunkSpan bounds the time range of a chunk. The key of a bundle only tells when its chunks begin.
	MaxChunkSpan time.Duration
	// Gone returns the examined chunks whose skip indexes must be removed.
	Gone func(ctx context.Context, refs []model.ChunkRef) (map[model.ChunkRef]bool, error)
	// Clean has the keys of the objects that need no examination. Erase adds the objects in which it finds nothing,
	// and drops the keys that it does not list.
	Clean map[string]bool
}

// Erase removes skip indexes and copies from all bundles and shared objects, also if they are disabled. It writes the
// other skip indexes of an object to a new one, and removes the old object at once. A query that still has the old
// object in its list reads the chunks. An object that is damaged or of another version gets no replacement.
func (s *Store) Erase(ctx context.Context, buckets []objstore.Bucket, e *Erasure) error {
	if err := s.FlushBuffer(ctx); err != nil {
		return err
	}

	listed := map[string]bool{}
	for _, in := range buckets {
		objects, err := e.list(ctx, in)
		if err != nil {
			return err
		}
		for i := range objects {
			listed[objects[i].Key()] = true
		}

		objects = slices.DeleteFunc(objects, func(b ListedBundle) bool { return e.Clean[b.Key()] })
		for batch := range slices.Chunk(objects, erasureBatch) {
			if err := s.eraseFrom(ctx, in, batch, e); err != nil {
				return err
			}
		}
	}
	maps.DeleteFunc(e.Clean, func(key string, _ bool) bool { return !listed[key] })
	return nil
}

// list returns the bundles and shared objects that may have examined chunks.
func (e *Erasure) list(ctx context.Context, in objstore.Bucket) ([]ListedBundle, error) {
	var objects []ListedBundle
	for _, tenant := range append(slices.Clip(e.Tenants), SharedTenant) {
		err := in.List(ctx, BundlePrefix+tenant+"/", func(o objstore.ObjectInfo) error {
			if name, ok := ParseBundleKey(o.Key); ok && e.concerns(&name) {
				objects = append(objects, ListedBundle{BundleName: name, Size: o.Size})
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("cannot list skip index bundles in %s: %w", in.Name(), err)
		}
	}
	return objects, nil
}

// concerns reports whether a bundle or a shared object may have examined chunks.
func (e *Erasure) concerns(n *BundleName) bool {
	first, last := model.ChunkRef{From: n.First, Through: n.Last + e.MaxChunkSpan.Milliseconds()}.Bounds()
	if n.Tenant != SharedTenant {
		return e.Overlaps(n.Tenant, first, last)
	}
	return slices.ContainsFunc(e.Tenants, func(tenant string) bool { return e.Overlaps(tenant, first, last) })
}

// examine returns the examined chunks of some objects, by the keys of the objects. An object whose chunks are unknown
// has no entry.
func (e *Erasure) examine(
	ctx context.Context, in objstore.Bucket, objects []ListedBundle,
) (map[string][]model.ChunkRef, error) {
	bundles, err := ExpandShared(ctx, in, objects)
	if err != nil {
		return nil, err
	}
	refs := map[string][]model.ChunkRef{}
	for i := range bundles {
		refs[bundles[i].ObjectKey()] = nil
	}

	bundles = slices.DeleteFunc(bundles, func(b ListedBundle) bool { return !e.concerns(&b.BundleName) })
	rows := make([][]model.ChunkRef, len(bundles))
	err = readEach(ctx, len(bundles), func(ctx context.Context, i int) (err error) {
		rows[i], err = bundles[i].readRefs(ctx, in)
		return err
	})
	if err != nil {
		return nil, err
	}
	for i := range bundles {
		key := bundles[i].ObjectKey()
		if _, known := refs[key]; !known || rows[i] == nil {
			delete(refs, key)
			continue
		}
		for _, ref := range rows[i] {
			if first, last := ref.Bounds(); e.Overlaps(ref.Tenant, first, last) {
				refs[key] = append(refs[key], ref)
			}
		}
	}
	return refs, nil
}

// readRefs returns the chunks in the directory of a bundle of any kind and version, or nil if they are unknown.
func (b *ListedBundle) readRefs(ctx context.Context, in objstore.Bucket) ([]model.ChunkRef, error) {
	if b.HasCopies() {
		_, directory, err := b.readCopies(ctx, in, b.Middle.To)
		if directory == nil {
			return nil, err
		}
		return directory.Refs(), nil
	}
	middle, err := b.readAnyMiddle(ctx, in)
	if directory := b.directoryOf(middle); directory != nil {
		return directory.Refs(), nil
	}
	return nil, err
}

// eraseFrom applies an erasure to some objects.
func (s *Store) eraseFrom(ctx context.Context, in objstore.Bucket, objects []ListedBundle, e *Erasure) error {
	examined, err := e.examine(ctx, in, objects)
	if err != nil {
		return err
	}
	gone, err := e.Gone(ctx, slices.Concat(slices.Collect(maps.Values(examined))...))
	if err != nil {
		return err
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(rewritesAtOnce)
	for i := range objects {
		object := &objects[i]
		refs, known := examined[object.Key()]
		if known && !slices.ContainsFunc(refs, func(ref model.ChunkRef) bool { return gone[ref] }) {
			e.Clean[object.Key()] = true
			continue
		}

		group.Go(func() error {
			if known && object.HasCopies() {
				stays := func(_ int, ref model.ChunkRef) bool { return !gone[ref] }
				_, err := s.MergeCopies(ctx, in, objects[i:i+1], stays)
				return err
			}
			if known && object.isCurrent() {
				if err := s.copyWithout(ctx, in, object, gone); err != nil {
					return err
				}
			}
			if err := in.Delete(ctx, object.Key()); err != nil {
				return fmt.Errorf("cannot remove a skip index bundle: %w", err)
			}
			s.ListAgainOf(object.Table)
			return nil
		})
	}
	return group.Wait()
}

// copyWithout writes the readable skip indexes of a bundle or a shared object again, except for those of some chunks.
func (s *Store) copyWithout(
	ctx context.Context, in objstore.Bucket, object *ListedBundle, gone map[model.ChunkRef]bool,
) error {
	data, err := nilIfGone(object.readRange(ctx, in, skipindex.ByteRange{To: int(object.Size)}))
	if err != nil || int64(len(data)) != object.Size {
		return err
	}
	bundles, err := ExpandShared(ctx, in, []ListedBundle{*object})
	if err != nil {
		return err
	}

	rest := map[bundleGroup]map[model.ChunkRef][]byte{}
	for i := range bundles {
		b := &bundles[i]
		section := data[b.Offset:][:b.Size]
		directory := b.directoryOf(section[b.Middle.From:b.Middle.To])
		if directory == nil {
			continue
		}

		kept := map[model.ChunkRef][]byte{}
		for _, ref := range directory.Refs() {
			if encoded := directory.Object(section, ref); encoded != nil && !gone[ref] {
				kept[ref] = encoded
			}
		}
		if len(kept) > 0 {
			rest[bundleGroup{bundleOwner{in, b.Tenant}, b.Table}] = kept
		}
	}

	switch groups := slices.Collect(maps.Keys(rest)); len(groups) {
	case 0:
		return nil
	case 1:
		return s.writeGroup(ctx, groups[0], rest[groups[0]])
	default:
		return s.writeShared(ctx, groups, rest)
	}
}
