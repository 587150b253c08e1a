package store

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/failpoint"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

var pointPut = failpoint.New("store/put", "a chunk is uploaded, but the write is not yet confirmed")

// PutChunk stores a chunk: its object, then its index rows. lbls are the stream's labels without __name__. When it
// returns nil, queries find the chunk. Repeating it is harmless.
func (s *Store) PutChunk(ctx context.Context, ref model.ChunkRef, object []byte, lbls labels.Labels) error {
	if _, err := s.PutObject(ctx, ref, object); err != nil {
		return err
	}
	e := schema.IndexEntry{Ref: ref, Labels: lbls}
	if c, err := chunk.OpenRef(object, ref); err == nil {
		e.KB, e.Entries = c.IndexSize()
	}
	return s.PutIndex(ctx, []schema.IndexEntry{e})
}

// PutObject writes a chunk's object alone, and reports whether it did: another replica may have written the same. The
// chunk is not found before PutIndex, nor durable before SyncObjects.
// The object's bytes are not retained.
func (s *Store) PutObject(ctx context.Context, ref model.ChunkRef, object []byte) (written bool, err error) {
	c := schema.ChunkName{ChunkRef: ref, Layout: s.deps.Periods.LayoutOf(ref.From)}
	o := s.storeOf(ref)
	if s.alreadyWritten(ctx, o, c, len(object)) {
		s.metrics.duplicates.Inc()
		s.metrics.deduped.Inc()
		return false, nil
	}
	if err := o.Bucket.Put(ctx, o.ChunkKey(c), object, objstore.Batched); err != nil {
		return false, fmt.Errorf("cannot write chunk %s to %s: %w", c.Key(), o.Bucket.Name(), err)
	}
	if s.deps.Written != nil && !s.deps.Replicated {
		s.deps.Written.Put(ctx, c.Key(), writtenMark)
	}
	if err := pointPut.Hit(); err != nil {
		return false, err
	}
	s.metrics.chunksStored.WithLabelValues(ref.Tenant).Inc()
	s.metrics.bytesStored.WithLabelValues(ref.Tenant).Add(float64(len(object)))
	if s.deps.CacheWritten {
		s.deps.Cache.Put(ctx, c.Key(), bytes.Clone(object))
	}
	return true, nil
}

// writtenMark is the value in the cache of written objects; only its presence matters.
var writtenMark = []byte{1}

// alreadyWritten reports whether another replica has written the object. Only the bucket can say that: an object in the
// cache may have been deleted since, and a cache that is late or down lacks objects that exist. So with replicas the
// bucket is queried each time, which costs less than a write, and without replicas after a hit in the cache.
//
// Index rows are written in any case, for those of the other replica may still be on its disk alone. An old object is
// written again: the compactor may be about to remove it, and spares those that are new.
func (s *Store) alreadyWritten(ctx context.Context, o ObjectStore, c schema.ChunkName, size int) bool {
	if !s.deps.Replicated {
		if s.deps.Written == nil {
			return false
		}
		if _, ok := s.deps.Written.Get(ctx, c.Key()); !ok {
			return false
		}
	}
	info, err := o.Bucket.Stat(ctx, o.ChunkKey(c))
	return err == nil && info.Size == int64(size) && time.Since(info.ModTime) < s.reuseFor()
}

// replicaDelay is the time within which the replicas of a chunk mostly write it.
const replicaDelay = 30 * time.Minute

// reuseFor returns the age up to which an object is not written again.
func (s *Store) reuseFor() time.Duration {
	return min(replicaDelay, cmp.Or(s.deps.ReuseFor, replicaDelay))
}

// PutIndex writes the index rows of chunks whose objects are in the bucket. Many chunks in one call cost far less than
// many calls: a flush should gather them, a few thousand at a time. When it returns nil, queries find all of them.
// Repeating it is harmless.
func (s *Store) PutIndex(ctx context.Context, entries []schema.IndexEntry) error {
	if len(entries) == 0 {
		return nil
	}
	// A directory may hold objects in memory until it is synced. They are durable before their rows are.
	if err := s.SyncObjects(ctx); err != nil {
		return fmt.Errorf("cannot index chunks (%d in the batch): %w", len(entries), err)
	}
	if err := s.deps.Index.Put(ctx, entries); err != nil {
		return fmt.Errorf("cannot index chunks (%d in the batch): %w", len(entries), err)
	}
	return nil
}
