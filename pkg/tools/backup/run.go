package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"logstore/internal/diskbudget"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
	"logstore/pkg/store/fsck"
)

// Config has the settings of a backup.
type Config struct {
	// Keep is the number of snapshots that stay, apart from the held ones. It is at least 1.
	Keep     int
	Parallel int
	// Existing refuses to begin a new backup.
	Existing bool
	// AcceptLoss gives up the lost days, so that no snapshot is held.
	AcceptLoss bool
	// Flushed is set if all members have flushed their lines.
	Flushed bool
	// StoreRuns is set if the store is known to run, and so is going to index its newest chunks.
	StoreRuns bool
	// Retention is the policy in the store's configuration. A bucket of Loki has no record of it.
	Retention retention.Policy
}

// Deps are the dependencies of a backup.
type Deps struct {
	From *fsck.Store
	To   *Set
	// Room returns the bytes that the backup may add to its disk. It is nil if there is no such bound.
	Room func() (int64, error)
	fsck.Reporter
}

// Result is the result of a backup.
type Result struct {
	Summary
	// NewBackup is set if the destination was empty.
	NewBackup        bool     `json:"new_backup,omitempty"`
	Copied           int64    `json:"copied"`
	CopiedBytes      int64    `json:"copied_bytes"`
	RemovedSnapshots []string `json:"removed_snapshots,omitempty"`
	RemovedChunks    int      `json:"removed_chunks"`
	// GivenUp are the lost days that Config.AcceptLoss has given up.
	GivenUp []snapshot.LostDay `json:"given_up_days,omitempty"`
	// LeftBehind are the store's chunks that its index lacks, and so the snapshot. A flush uploads the index, so a run
	// with Config.Flushed does not look for them.
	LeftBehind []fsck.LeftBehind `json:"left_behind,omitempty"`
	// Unchecked counts further chunks that the index lacks, whose lines were not compared with the snapshot.
	Unchecked int `json:"unchecked,omitempty"`
	// Failures are the errors that have not prevented the snapshot.
	Failures []string `json:"failures,omitempty"`
}

// errNotWritten is matched by the error of a destination that has not taken an object, and so may be full.
var errNotWritten = errors.New("not written")

// run writes one snapshot. The order of its steps makes it safe to interrupt:
//
//  1. It takes the lease of the destination.
//  2. If the destination has more snapshots than it is to keep, it removes the oldest ones.
//  3. It reads the state, and only then the index. So a delete request that the snapshot has as processed has left the
//     index already. One that is processed later is pending in the snapshot, and hides its lines after a restore.
//  4. It copies the chunks that the destination lacks, and syncs them.
//  5. It looks for lost days, and writes the snapshot, which is a single object and names them.
//  6. It removes the oldest snapshots unless they are held, and then the chunks that no snapshot needs.
type run struct {
	Config
	Deps

	// lease is nil while the run frees a destination that is too full for it.
	lease *lease
	// snapshots are the names of the earlier snapshots, oldest first.
	snapshots []string
	chunks    *inventory
	snap      snapshot.Snapshot
	result    Result
}

// Run writes a snapshot of a store, and removes old ones. The result is never nil. After an error it says what was
// removed, and which days are lost.
func Run(ctx context.Context, cfg Config, deps Deps) (*Result, error) {
	r := &run{Config: cfg, Deps: deps}
	err := r.withLease(ctx, r.backUp)
	if diskbudget.IsFull(err) {
		err = fmt.Errorf("%w; the earlier snapshots are intact: free some space or keep fewer snapshots, and run the "+
			"backup again", err)
	}
	return &r.result, err
}

// withLease calls fn while the run is the only writer of a destination that belongs to its store.
func (r *run) withLease(ctx context.Context, fn func(context.Context) error) error {
	// A wrong destination does not even get a lease.
	me, err := r.identify(ctx)
	if err != nil {
		return err
	}
	there, err := r.checkOwner(ctx, me)
	if err != nil {
		return err
	}
	// An empty store, such as that of a wrong configuration, must not become the owner.
	if there == nil {
		if tables, err := r.From.Tables(ctx, fsck.AllDays); err != nil || len(tables) == 0 {
			return cmp.Or(err, EmptySource(ctx, r.From.Bucket))
		}
	}
	r.lease, err = r.To.takeLease(ctx, writingSuffix)
	if err != nil && there != nil && r.freeWithoutLease(ctx) {
		r.lease, err = r.To.takeLease(ctx, writingSuffix)
	}
	if err != nil {
		return err
	}
	defer func() {
		if err := r.lease.release(); err != nil {
			r.Notef("%v; without permission to delete in %s, the backup cannot remove old snapshots or deleted lines",
				err, r.To.Name())
		}
	}()
	err = r.lease.awaitTurn(ctx, func(host string) {
		r.Notef("another backup, started on host %s, is running or was interrupted: waiting up to %s to find out",
			host, leaseTTL)
	})
	if err != nil {
		return err
	}
	if err := r.claim(ctx, me); err != nil {
		return err
	}
	return fn(ctx)
}

