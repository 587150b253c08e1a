package fsck

import (
	"context"
	"errors"
	"fmt"

	"logstore/pkg/format/snapshot"
)

// ErrUnfinishedRestore is wrapped by the error for a bucket whose restore was interrupted, or is still running.
var ErrUnfinishedRestore = errors.New("the restore has not finished, so lines are missing")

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
	return nil, fmt.Errorf("%s has a part of snapshot %s: %w", b.NewestIndex().Name(), record.Snapshot,
		ErrUnfinishedRestore)
}
