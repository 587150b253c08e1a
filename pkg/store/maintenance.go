package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/skipstore"
)

// OpenChunk reads a chunk from the bucket and bypasses the cache: a scan of all chunks would only evict what queries
// need. The errors are those of a chunk.
func (s *Store) OpenChunk(ctx context.Context, name schema.ChunkName) (*chunk.Chunk, error) {
	object, err := s.object(ctx, name)
	if err == nil {
		var c *chunk.Chunk
		if c, err = chunk.OpenRef(object, name.ChunkRef); err == nil {
			return c, nil
		}
	}
	return nil, fmt.Errorf("cannot read chunk %s: %w", name.Key(), err)
}

// StatChunk returns the size of a chunk's object, and when it was written last by the clock of the bucket.
func (s *Store) StatChunk(ctx context.Context, name schema.ChunkName) (objstore.ObjectInfo, error) {
	o := s.storeOf(name.ChunkRef)
	return o.Bucket.Stat(ctx, o.ChunkKey(name))
}

// ObjectSizes returns the sizes of those chunks that have a skip index, without a request for each.
func (s *Store) ObjectSizes(ctx context.Context, refs []model.ChunkRef) (map[model.ChunkRef]int, error) {
	return s.skipIndexes.ObjectSizes(ctx, refs)
}

// DeleteChunk removes a chunk's object; an absent one is no error. No index may reference it any more. The
// removal is not durable before SyncObjects.
func (s *Store) DeleteChunk(ctx context.Context, name schema.ChunkName) error {
	o := s.storeOf(name.ChunkRef)
	if err := o.Bucket.Delete(ctx, o.ChunkKey(name), objstore.Batched); err != nil {
		return fmt.Errorf("cannot delete chunk %s: %w", name.Key(), err)
	}
	return nil
}

// CopyChunk writes the object of a chunk under the key that chunks of its time have now, next to the one that it has.
func (s *Store) CopyChunk(ctx context.Context, name schema.ChunkName) error {
	object, err := s.object(ctx, name)
	if err != nil {
		return fmt.Errorf("cannot read chunk %s: %w", name.Key(), err)
	}
	_, err = s.PutObject(ctx, name.ChunkRef, object)
	return err
}

// SyncObjects makes all changes of PutObject and DeleteChunk durable.
func (s *Store) SyncObjects(ctx context.Context) error {
	var errs []error
	done := map[objstore.Bucket]bool{}
	for _, o := range s.stores {
		if !done[o.Bucket] {
			done[o.Bucket] = true
			errs = append(errs, objstore.Sync(ctx, o.Bucket))
		}
	}
	return errors.Join(errs...)
}

// EachChunk calls fn with all chunks in the directories of filesystem stores and the bytes that their objects
// occupy there, whether an index references them or not. A copy of a chunk that belongs to another store is left out.
func (s *Store) EachChunk(
	ctx context.Context, fn func(name schema.ChunkName, size int64) error, opts ...objstore.ListOption,
) error {
	done := map[objstore.Bucket]bool{}
	for i, o := range s.stores {
		if done[o.Bucket] || !o.Filesystem {
			continue
		}
		done[o.Bucket] = true
		err := o.Bucket.List(ctx, "", func(info objstore.ObjectInfo) error {
			if strings.HasPrefix(info.Key, s.deps.Periods[i].PathPrefix) {
				return nil
			}
			name, err := schema.ParseChunkPath(info.Key)
			if err != nil || s.storeOf(name.ChunkRef).Bucket != o.Bucket {
				return nil //nolint:nilerr // It is another object.
			}
			return fn(name, cmp.Or(info.Occupied, info.Size))
		}, opts...)
		if err != nil {
			return fmt.Errorf("cannot list chunks in %s: %w", o.Bucket.Name(), err)
		}
	}
	return nil
}

// InDirectory reports whether the chunks of a period are in a filesystem store.
func (s *Store) InDirectory(period int) bool { return s.stores[period].Filesystem }

// EachChunkOf calls fn with all chunk objects of some tenants, which must be in ascending order.
func (s *Store) EachChunkOf(
	ctx context.Context, tenants []string, fn func(schema.ChunkName, objstore.ObjectInfo) error,
	opts ...objstore.ListOption,
) error {
	done := map[objstore.Bucket]bool{}
	for _, o := range s.stores {
		if done[o.Bucket] {
			continue
		}
		done[o.Bucket] = true
		var prefixes []string
		for _, tenant := range tenants {
			prefixes = append(prefixes, tenant+"/")
		}
		if o.Filesystem && len(tenants) > 0 {
			// Old schemas encode the tenant in the name of the file, so one listing has all tenants.
			prefixes = []string{""}
		}
		for _, prefix := range prefixes {
			err := o.Bucket.List(ctx, prefix, func(info objstore.ObjectInfo) error {
				name, err := o.ParseChunkKey(info.Key)
				_, wanted := slices.BinarySearch(tenants, name.Tenant)
				if err != nil || !wanted || s.storeOf(name.ChunkRef).Bucket != o.Bucket {
					return nil //nolint:nilerr // It is another object.
				}
				return fn(name, info)
			}, opts...)
			if err != nil {
				return fmt.Errorf("cannot list chunks in %s: %w", o.Bucket.Name(), err)
			}
		}
	}
	return nil
}

// EraseSkipIndexes removes skip indexes from the bundles in all stores.
func (s *Store) EraseSkipIndexes(ctx context.Context, e *skipstore.Erasure) error {
	var buckets []objstore.Bucket
	for _, o := range s.stores {
		if !slices.Contains(buckets, o.Bucket) {
			buckets = append(buckets, o.Bucket)
		}
	}

	return s.skipIndexes.Erase(ctx, buckets, e)
}

// BuildSkipIndex reads a chunk and builds its skip index. SkipIndexes().FlushBuffer writes it. Errors are those of a
// chunk.
func (s *Store) BuildSkipIndex(ctx context.Context, name schema.ChunkName) error {
	object, err := s.verifiedObject(ctx, name)
	if err != nil {
		return err
	}
	return s.skipIndexes.PutDescribed(ctx, name.ChunkRef, object, nil)
}

// RebuildSkipIndex is BuildSkipIndex, but returns the skip index for SkipIndexes().WriteRebuilt.
func (s *Store) RebuildSkipIndex(ctx context.Context, name schema.ChunkName) ([]byte, error) {
	object, err := s.verifiedObject(ctx, name)
	if err != nil {
		return nil, err
	}
	return s.skipIndexes.Rebuild(ctx, name.ChunkRef, object)
}

// verifiedObject reads the object of a chunk from the bucket, and checks that it is this chunk.
func (s *Store) verifiedObject(ctx context.Context, name schema.ChunkName) ([]byte, error) {
	object, err := s.object(ctx, name)
	if err == nil {
		_, err = chunk.OpenRef(object, name.ChunkRef)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read chunk %s: %w", name.Key(), err)
	}
	return object, nil
}