func (r *run) backUp(ctx context.Context) error {
	if err := r.removeTemporaryFiles(); err != nil {
		return err
	}
	if err := r.survey(ctx); err != nil {
		return err
	}
	notes, err := r.To.readDamageNotes(ctx, r.chunks)
	if err != nil {
		return err
	}
	if len(r.snapshots) > r.Keep {
		_ = r.free(ctx) // The pruning after the snapshot reports what lasts.
	}

	err = r.writeSnapshot(ctx)
	if errors.Is(err, errNotWritten) {
		_ = r.free(ctx) // Earlier runs may have filled the destination with chunks that the store no longer has.
	}
	if err != nil {
		return err
	}
	for _, key := range notes {
		_ = r.remove(ctx, key) // A note that stays costs the next run some reads.
	}
	if !r.Flushed {
		audited, err := r.leftBehind(ctx)
		if err != nil {
			r.Notef("cannot tell whether the store has chunks that its index lacks, as after a crash: %v", err)
		}
		r.result.LeftBehind, r.result.Unchecked = audited.LeftBehind, audited.Unchecked
	}
	if err := r.rotate(ctx); err != nil {
		r.result.Failures = append(r.result.Failures, "cannot remove old snapshots and chunks: "+err.Error())
	}
	return nil
}

// survey lists the snapshots and the chunks of the destination.
func (r *run) survey(ctx context.Context) (err error) {
	if r.snapshots, err = r.To.names(ctx); err != nil {
		return err
	}
	r.chunks, err = r.To.list(ctx)
	return err
}

func (r *run) writeSnapshot(ctx context.Context) error {
	if err := r.checkRoom(ctx); err != nil {
		return err
	}
	r.snap = snapshot.Snapshot{Version: snapshot.Version, Started: time.Now().UTC(), Flushed: r.Flushed, Compared: true}
	if err := r.readState(ctx); err != nil {
		return err
	}
	c, err := r.newCopier(ctx)
	if err != nil {
		return err
	}
	if err := c.copyAll(ctx); err != nil {
		return err
	}

	r.chunks.clear(current)
	for e := range r.chunks.all() {
		if e.isInSnapshot() {
			e.flags |= current
			r.result.count(e.Chunk)
		}
	}
	if r.snap.Lost, err = r.findLostDays(ctx, &r.snap); err != nil {
		return fmt.Errorf("cannot compare the store with the earlier snapshots: %w", err)
	}
	r.snap.Lost = r.giveUpIfAccepted(r.snap.Lost)
	name := nextName(r.snapshots, r.snap.Started)
	r.result.describe(name, &r.snap)
	if r.result.Chunks == 0 {
		if err := r.checkEmptied(ctx); err != nil {
			return err
		}
	}
	return r.commit(ctx, name)
}

// checkEmptied returns an error for a snapshot without chunks, unless all earlier lines have left the store on purpose.
// These must leave the backup, too.
func (r *run) checkEmptied(ctx context.Context) error {
	index := r.From.NewestIndex().Name()
	if lost := r.snap.Problems; len(lost) > 0 {
		return fmt.Errorf("none of the chunks indexed in %s can be read, so no snapshot is written: run logstore "+
			"check. The first one is %s: %s", index, lost[0].Key, lost[0].Error)
	}
	if len(r.snapshots) == 0 || len(r.result.Lost) > 0 {
		return EmptySource(ctx, r.From.Bucket)
	}
	return nil
}

// EmptySource returns the error for a store without lines.
func EmptySource(ctx context.Context, b *fsck.Bucket) error {
	if _, err := b.FinishedRestore(ctx); err != nil {
		return err
	}
	return fmt.Errorf("%w: the index in %s references no chunks", ErrEmptySource, b.NewestIndex().Name())
}

// readState adds all state and the receipts to the snapshot.
func (r *run) readState(ctx context.Context) error {
	r.snap.DeletesEnabled = r.From.DeletesEnabled
	r.snap.State = map[string]map[string]snapshot.Item{}
	for _, h := range r.From.Homes {
		items, err := h.Items(ctx)
		if err == nil && h.Kind() == fsck.RulesKind {
			r.snap.RulesMarked, err = h.IsMarked(ctx)
		}
		if err != nil {
			return fmt.Errorf("cannot read the state of the store (delete requests, rules, saved queries): %w", err)
		}
		r.snap.State[h.Kind()] = map[string]snapshot.Item{}
		for key, item := range items {
			r.snap.State[h.Kind()][key] = snapshot.Item(item)
		}
	}
	receipts, err := r.From.Receipts(ctx, fsck.AllDays)
	if err != nil {
		return err
	}
	r.snap.Days = receipts.ByDay
	r.snap.Receipts, err = json.Marshal(receipts.ByBucket)
	return err
}

// commit writes the snapshot, once its chunks are durable.
func (r *run) commit(ctx context.Context, name string) error {
	object, err := snapshot.Marshal(&r.snap, func(yield func(snapshot.Chunk) bool) {
		for e := range r.chunks.all() {
			if e.isInSnapshot() && !yield(e.Chunk) {
				return
			}
		}
	})
	if err != nil {
		return err
	}
	if err := errors.Join(objstore.Sync(ctx, r.To.bucket), r.lease.check()); err != nil {
		return err
	}
	if err := r.To.bucket.Put(ctx, snapshotKey(name), object); err != nil {
		return classified{fmt.Errorf("cannot write the snapshot to %s: %w", r.To.Name(), err), errNotWritten}
	}
	// If the process was suspended before the write, another run may have pruned the new chunks.
	if err := r.lease.check(); err != nil {
		return errors.Join(err, r.To.bucket.Delete(ctx, snapshotKey(name)))
	}
	return nil
}
