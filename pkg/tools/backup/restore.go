package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/home"
	"logstore/pkg/shipper/deliveries"
	"logstore/pkg/store/fsck"
)

// RestoreConfig has the settings of a restore.
type RestoreConfig struct {
	// Snapshot is the name of the snapshot. It is empty for the newest one.
	Snapshot  string
	Selection snapshot.Selection
	Parallel  int
}

// RestoreDeps are the dependencies of a restore.
type RestoreDeps struct {
	From *Set
	To   *fsck.Store
	fsck.Reporter
}

// Restored is the result of a restore. Its Summary counts only the selected chunks.
type Restored struct {
	Summary
	Selection snapshot.Selection `json:"selection,omitzero"`
	Copied    int64              `json:"copied"`
	// AlreadyRestored is set if an earlier run had completed the restore, so that nothing was written.
	AlreadyRestored bool `json:"already_restored,omitempty"`
	RequestReview
	// Failures name the state for which the configuration has no place.
	Failures []string `json:"failures,omitempty"`
}

// restoreRun restores one snapshot. It writes the record, the chunks, the state and then the index. So no query finds a
// line before the delete requests that hide it. Each step can be repeated.
type restoreRun struct {
	RestoreConfig
	RestoreDeps

	snap *snapshot.Snapshot
	// chunks are the selected chunks, and present those that the storage had before.
	chunks  []schema.ChunkName
	present *inventory
	// newest is the latest end of any chunk of the snapshot.
	newest int64
	result Restored
}

// Restore writes a snapshot into storage that is empty, or has only what a restore of the same snapshot has written.
func Restore(ctx context.Context, cfg RestoreConfig, deps RestoreDeps) (*Restored, error) {
	defer deps.From.holdForReading(ctx)()
	name, later, err := deps.From.Choose(ctx, cfg.Snapshot)
	if err != nil {
		return nil, err
	}
	r := &restoreRun{RestoreConfig: cfg, RestoreDeps: deps}
	if err := r.read(ctx, name); err != nil {
		return nil, err
	}
	if err := r.reviewRequests(ctx, name, later); err != nil {
		return nil, err
	}
	record := snapshot.Restore{Version: snapshot.Version, Snapshot: name, Newest: r.newest, Selection: r.Selection}
	if backup, err := fsck.ReadRecord[owner](ctx, r.From.bucket, ownerKey); err != nil {
		r.Notef("%v; the restored store will need a new destination for its backups", err)
	} else if backup != nil {
		record.Backup, record.Store = backup.ID, backup.Store
	}
	if err := r.checkStorage(ctx, record); err != nil || r.result.AlreadyRestored {
		return &r.result, err
	}
	if err := r.checkRequests(ctx); err != nil {
		return nil, err
	}
	if err := r.writeRecord(ctx, record, false); err != nil {
		return nil, err
	}
	if err := r.write(ctx); err != nil {
		return nil, fmt.Errorf("the restore is not complete; run it again before you start the store: %w", err)
	}
	// After a repair of the backup or the configuration, another run can bring what this one has left out.
	record.Complete = len(r.result.Problems) == len(r.snap.Problems) && len(r.result.Failures) == 0
	return &r.result, r.writeRecord(ctx, record, true)
}

