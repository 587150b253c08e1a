package fsck

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
)

// ErrUnfinishedRestore is wrapped by the error for a bucket whose restore was interrupted, or is still running.
var ErrUnfinishedRestore = errors.New("the restore has not finished, so lines are missing")

// RestoredFiles is a part of the name of each index file that a restore uploads.
const RestoredFiles = "restored"

// Restored returns the record of the restore that has filled the bucket, or nil.
func (b *Bucket) Restored(ctx context.Context) (*snapshot.Restore, error) {
	return FindRecord[snapshot.Restore](ctx, b, snapshot.RestoreKey)
}

// FinishedRestore is Restored for a bucket that is to be copied. It fails if the restore has not finished.
func (b *Bucket) FinishedRestore(ctx context.Context) (*snapshot.Restore, error) {
	record, err := b.Restored(ctx)
	if record == nil || record.HasEnded() {
		return record, err
	}
	// Release 0.11.0 left the same record after a restore that had to leave out a chunk. It wrote the index last.
	if record.Ended == nil {
		if tables, err := b.Tables(ctx, AllDays); err != nil || len(tables) > 0 {
			return record, err
		}
	}
	return nil, fmt.Errorf("%s contains a partial restore of snapshot %s: %w", b.NewestIndex().Name(), record.Snapshot,
		ErrUnfinishedRestore)
}

// isByNoIngester reports whether a name is that of an index file which a command or the compactor has uploaded.
var isByNoIngester = regexp.MustCompile(RestoredFiles + `|migrated|rebuilt|reclaimed|compactor`).MatchString

// HasOutgrown reports whether a store has taken new lines since a restore has filled its bucket. Its state is then its
// own, and no longer that of the snapshot.
func (b *Bucket) HasOutgrown(ctx context.Context, restored *snapshot.Restore) (bool, error) {
	tables, err := b.Tables(ctx, AllDays)
	if err != nil {
		return false, err
	}
	for _, t := range tables {
		if slices.ContainsFunc(t.Files, func(f File) bool { return !isByNoIngester(f.Name) }) {
			return true, nil
		}
	}

	// The compactor replaces the files of ingesters, but also those of the restore.
	newest, hasOutgrown := restored.Newest, false
	if started, err := time.Parse(snapshot.NameLayout, restored.Snapshot); newest == 0 && err == nil {
		newest = started.UnixMilli()
	}
	isOwn := func(f *File) bool { return !strings.Contains(f.Name, RestoredFiles) }
	err = b.EachTable(ctx, Days{schema.Day(newest), AllDays.Through}, nil, func(c *Contents) error {
		hasOutgrown = hasOutgrown || slices.ContainsFunc(c.Chunks, func(name schema.ChunkName) bool {
			return name.Through > newest && slices.ContainsFunc(c.FilesOf[name.ChunkRef], isOwn)
		})
		return nil
	})
	return hasOutgrown, err
}
