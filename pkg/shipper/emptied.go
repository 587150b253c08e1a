package shipper

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"logstore/internal/atomicfile"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql"
	"logstore/pkg/objstore"
)

// A bucket may be empty unexpectedly: its volume is not mounted, it was emptied, or it is another one. Queries must not
// return an empty result without a warning then. So the first upload writes a marker object to the bucket, and records
// that in a local file. If the file exists and the object does not, results have a warning and are not cached.

const (
	markerKey = "__logstore__/bucket.json"
	marker    = `{"version":1}`
	// markedFile is the local file, in uploaderDirectory.
	markedFile = "bucket"
	// emptiedRest is the pause between checks of a bucket that was found empty.
	emptiedRest = time.Second
	// A backup may be copied into a bucket that was found empty, and nobody announces its index files. So listings
	// expire after restoreListingAge, until restoreTime has passed since the marker object was last missing.
	restoreListingAge = 2 * time.Second
	restoreTime       = 24 * time.Hour
)

const emptiedWarning = "the object store has none of the logs that were there: its volume may not be mounted, or it was emptied, or it is another one"

// emptiness caches whether the marker object is missing.
type emptiness struct {
	mu      sync.Mutex
	checked time.Time
	gone    bool
	asking  *inflightCall
	// lastGone is the last check that has found the object missing.
	lastGone time.Time
}

func (e *emptiness) awaitsRestore(now time.Time) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return now.Sub(e.lastGone) < restoreTime
}

func (s *Shipper) markedPath() string { return filepath.Join(s.dirs[0], uploaderDirectory, markedFile) }

// wasMarked reports whether the marker object was written or seen before.
func (s *Shipper) wasMarked() bool {
	_, err := os.Stat(s.markedPath())
	return !errors.Is(err, fs.ErrNotExist)
}

// mark writes the marker object and the local file, unless that was done before.
func (s *Shipper) mark(ctx context.Context) {
	if s.wasMarked() {
		return
	}
	// The marker's store may be that of a future period. If it does not respond, uploads to other stores must go on.
	bounded := objstore.WithUnavailableTimeout(ctx, objstore.UnavailableTimeout)
	err := s.recent.bucket.Put(bounded, markerKey, []byte(marker))
	if err == nil {
		err = atomicfile.Replace(s.markedPath(), []byte(s.recent.bucket.Name()+"\n"), 0o644)
	}
	if err != nil && ctx.Err() == nil {
		s.logger.Warn("cannot write marker file, an emptied object store will not be noticed", "err", err)
	}
	s.spreadMarker(ctx)
}

// markOld calls mark for a bucket with logs that were written without a marker object.
func (s *Shipper) markOld(ctx context.Context) {
	if s.cfg.ReadOnly {
		return
	}
	s.spreadMarker(ctx)
	if !s.wasMarked() && s.hasTables(ctx, func(int64) bool { return true }) {
		s.mark(ctx)
	}
}

// hasTables reports whether the buckets have the table of a day that of accepts. It returns false if they cannot be
// listed.
func (s *Shipper) hasTables(ctx context.Context, of func(day int64) bool) bool {
	found := errors.New("found")
	for i := range s.periods {
		err := EachTable(ctx, s.periods, i, s.bucket(i), func(day int64, _ string) error {
			if of(day) {
				return found
			}
			return nil
		})
		if errors.Is(err, found) {
			return true
		}
	}
	return false
}

// hasOldTables reports whether the buckets have a table from before yesterday. Newer tables prove nothing about a
// bucket: this process may have written them.
func (s *Shipper) hasOldTables(ctx context.Context) bool {
	return s.hasTables(ctx, func(day int64) bool { return day < schema.Day(s.now().UnixMilli())-1 })
}

// warnIfEmptied adds a warning to a query's result if the bucket was emptied. It is called for empty listings; listed
// is when the listing began.
func (s *Shipper) warnIfEmptied(ctx context.Context, listed time.Time) {
	e := &s.emptiness
	_ = doOrWait(ctx, &e.mu, func() (**inflightCall, bool) {
		return &e.asking, !e.gone && !e.checked.Before(listed) && !e.checked.IsZero() || e.gone && s.now().Sub(e.checked) < emptiedRest
	}, s.lookForMarker)
	e.mu.Lock()
	gone := e.gone
	e.mu.Unlock()
	if gone {
		logql.FetchStatsOf(ctx).Lose(emptiedWarning)
	}
}

func (s *Shipper) lookForMarker(ctx context.Context) error {
	if !s.unreadNotes.lastFailure().IsZero() {
		return nil // The bucket of the marker does not answer, and results have a warning about that.
	}
	if len(s.periods) > 1 {
		var cancel context.CancelFunc
		ctx, cancel = briefly(ctx) // The query may be about another period.
		defer cancel()
	}
	gone := false
	if s.wasMarked() {
		_, err := s.recent.bucket.Stat(objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout), markerKey)
		if err != nil && !errors.Is(err, objstore.ErrNotFound) {
			return err // The index lookup reports the error.
		}
		gone = err != nil && !s.spreadMarker(ctx)
	}
	if gone && s.hasOldTables(ctx) {
		// The logs were copied without the marker object.
		gone = s.recent.bucket.Put(ctx, markerKey, []byte(marker)) != nil
	}
	e := &s.emptiness
	e.mu.Lock()
	before := e.gone
	e.checked, e.gone = s.now(), gone
	if gone {
		e.lastGone = e.checked
	}
	e.mu.Unlock()
	switch {
	case gone && !before:
		s.logger.Error("object store is empty, unmounted or another one; if that is right, remove the marker file and restart",
			"bucket", s.recent.bucket.Name(), "marker_file", s.markedPath())
	case before && !gone:
		s.logger.Info("object store has its logs again", "bucket", s.recent.bucket.Name())
		s.Refresh()
	}
	return nil
}
