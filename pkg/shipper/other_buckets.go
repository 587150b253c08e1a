package shipper

import (
	"context"
	"errors"
	"maps"
	"os"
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

// wasUnmarked reports whether the marker file is missing from a directory that an earlier run has used.
func (s *Shipper) wasUnmarked() bool {
	_, err := os.Stat(filepath.Join(s.dirs[0], uploaderDirectory, uploaderFile))
	return err == nil && !s.wasMarked()
}

// trackDeliveries is called when the files of earlier runs are adopted.
func (s *Shipper) trackDeliveries(unmarked bool) {
	if s.cfg.Deliveries == nil {
		return
	}
	cfg := *s.cfg.Deliveries
	if cfg.File == "" {
		cfg.File = filepath.Join(s.dirs[0], uploaderDirectory, deliveries.FileName)
	}
	index := make([]objstore.Bucket, len(s.periods))
	for i := range index {
		index[i] = s.bucket(i)
	}
	s.adopted.files, s.adopted.held = s.local.filter(func(*localFile) bool { return true }), map[*localFile]bool{}
	var files []deliveries.LocalFile
	for _, f := range s.adopted.files {
		files = append(files, f.describe())
	}

	s.deliveries = deliveries.New(cfg, deliveries.Deps{
		Stores:   Stores(s.periods, index),
		Member:   s.cfg.IngesterID,
		Cluster:  s.recent.cluster,
		Marked:   s.wasMarked(),
		Unmarked: unmarked,
		HadLogs:  s.hadLogs,
		Ended:    s.strayEnded,
		Announce: s.announceStrays,
		Log:      s.logger,
	}, files)
	s.recent.deliveries = s.deliveries
}

func (f *localFile) describe() deliveries.LocalFile {
	return deliveries.LocalFile{Name: f.table + "/" + f.name, Day: f.day}
}

// hadLogs reports whether the bucket had logs before this disk came to it. A disk that is marked already does not
// write the marker object to an empty bucket.
func (s *Shipper) hadLogs(ctx context.Context) (bool, error) {
	_, err := s.recent.bucket.Stat(ctx, markerKey)
	if errors.Is(err, objstore.ErrNotFound) {
		return s.hasOldTables(ctx), nil
	}
	return err == nil, err
}

// Mark writes the marker object, which ends the warning about an empty bucket on all members.
func Mark(ctx context.Context, stores deliveries.Stores) error {
	return stores.Notes.Put(ctx, markerKey, []byte(marker))
}

func (s *Shipper) strayEnded() {
	s.sortAdopted()
	s.Refresh()
}

func (s *Shipper) announceStrays(ctx context.Context) error {
	done, err := acquire(ctx, s.uploadTurn)
	if err != nil {
		return err
	}
	defer done()
	s.announce(nil, nil)
	return nil
}

// addDelivered notes the chunks whose rows are about to be written.
func (s *Shipper) addDelivered(ctx context.Context, tables map[tableKey][]headEntry) {
	if s.deliveries == nil {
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
		s.deliveries.Add(ctx, period, refs)
	}
}

// confirmDelivered notes uploaded files. The caller holds uploadTurn.
func (s *Shipper) confirmDelivered(ctx context.Context, files []*localFile) {
	if s.deliveries == nil {
		return
	}
	for _, f := range files {
		s.local.mu.Lock()
		foreign := f.tenants == nil // The file is from an earlier run or from another member.
		s.local.mu.Unlock()
		if foreign && s.deliveries.FateOf(f.describe()) == deliveries.UploadUnknown {
			s.deliveries.AddDay(ctx, f.period, f.day)
		}
		s.deliveries.Uploaded(f.period, f.object().Key(s.periods[f.period].TableKey(f.table)), s.wasMarked())
	}
	s.deliveries.Confirm(ctx)

	s.adopted.mu.Lock()
	defer s.adopted.mu.Unlock()
	s.adopted.files = slices.DeleteFunc(s.adopted.files, func(f *localFile) bool { return slices.Contains(files, f) })
	maps.DeleteFunc(s.adopted.held, func(f *localFile, _ bool) bool { return slices.Contains(files, f) })
}

// sortAdoptedBeforeUpload makes sure that the files of earlier runs go only to the bucket that has their chunks.
func (s *Shipper) sortAdoptedBeforeUpload(ctx context.Context) {
	s.adopted.mu.Lock()
	waiting := len(s.adopted.files) > len(s.adopted.held)
	s.adopted.mu.Unlock()
	if waiting {
		s.deliveries.Review(ctx)
		s.sortAdopted()
	}
}

// sortAdopted holds, releases and removes the files of earlier runs, as their deliveries demand. A held file stays on
// the disk with its marker, so the next run adopts it again.
func (s *Shipper) sortAdopted() {
	a := &s.adopted
	var discarded []*localFile
	a.mu.Lock()
	for _, f := range a.files {
		fate := s.deliveries.FateOf(f.describe())
		switch {
		case fate == deliveries.Discard:
			discarded = append(discarded, f)
			delete(a.held, f)
		case fate == deliveries.Hold:
			s.local.remove(f)
			a.held[f] = true
		case a.held[f]:
			s.local.add(f)
			delete(a.held, f)
		}
	}
	a.files = slices.DeleteFunc(a.files, func(f *localFile) bool { return slices.Contains(discarded, f) })
	a.mu.Unlock()

	for _, f := range discarded {
		f.delivered()
	}
	if err := s.drop(discarded); err != nil {
		s.logger.Warn("cannot delete the index files of another bucket", "err", err)
	}
}
