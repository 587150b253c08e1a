package backup

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"logstore/pkg/format/snapshot"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/store/fsck"
)

// rotate prunes the destination after the new snapshot was written.
func (r *run) rotate(ctx context.Context) error {
	r.chunks.clear(needed)
	return r.prune(ctx, r.Keep-1, r.snap.Lost)
}

// free prunes the destination without a new snapshot. It spares the chunks that the store has, because an interrupted
// run may have copied them for the next snapshot.
func (r *run) free(ctx context.Context) error {
	r.chunks.clear(current | needed)
	var lost []snapshot.LostDay
	if len(r.snapshots) > r.Keep {
		newest, err := r.To.read(ctx, r.snapshots[len(r.snapshots)-1], r.chunks.marker(current))
		if err != nil {
			return err
		}
		if lost, err = r.findLostDays(ctx, newest); err != nil {
			return err
		}
	}
	lost = r.giveUpIfAccepted(lost)
	markNeeded := r.chunks.marker(needed)
	err := r.From.EachTable(ctx, fsck.AllDays, nil, func(c *fsck.Contents) error {
		for _, name := range c.Chunks {
			markNeeded(snapshot.Chunk{ChunkRef: name.ChunkRef})
		}
		return nil
	})
	if err != nil {
		return err
	}
	return r.prune(ctx, r.Keep, lost)
}

// giveUpIfAccepted returns the lost days whose snapshots are to be held.
func (r *run) giveUpIfAccepted(lost []snapshot.LostDay) []snapshot.LostDay {
	if !r.AcceptLoss {
		return lost
	}
	for _, day := range lost {
		if !slices.Contains(r.result.GivenUp, day) {
			r.result.GivenUp = append(r.result.GivenUp, day)
		}
	}
	return nil
}

// freeWithoutLease frees a destination that may be too full even for a lease, and reports whether it has removed a
// snapshot. A backup that begins meanwhile needs only the chunks that the store has, and free spares these.
func (r *run) freeWithoutLease(ctx context.Context) bool {
	if r.survey(ctx) == nil && len(r.snapshots) > r.Keep && r.To.isIdle(ctx) {
		_ = r.free(ctx) // The caller reports why it has no lease.
	}
	return len(r.result.RemovedSnapshots) > 0
}

// prune removes the earlier snapshots, except for the newest ones and those that have lost days. Then it removes the
// chunks that are not marked as needed, and that no remaining snapshot has. The run's own snapshot counts even if its
// write has failed, because the object may have arrived all the same. The candidates come from a listing, so a run also
// removes what an interrupted one has left.
func (r *run) prune(ctx context.Context, newest int, lost []snapshot.LostDay) error {
	var expired []string
	for i, name := range r.snapshots {
		isHeld := slices.ContainsFunc(lost, func(day snapshot.LostDay) bool { return day.Snapshot == name })
		if !isHeld && i < len(r.snapshots)-newest {
			expired = append(expired, name)
			continue
		}
		_, err := r.To.read(ctx, name, r.chunks.marker(needed))
		if errors.Is(err, snapshot.ErrDamaged) {
			return fmt.Errorf("%w; remove the file %s to discard that snapshot", err, snapshotKey(name))
		}
		if err != nil {
			return err
		}
	}
	if isRead, err := r.isBeingRead(ctx); isRead || err != nil {
		return err
	}

	for _, name := range expired {
		if err := r.remove(ctx, snapshotKey(name)); err != nil {
			return err
		}
		r.snapshots = slices.DeleteFunc(r.snapshots, func(other string) bool { return other == name })
		r.result.RemovedSnapshots = append(r.result.RemovedSnapshots, name)
	}
	isUnneeded := func(e *entry) bool { return e.has(stored) && !e.has(needed) && !e.isInSnapshot() }
	for _, day := range r.chunks.sortedDays() {
		unneeded := r.chunks.where(day, isUnneeded)
		err := fsck.InParallel(ctx, r.Parallel, unneeded, func(ctx context.Context, e *entry) error {
			e.flags &^= stored | sound // A request that fails may still remove the object.
			return r.remove(ctx, r.To.keyOf(e.Chunk), objstore.Batched)
		})
		if err != nil {
			return err
		}
		r.result.RemovedChunks += len(unneeded)
	}
	if r.result.RemovedChunks == 0 {
		return nil
	}
	return objstore.Sync(ctx, r.To.bucket)
}

// isBeingRead reports whether a restore or a verification holds a lease.
func (r *run) isBeingRead(ctx context.Context) (bool, error) {
	if r.lease == nil {
		return !r.To.isIdle(ctx), nil
	}
	readers, err := r.lease.rivals(ctx, readingSuffix)
	if len(readers) > 0 {
		r.Notef("nothing is removed from the backup this time, because a restore or a verification on %s is reading it",
			readers[0].host)
	}
	return len(readers) > 0, err
}

// removeTemporaryFiles removes the half-written files that a killed run has left in a directory. They may have lines
// that were deleted since.
func (r *run) removeTemporaryFiles() error {
	if r.To.directory == "" {
		return nil
	}
	for _, prefix := range []string{chunksPrefix, snapshotsPrefix} {
		if err := filesystem.RemoveTemporaryFiles(filepath.Join(r.To.directory, prefix)); err != nil {
			return fmt.Errorf("cannot remove the files of an interrupted run: %w", err)
		}
	}
	return nil
}

// remove deletes an object, unless another run may have begun. The timeout ends its retries before the lease expires.
func (r *run) remove(ctx context.Context, key string, opts ...objstore.WriteOption) error {
	ctx, cancel := context.WithTimeout(ctx, leaseTTL/4)
	defer cancel()
	if r.lease != nil {
		if err := r.lease.check(); err != nil {
			return err
		}
	}
	return r.To.bucket.Delete(ctx, key, opts...)
}
