package skipstore

import (
	"bytes"
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/objstore"
)

// Rules and dashboards on all members need the skip indexes of new chunks at once, each query other ranges of them. So
// a member also writes its bundles to the shared cache, as it does its chunks. A bundle is cut into slices of one size,
// so that any range can be found. The key of a bundle is never used for other bytes.

// Cache is a cache that all members share. The result of Get must not be changed, and Put owns its value.
type Cache interface {
	Get(ctx context.Context, key string) (value []byte, ok bool)
	Put(ctx context.Context, key string, value []byte)
}

const (
	// sliceBytes is the size of all slices of an object but the last.
	sliceBytes = 64 << 10
	// slicesAtOnce bounds the concurrent reads of one range. The cache joins them into batches.
	slicesAtOnce = 64
)

func sliceKey(objectKey string, slice int) string { return fmt.Sprintf("%s#%d", objectKey, slice) }

// upload writes a bundle or a shared object of this member to the bucket, and then to the shared cache.
func (s *Store) upload(ctx context.Context, to objstore.Bucket, key string, data []byte) error {
	if err := to.Put(ctx, key, data); err != nil {
		return err
	}
	for from := 0; s.shared != nil && from < len(data); from += sliceBytes {
		s.shared.Put(ctx, sliceKey(key, from/sliceBytes), bytes.Clone(data[from:min(from+sliceBytes, len(data))]))
	}
	return nil
}

// cachedRange returns a range of a bundle from the shared cache, or nil if any of its slices is missing. Merged bundles
// are never in that cache.
func (s *Store) cachedRange(ctx context.Context, info *bundleInfo, r skipindex.ByteRange) []byte {
	if s.shared == nil || info.generation > 0 {
		return nil
	}
	key, from, to := info.ObjectKey(), int(info.Offset)+r.From, int(info.Offset)+r.To
	data := make([]byte, r.Len())
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(slicesAtOnce)
	for start := from - from%sliceBytes; start < to; start += sliceBytes {
		group.Go(func() error {
			slice, _ := s.shared.Get(ctx, sliceKey(key, start/sliceBytes))
			if len(slice) < min(to-start, sliceBytes) {
				return objstore.ErrNotFound
			}
			first, end := max(from, start), min(to, start+sliceBytes)
			copy(data[first-from:], slice[first-start:end-start])
			return nil
		})
	}
	if group.Wait() != nil {
		return nil
	}
	return data
}
