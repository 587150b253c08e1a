package app

import (
	"context"

	"logstore/pkg/store/fsck"
)

// checkRestore logs a warning if the bucket has only a part of a snapshot. Queries cannot tell which lines are missing.
func (a *App) checkRestore(ctx context.Context) {
	index, _ := a.buckets.Index() // New has opened it.
	// Other parts report a bucket that cannot be read.
	record, _ := (&fsck.Bucket{Index: index}).Restored(ctx)
	if record != nil && !record.HasEnded() {
		a.logger.Warn("restore is unfinished, lines are missing; repeat logstore restore before the store "+
			"receives new lines",
			"snapshot", record.Snapshot)
	}
}