// read lists the chunks of the storage, and reads the snapshot. It marks the chunks that both have as needed.
func (r *restoreRun) read(ctx context.Context, name string) error {
	listing, err := r.To.List(ctx, fsck.AllDays, func(int64) {})
	if err != nil {
		return err
	}
	r.present = newInventory()
	for _, object := range listing.Objects {
		r.present.add(snapshot.Chunk{ChunkRef: object.ChunkRef, Size: object.Size}, stored)
	}
	r.present.sort()

	markNeeded, days, tenants := r.present.marker(needed), fsck.NoDays, map[string]bool{}
	r.snap, err = r.From.read(ctx, name, func(c snapshot.Chunk) {
		markNeeded(c)
		c.Tenant = r.present.intern(c.Tenant)
		days, tenants[c.Tenant], r.newest = days.With(c.ChunkRef), true, max(r.newest, c.Through)
		if r.Selection.Has(c.ChunkRef) {
			r.chunks = append(r.chunks, c.Name())
			r.result.count(c)
		}
	})
	if err != nil {
		return classified{err, ErrBadSnapshot}
	}
	r.snap.Problems = slices.DeleteFunc(r.snap.Problems, func(p snapshot.Problem) bool {
		name, err := schema.ParseChunkKey(p.Key)
		return err == nil && !r.Selection.Has(name.ChunkRef)
	})
	r.snap.Lost = slices.DeleteFunc(r.snap.Lost, func(lost snapshot.LostDay) bool {
		return !r.Selection.Overlaps(lost.Tenant, lost.Day, lost.Day)
	})
	r.result.describe(name, r.snap)
	r.result.Selection = r.Selection
	return r.checkSelection(days, tenants)
}

// checkSelection returns an error if the selection asks for lines that the snapshot's days and tenants lack.
func (r *restoreRun) checkSelection(days fsck.Days, tenants map[string]bool) error {
	// A mistyped tenant must not pass for one whose lines are back.
	absent := slices.DeleteFunc(slices.Clone(r.Selection.Tenants), func(tenant string) bool { return tenants[tenant] })
	if r.Selection.IsZero() || (len(r.chunks) > 0 && len(absent) == 0) {
		return nil
	}
	instead := "it is empty"
	if lost := r.result.Lost; len(lost) > 0 {
		instead = fmt.Sprintf("the store had already lost the day %s of tenant %s, which snapshot %s still has",
			lost[0].Day, lost[0].Tenant, lost[0].Snapshot)
	} else if len(tenants) > 0 {
		instead = fmt.Sprintf("it covers %s to %s for these tenants: %.200s",
			fsck.Date(days.From), fsck.Date(days.Through),
			strings.Join(slices.Sorted(maps.Keys(tenants)), ", "))
	}
	wanted := r.Selection
	if len(absent) > 0 {
		wanted.Tenants = absent
	}
	return classified{refusef("snapshot %s has no lines %s: %s", r.result.Name, wanted, instead), ErrBadSnapshot}
}

// checkStorage returns an error unless the storage is empty, or has only what a restore of this snapshot wrote.
func (r *restoreRun) checkStorage(ctx context.Context, want snapshot.Restore) error {
	index := r.To.NewestIndex()
	last, err := fsck.ReadRecord[snapshot.Restore](ctx, index, snapshot.RestoreKey)
	if err != nil {
		return err
	}
	tables, err := r.To.Tables(ctx, fsck.AllDays)
	if err != nil || (len(tables) == 0 && len(r.present.days) == 0) {
		return err
	}
	refusal := refusef("the configured storage (%s) is not empty: it already contains other logs. Restore into empty "+
		"storage; logstore migrate can then copy days from there into this store", index.Name())
	switch {
	case last == nil || last.Backup != want.Backup:
		return refusal
	case last.Snapshot != want.Snapshot && !last.HasEnded():
		return classified{refusef("the configured storage (%s) contains a partial restore of snapshot %s: finish "+
			"that restore, or empty the storage", index.Name(), last.Snapshot), ErrBadSnapshot}
	case last.Snapshot != want.Snapshot:
		return refusal
	}
	for e := range r.present.all() {
		if !e.has(needed) {
			return refusal
		}
	}
	if last.Complete && (last.Selection.IsZero() || last.Selection.String() == want.Selection.String()) {
		if len(tables) == 0 || slices.ContainsFunc(r.chunks, r.isNew) {
			return refusal // The store has run since, and may have deleted lines.
		}
		r.result.AlreadyRestored = true
	}
	return nil
}

