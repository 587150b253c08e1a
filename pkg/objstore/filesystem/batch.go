package filesystem

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"logstore/pkg/objstore"
)

// maxBatch bounds the memory for the paths of a batch. The change that reaches it syncs the batch.
const maxBatch = 1 << 16

// addToBatch remembers a changed file for Sync, if its caller will rely on that.
func (b *Bucket) addToBatch(ctx context.Context, path string, opts []objstore.WriteOption) error {
	if !slices.Contains(opts, objstore.Batched) {
		return nil
	}
	b.mu.Lock()
	b.batch[path] = b.temps.Add(1)
	isFull := len(b.batch)%maxBatch == 0
	b.mu.Unlock()
	if isFull {
		return b.Sync(ctx)
	}
	return nil
}

// Sync returns when all earlier changes with objstore.Batched are on the disk. If the system can, it syncs the whole
// file system with one call. A path stays in the batch until it is synced, so that concurrent calls wait for it, too.
func (b *Bucket) Sync(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	b.mu.Lock()
	batch := maps.Clone(b.batch)
	b.mu.Unlock()
	err := b.syncFilesystem(b.root)
	if errors.Is(err, errors.ErrUnsupported) {
		err = b.syncFiles(slices.Collect(maps.Keys(batch)))
	}
	if err != nil {
		return fmt.Errorf("cannot sync the filesystem store: %w", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.batch, func(path string, change uint64) bool { return batch[path] == change })
	return nil
}

// syncFiles makes files and their names durable, or their removal.
func (b *Bucket) syncFiles(paths []string) error {
	for _, path := range paths {
		file, err := openObject(path, os.O_RDONLY)
		if err == nil {
			err = cmp.Or(file.Sync(), file.Close())
		}
		if ignoreAbsent(err) != nil {
			return err
		}
	}
	return b.syncDirectories(paths...)
}
