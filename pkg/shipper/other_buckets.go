package shipper

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper/deliveries"
)

// Package deliveries notices lines that are in another bucket than the configured one. This file tells it what the
// shipper writes, and keeps the index files of another bucket out of this one.

// adoptedFiles are the local files of earlier runs that are not uploaded yet.
type adoptedFiles struct {
	mu    sync.Mutex
	files []*localFile
	// held has those that are not among the local files, because their chunks are in another bucket.
	held map[*localFile]bool
}

// Stores returns the buckets in which package deliveries keeps its objects.
func Stores(periods schema.Periods, index []objstore.Bucket) deliveries.Stores {
	return deliveries.Stores{Periods: periods, Index: index, Notes: index[len(index)-1]}
}

// trackDeliveries is called when the files of earlier runs are adopted.
func (u *uploader) trackDeliveries(unmarked bool) {
	if u.cfg.Deliveries == nil {
		return
	}
	cfg := *u.cfg.Deliveries
	if cfg.File == "" {
		cfg.File = filepath.Join(u.dirs.uploaderDir(), deliveries.FileName)
	}
	index := make([]objstore.Bucket, len(u.periods))
	for i := range index {
		index[i] = u.bucket(i)
	}
	u.adopted.files, u.adopted.held = u.local.filter(func(*localFile) bool { return true }), map[*localFile]bool{}
	var files []deliveries.LocalFile
	for _, f := range u.adopted.files {
		files = append(files, f.describe())
	}

	u.deliveries = deliveries.New(cfg, deliveries.Deps{
		Stores:   Stores(u.periods, index),
		Member:   u.cfg.IngesterID,
		Cluster:  u.remote.recent.cluster,
		Marked:   u.marker.wasMarked(),
		Unmarked: unmarked,
		HadLogs:  u.marker.hadLogs,
		Ended:    u.strayEnded,
		Announce: u.announceStrays,
		Log:      u.logger,
	}, files)
	u.remote.recent.deliveries = u.deliveries
}

func (f *localFile) describe() deliveries.LocalFile {
	return deliveries.LocalFile{Name: f.table + "/" + f.name, Day: f.day}
}

// Mark writes the marker object, which ends the warning about an empty bucket on all members.
func Mark(ctx context.Context, stores deliveries.Stores) error {
	return stores.Notes.Put(ctx, markerKey, []byte(marker))
}

func (u *uploader) strayEnded() {
	u.sortAdopted()
	u.remote.outdate()
}

func (u *uploader) announceStrays(ctx context.Context) error {
	done, err := acquire(ctx, u.uploadTurn)
	if err != nil {
		return err
	}
	defer done()
	u.announce(nil, nil)
	return nil
}

// addDelivered notes the chunks whose rows are about to be written.
func (u *uploader) addDelivered(ctx context.Context, tables map[tableKey][]headEntry) {
	if u.deliveries == nil {
		return
	}
	chunks := map[int][]model.ChunkRef{}
	for key, entries := range tables {
		for i := range entries {
			// The other days of the chunk may belong to a period with another bucket.
			ref := entries[i].chunk.ChunkRef
			ref.From, ref.Through = entries[i].span.From, entries[i].span.Through
			chunks[key.period] = append(chunks[key.period], ref)
		}
	}
	for period, refs := range chunks {
		u.deliveries.Add(ctx, period, refs)
	}
}

// confirmDelivered notes uploaded files. The caller holds uploadTurn.
func (u *uploader) confirmDelivered(ctx context.Context, files []*localFile) {
	if u.deliveries == nil {
		return
	}
	for _, f := range files {
		u.local.mu.Lock()
		foreign := f.tenants == nil // The file is from an earlier run or from another member.
		u.local.mu.Unlock()
		if foreign && u.deliveries.FateOf(f.describe()) == deliveries.UploadUnknown {
			u.deliveries.AddDay(ctx, f.period, f.day)
		}
		u.deliveries.Uploaded(f.period, f.object().Key(u.periods[f.period].TableKey(f.table)), u.marker.wasMarked())
	}
	u.deliveries.Confirm(ctx)

	u.adopted.mu.Lock()
	defer u.adopted.mu.Unlock()
	u.adopted.files = slices.DeleteFunc(u.adopted.files, func(f *localFile) bool { return slices.Contains(files, f) })
	maps.DeleteFunc(u.adopted.held, func(f *localFile, _ bool) bool { return slices.Contains(files, f) })
}

// sortAdoptedBeforeUpload makes sure that the files of earlier runs go only to the bucket that has their chunks.
func (u *uploader) sortAdoptedBeforeUpload(ctx context.Context) {
	u.adopted.mu.Lock()
	waiting := len(u.adopted.files) > len(u.adopted.held)
	u.adopted.mu.Unlock()
	if waiting {
		u.deliveries.Review(ctx)
		u.sortAdopted()
	}
}

// sortAdopted holds, releases and removes the files of earlier runs, as their deliveries demand. A held file stays on
// the disk with its marker, so the next run adopts it again.
func (u *uploader) sortAdopted() {
	a := &u.adopted
	var discarded []*localFile
	a.mu.Lock()
	for _, f := range a.files {
		fate := u.deliveries.FateOf(f.describe())
		switch {
		case fate == deliveries.Discard:
			discarded = append(discarded, f)
			delete(a.held, f)
		case fate == deliveries.Hold:
			u.local.remove(f)
			a.held[f] = true
		case a.held[f]:
			u.local.add(f)
			delete(a.held, f)
		}
	}
	a.files = slices.DeleteFunc(a.files, func(f *localFile) bool { return slices.Contains(discarded, f) })
	a.mu.Unlock()

	for _, f := range discarded {
		f.delivered()
	}
	if err := u.local.drop(discarded); err != nil {
		u.logger.Warn("cannot delete obsolete local index files that were written for a previous bucket; they keep "+
			"using disk space", "err", err)
	}
}
