package store

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/mapped"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

const (
	// restoreTimeout bounds RestoreSkipIndexes, because the upload of index files waits for it.
	restoreTimeout = 20 * time.Second
	// restoreReaders bounds the chunks that it reads at once.
	restoreReaders = 8
)

// RestoreSkipIndexes builds the skip indexes that the bucket lacks for some chunks, and returns their number. A process
// that is killed loses those of its latest chunks. SkipIndexes().FlushBuffer writes them.
//
// It must be called before the index rows of the chunks are uploaded. Until then no delete request can replace a chunk,
// so a skip index cannot outlast the lines that it describes. What is left out is built after the end of the day.
func (s *Store) RestoreSkipIndexes(ctx context.Context, names []schema.ChunkName) (int, error) {
	if !s.skipIndexes.Enabled() {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, restoreTimeout)
	defer cancel()
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)

	// A chunk has rows in the table of each of its days.
	var refs []model.ChunkRef
	byRef := make(map[model.ChunkRef]schema.ChunkName, len(names))
	for _, name := range names {
		if _, repeated := byRef[name.ChunkRef]; !repeated {
			byRef[name.ChunkRef], refs = name, append(refs, name.ChunkRef)
		}
	}
	var pins mapped.Pins
	defer pins.Release()
	found := s.skipIndexes.ReadAll(ctx, &pins, refs, 0)

	var built atomic.Int64
	readers, ctx := errgroup.WithContext(ctx)
	readers.SetLimit(restoreReaders)
	for i, ref := range refs {
		if found[i] != nil {
			continue
		}
		readers.Go(func() error {
			err := ctx.Err()
			if err == nil {
				err = s.BuildSkipIndex(ctx, byRef[ref])
			}
			if err == nil {
				built.Add(1)
			}
			if isLost(err) {
				return nil // Queries report the chunk.
			}
			return err
		})
	}
	err := readers.Wait()
	return int(built.Load()), err
}
