package admin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/home"
	"logstore/pkg/shipper/deliveries"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
)

// restoreKey is the key of the restoreRecord, in the bucket of the newest period's index. The store does not read it.
const restoreKey = "__logstore__/restore.json"

// restoreRecord tells a repeated restore that the chunks in the storage are its own. It tells a later backup that the
// store continues the one whose snapshots it finds.
type restoreRecord struct {
	Version int `json:"version"`
	// Backup and Store are the IDs in the backup's owner record.
	Backup   string `json:"backup"`
	Store    string `json:"store,omitempty"`
	Snapshot string `json:"snapshot"`
	Complete bool   `json:"complete"`
}

// restoreRun restores one snapshot. It writes the record, the chunks, the state and then the index. So no query finds a
// line before the delete requests that hide it. Each step can be repeated.
type restoreRun struct {
	o        *cli.IO
	from     *backupSet
	to       *opened
	parallel int

	snap   *snapshot.Snapshot
	result restoreResult
}

// restoreResult is the output of a restore.
type restoreResult struct {
	snapshotSummary
	Copied int64 `json:"copied"`
	// AlreadyRestored is set if an earlier run had completed the restore, so that nothing was written.
	AlreadyRestored bool `json:"already_restored,omitempty"`
	requestReview
	// Failures name the state for which the configuration has no place.
	Failures []string `json:"failures,omitempty"`
}

// run restores the snapshot with a name. later are the names of the snapshots after it.
func (r *restoreRun) run(ctx context.Context, name string, later []string) (err error) {
	if r.snap, err = r.from.read(ctx, name); err != nil {
		return fmt.Errorf("%w; -snapshot chooses another one", err)
	}
	r.result.snapshotSummary = summarize(name, r.snap)
	if err := r.reviewRequests(ctx, later); err != nil {
		return err
	}
	record := restoreRecord{Version: snapshot.Version, Snapshot: name}
	if backup, err := readVersioned[owner](ctx, r.from, ownerKey); err != nil {
		r.o.Notef("%v; the restored store will need a new destination for its backups", err)
	} else if backup != nil {
		record.Backup, record.Store = backup.ID, backup.Store
	}
	index := r.to.Index[len(r.to.Index)-1]
	if err := r.checkStorage(ctx, index, record); err != nil || r.result.AlreadyRestored {
		return err
	}
	if err := r.checkRequests(ctx); err != nil {
		return err
	}
	if err := putJSON(ctx, index, restoreKey, record); err != nil {
		return err
	}
	if err := objstore.Sync(ctx, index); err != nil {
		return err
	}

	err = withIndex(ctx, r.to, "restored", true, func(ix fsck.Index) error {
		if err := r.copyChunks(ctx, ix); err != nil {
			return err
		}
		return r.writeState(ctx)
	})
	if err == nil {
		err = r.writeReceipts(ctx)
	}
	if err != nil {
		return fmt.Errorf("the restore is not complete; run it again before you start the store: %w", err)
	}
	// After a repair of the backup or the configuration, another run can bring what this one has left out.
	record.Complete = len(r.result.Problems) == len(r.snap.Problems) && len(r.result.Failures) == 0
	if err := putJSON(ctx, index, restoreKey, record); err != nil {
		return err
	}
	return objstore.Sync(ctx, index)
}

// checkStorage returns an error unless the storage is empty, or has only what a restore of this snapshot wrote.
func (r *restoreRun) checkStorage(ctx context.Context, index objstore.Bucket, want restoreRecord) error {
	earlier, err := readVersioned[restoreRecord](ctx, index, restoreKey)
	if err != nil {
		return err
	}
	tables, err := r.to.Tables(ctx, fsck.AllDays)
	if err != nil {
		return err
	}
	listing, err := r.to.List(ctx, fsck.AllDays, func(int64) {})
	if err != nil || len(tables) == 0 && len(listing.Objects) == 0 {
		return err
	}
	refusal := cli.Usagef("the storage of the configuration (%s) is not empty: it has other lines. Restore into empty "+
		"storage; logstore migrate can then copy days from there into this store", index.Name())
	switch {
	case earlier == nil || earlier.Backup != want.Backup:
		return refusal
	case earlier.Snapshot != want.Snapshot && !earlier.Complete:
		return cli.Usagef("the storage of the configuration (%s) has a part of snapshot %[2]s: finish that "+
			"restore with -snapshot=%[2]s, or empty the storage", index.Name(), earlier.Snapshot)
	case earlier.Snapshot != want.Snapshot:
		return refusal
	}

	sizes := make(map[model.ChunkRef]int64, len(r.snap.Chunks))
	for _, c := range r.snap.Chunks {
		sizes[c.ChunkRef] = c.Size
	}
	var truncated []schema.ChunkName
	for _, object := range listing.Objects {
		size, ok := sizes[object.ChunkRef]
		if !ok {
			return refusal
		}
		if object.Size < size {
			truncated = append(truncated, object.ChunkName)
		}
	}
	if earlier.Complete {
		if len(listing.Objects) < len(sizes) || len(tables) == 0 {
			return refusal // The store has run since, and may have deleted lines.
		}
		r.result.AlreadyRestored = true
		return nil
	}
	// A crash of the machine can truncate the files of the interrupted run, and the copy would skip them.
	return inParallel(ctx, r.parallel, truncated, func(ctx context.Context, name schema.ChunkName) error {
		objects := r.to.StoreOf(name)
		return objects.Bucket.Delete(ctx, objects.ChunkKey(name))
	})
}

