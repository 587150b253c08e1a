//go:build linux

package model

import (
	"context"
	"errors"
	"sync"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
)

// unsyncedObjects knows what a power failure would undo in the directories of buckets.
type unsyncedObjects struct {
	mu sync.Mutex
	// synced has the last synced body of each object that was changed since, or nil if there was no such object.
	synced map[objectID][]byte
}

// syncedDirectory is a bucket in a directory that records its unsynced changes.
type syncedDirectory struct {
	*filesystem.Bucket
	name     string
	unsynced *unsyncedObjects
}

func (d syncedDirectory) change(ctx context.Context, key string, opts []objstore.WriteOption, do func() error) error {
	d.unsynced.mu.Lock()
	defer d.unsynced.mu.Unlock()
	id := objectID{storeDirectory, d.name, key}
	if _, isKnown := d.unsynced.synced[id]; len(opts) == 0 {
		delete(d.unsynced.synced, id)
	} else if !isKnown {
		d.unsynced.synced[id], _ = d.Get(ctx, key)
	}
	return do()
}

func (d syncedDirectory) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	return d.change(ctx, key, opts, func() error { return d.Bucket.Put(ctx, key, body, opts...) })
}

func (d syncedDirectory) Delete(ctx context.Context, key string, opts ...objstore.WriteOption) error {
	return d.change(ctx, key, opts, func() error { return d.Bucket.Delete(ctx, key, opts...) })
}

func (d syncedDirectory) Sync(ctx context.Context) error {
	d.unsynced.mu.Lock()
	defer d.unsynced.mu.Unlock()
	clear(d.unsynced.synced)
	return d.Bucket.Sync(ctx)
}

// dropUnsyncedObjects undoes the unsynced changes of the current bucket. A new object vanishes, or keeps its name
// without its bytes, as on ext4.
func (w *world) dropUnsyncedObjects(dir string) {
	bucket, err := filesystem.New(filesystem.Config{Directory: dir})
	w.unsynced.mu.Lock()
	defer w.unsynced.mu.Unlock()
	for id, body := range w.unsynced.synced {
		if id.bucket != w.bucketName {
			continue
		}
		w.count("unsynced objects dropped")
		if body == nil && w.seed%2 == 1 {
			err = errors.Join(err, bucket.Delete(context.Background(), id.key))
		} else {
			err = errors.Join(err, bucket.Put(context.Background(), id.key, body))
		}
	}
	clear(w.unsynced.synced)
	w.must(err)
}
