package fsck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// Loki writes the index of flushed chunks to a local tsdb file, and uploads that file later. If it is killed between
// the two, the chunks are in the bucket, but in no table there, and its write-ahead log may no longer have their lines.

// concurrentStats bounds the requests that ask whether such chunks exist.
const concurrentStats = 16

// Unindexed returns the chunks of Loki's tsdb files that the bucket has, but not in the table of their file. It sets
// Damage. A chunk that is gone was merged, deleted or expired after an upload of the file.
func (w *LokiWAL) Unindexed(ctx context.Context, b Bucket) (found []Referenced, err error) {
	if b.Dir, err = os.MkdirTemp(b.Dir, "logstore-check-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(b.Dir)

	byDay, damage := w.readIndex(b.Periods)
	var mu sync.Mutex
	for day, chunks := range byDay {
		indexed, err := b.Indexed(ctx, Days{From: day, Through: day}, func(int64, int64) {})
		if err != nil {
			return nil, err
		}
		chunks = slices.DeleteFunc(chunks, func(c Referenced) bool {
			_, isIndexed := ChunkSet{Chunks: indexed}.Find(c.ChunkRef)
			return isIndexed
		})
		err = InParallel(ctx, concurrentStats, chunks, func(ctx context.Context, c Referenced) error {
			objects := b.StoreOf(c.ChunkName)
			_, err := objects.Bucket.Stat(ctx, objects.ChunkKey(c.ChunkName))
			if errors.Is(err, objstore.ErrNotFound) {
				return nil
			}
			mu.Lock()
			defer mu.Unlock()
			found = append(found, c)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	w.Damage = damage
	return found, nil
}

// readIndex returns the chunks of the files that can be read, by the days of their tables, and the first error.
func (w *LokiWAL) readIndex(periods schema.Periods) (byDay map[int64][]Referenced, damage error) {
	byDay = map[int64][]Referenced{}
	for _, path := range w.segments {
		err := errors.New("no period of schema_config has its table")
		if period, day, ok := periods.FindTable(filepath.Base(filepath.Dir(path))); ok {
			err = ScanFile(path, true, "", &periods[period], periods, Visitor{Chunk: func(c Referenced) error {
				byDay[day] = append(byDay[day], c)
				return nil
			}})
		}
		if err != nil {
			damage = cmp.Or(damage, fmt.Errorf("cannot read %s: %w", path, err))
		}
	}
	return byDay, damage
}

// checkIndex is Check for tsdb files.
func (w *LokiWAL) checkIndex(ctx context.Context, b Bucket) error {
	var unindexed []Referenced
	err := w.Damage
	if err == nil {
		unindexed, err = w.Unindexed(ctx, b)
	}
	if err = cmp.Or(err, w.Damage); err != nil {
		return fmt.Errorf("%s contains index files written by Loki, which may have chunks that the bucket's index "+
			"lacks: %w. To upload them, run Loki once more, and stop it", w.Dir, err)
	}
	if len(unindexed) > 0 {
		return fmt.Errorf("%s contains index files written by Loki: the bucket's index lacks %d of their chunks. "+
			"Keep the files until the store has started, and has read them", w.Dir, len(unindexed))
	}
	return nil
}