// copyChunks checks, copies and indexes the chunks.
func (r *restoreRun) copyChunks(ctx context.Context, ix fsck.Index) error {
	names := make([]schema.ChunkName, len(r.snap.Chunks))
	for i, c := range r.snap.Chunks {
		names[i] = c.Name()
	}
	show, end := progress(r.o, "restoring")
	defer end()
	copier := fsck.Copy{
		From:     r.from.chunks,
		To:       r.to.Bucket,
		Index:    ix,
		Write:    true,
		Parallel: r.parallel,
		Progress: show,
	}
	indexed, err := copier.Run(ctx, names)
	if err != nil {
		return err
	}
	r.result.Copied = indexed.Copied
	for _, skipped := range indexed.Skipped {
		r.result.addProblem(r.snap.Problems, snapshot.Problem{Key: skipped.Key, Error: skipped.Error})
	}
	for _, objects := range r.to.Chunks {
		err = errors.Join(err, objstore.Sync(ctx, objects.Bucket))
	}
	return err
}

// writeState writes all kinds of state, as migrate does. Rules and alerts may have survived in a store of their own. Of
// two versions of an item the later one then stays, and no item is removed.
func (r *restoreRun) writeState(ctx context.Context) error {
	// A store that was not stopped may have got requests while the chunks were copied.
	if err := r.checkRequests(ctx); err != nil {
		return err
	}
	state, err := r.to.buckets.State()
	if err != nil {
		return err
	}
	// Migrate takes only its name from the source, and finds no journal there.
	place := objstore.Prefixed(r.from.Bucket, snapshotsPrefix+r.result.Name+"/")
	for _, h := range state.Homes() {
		items := itemsOf(r.snap, h.Kind())
		if len(items) == 0 {
			continue
		}
		source := home.New(home.Config{
			Name:   h.Kind(),
			Items:  home.Objects{Name: h.Kind()},
			Stores: []home.Store{{Bucket: place}},
		}, slog.New(slog.DiscardHandler))
		if _, err := source.Migrate(ctx, items, h, true); err != nil {
			return fmt.Errorf("cannot write the state of the store: %w", err)
		}
	}
	if groups := int64(len(r.snap.State["rules"])); groups > 0 && state.Rules == nil {
		r.result.Failures = append(r.result.Failures, plural(groups, "rule group")+" not restored: the configuration "+
			"only reads rules from files. Set ruler.storage.type to filesystem or to a bucket, and restore again")
	}
	return nil
}

// writeReceipts tells the members whose disks have survived that the storage has the lines which they had flushed.
func (r *restoreRun) writeReceipts(ctx context.Context) error {
	// The receipts get other names of buckets, because copyTo skips a destination with the name of the source.
	var byBucket map[string][]deliveries.Receipt
	if err := json.Unmarshal(r.snap.Receipts, &byBucket); err != nil && r.snap.Receipts != nil {
		return fmt.Errorf("cannot read the receipts of the snapshot: %w", err)
	}
	all := receipts{byDay: map[int64]string{}, byBucket: map[string][]deliveries.Receipt{}}
	for day, name := range r.snap.Days {
		all.byDay[day], all.byBucket["snapshot of "+name] = "snapshot of "+name, byBucket[name]
	}
	return all.copyTo(ctx, r.to)
}

func (r *restoreResult) write(o *cli.IO, asJSON bool) error {
	err := o.Result(asJSON, r, func(o *cli.IO) error {
		var out text
		if r.AlreadyRestored {
			r.snapshotSummary.describe(&out, "was restored before, and nothing is written")
		} else {
			r.snapshotSummary.describe(&out, "is restored")
		}
		r.requestReview.describe(&out)
		return out.write(o)
	})
	findings := r.Failures
	if n := int64(len(r.Problems)); n > 0 {
		findings = append(findings, plural(n, "chunk")+" could not be restored in full")
	}
	return cli.Findings(err, len(findings), "%s", strings.Join(findings, "; "))
}