// isNew reports whether the storage lacked the object of a chunk.
func (r *restoreRun) isNew(name schema.ChunkName) bool { return r.present.find(name.ChunkRef) == nil }

func (r *restoreRun) writeRecord(ctx context.Context, record snapshot.Restore, hasEnded bool) error {
	record.Ended = &hasEnded
	return fsck.WriteRecord(ctx, r.To.NewestIndex(), snapshot.RestoreKey, record)
}

// write checks and copies the chunks, and then writes the state, the index and the receipts.
func (r *restoreRun) write(ctx context.Context) error {
	progress, end := r.Begin("restoring")
	defer end()
	copier := fsck.Copy{
		From:     r.From.chunks,
		To:       r.To.Bucket,
		IsNew:    r.isNew,
		Write:    true,
		Parallel: r.Parallel,
		Progress: progress,
	}
	_, err := copier.Upload(ctx, r.chunks, r.To.Bucket, fsck.RestoredFiles, func(indexed *fsck.Indexed) error {
		r.result.Copied = indexed.Copied
		r.chunks, r.present = nil, nil // The upload of the index needs their memory.
		var damaged []string
		for _, skipped := range indexed.Skipped {
			r.result.addProblem(r.snap.Problems, snapshot.Problem{Key: skipped.Key, Error: skipped.Error})
			damaged = append(damaged, skipped.Key)
		}
		_ = r.From.noteDamage(ctx, damaged) // A reader may lack the right to write.
		return r.writeState(ctx)
	})
	// A receipt says that the storage has all lines of an upload.
	if err != nil || !r.Selection.IsZero() {
		return err
	}
	return r.writeReceipts(ctx)
}

// writeState writes all kinds of state, as a migration does. Rules and alerts may have survived in a store of their
// own. Of two versions of an item the surviving one then stays, and no item is removed.
func (r *restoreRun) writeState(ctx context.Context) error {
	// A store that was not stopped may have got requests while the chunks were copied.
	if err := r.checkRequests(ctx); err != nil {
		return err
	}
	// Migrate takes only its name from the source, and finds no journal there.
	place := objstore.Prefixed(r.From.bucket, snapshotsPrefix+r.result.Name+"/")
	for _, h := range r.To.Homes {
		items := itemsOf(r.snap, h.Kind())
		if len(items) == 0 {
			continue
		}
		source := home.New(home.Config{
			Name:   h.Kind(),
			Items:  home.Objects{Name: h.Kind()},
			Stores: []home.Store{{Bucket: place}},
		}, slog.New(slog.DiscardHandler))
		if _, err := source.Migrate(ctx, items, h, home.MigrateOptions{Write: true}); err != nil {
			return fmt.Errorf("cannot write the state of the store (delete requests, rules, saved queries): %w", err)
		}
	}
	if len(r.snap.State[fsck.RulesKind]) > 0 && r.To.Home(fsck.RulesKind) == nil {
		r.result.Failures = append(r.result.Failures, "the rule groups are not restored: the configuration only "+
			"reads rules from files. Set ruler.storage.type to filesystem or to a bucket, and restore again")
	}
	return nil
}

// writeReceipts tells the members whose disks have survived that the storage has the lines which they had flushed.
func (r *restoreRun) writeReceipts(ctx context.Context) error {
	// The receipts get other names of buckets, because CopyTo skips a destination with the name of the source.
	var byBucket map[string][]deliveries.Receipt
	if err := json.Unmarshal(r.snap.Receipts, &byBucket); err != nil && r.snap.Receipts != nil {
		return fmt.Errorf("cannot read the snapshot's records of which bucket received which lines: %w", err)
	}
	all := fsck.Receipts{ByDay: map[int64]string{}, ByBucket: map[string][]deliveries.Receipt{}}
	for day, name := range r.snap.Days {
		all.ByDay[day], all.ByBucket["snapshot of "+name] = "snapshot of "+name, byBucket[name]
	}
	return all.CopyTo(ctx, r.To.Bucket)
}
