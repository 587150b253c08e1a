package shipper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/format/tsdb"
	"logstore/pkg/objstore"
)

// remoteTable is a table in the bucket, with the local copies of its files.
type remoteTable struct {
	c    *downloads
	key  tableKey
	name string
	// hadDamage is set once a lookup has failed on an open file. Short forms are then avoided, as a possible cause.
	hadDamage atomic.Bool

	bucketListing
	// compared has the versions of other members for which the table was listed again since its last change.
	compared []uint64
	used     time.Time
	files    map[schema.IndexFile]*remoteFile
}

// remoteFile is an object of a table.
type remoteFile struct {
	object schema.IndexFile
	// path is the path of the local copy.
	path string
	// lost is the last error of an object that could not be read; the table's mutex guards it.
	lost outage
	// size is that of the object in the last listing, zero if no listing had it.
	size atomic.Int64
	// adopted is set for the copy of an earlier run until it is checked.
	adopted atomic.Bool
}

// openFile is a copy that is open.
type openFile struct {
	object schema.IndexFile
	path   string
	file   io.Closer
}

func (t *remoteTable) bucket() objstore.Bucket { return t.c.bucket(t.key.period) }

func (t *remoteTable) keyPrefix() string { return t.c.periods[t.key.period].TableKey(t.name) }

// refresh lists the table unless its last listing is at most maxAge old.
func (t *remoteTable) refresh(ctx context.Context, maxAge time.Duration) error {
	return t.c.relist(ctx, &t.bucketListing, t.key.period, t.name, t.isRecent(), maxAge, t.list)
}

// empty reports whether the last listing had no files, and when it began.
func (t *remoteTable) empty() (listed time.Time, empty bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.listed, len(t.files) == 0 && !t.listed.IsZero()
}

// hasFiles reports whether the last listing, or an earlier run, has found files. t may be nil.
func (t *remoteTable) hasFiles() bool {
	if t == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.files) > 0
}

// list lists the table's objects and removes the copies of deleted ones.
func (t *remoteTable) list(ctx context.Context) error {
	began := t.c.now()
	prefix := t.keyPrefix()
	found, sizes := make(map[schema.IndexFile]bool), make(map[schema.IndexFile]int64)
	err := t.bucket().List(ctx, prefix, func(o objstore.ObjectInfo) error {
		if f, ok := schema.ParseIndexKey(prefix, o.Key); ok && !isPartial(f.Name) {
			found[f], sizes[f] = true, o.Size
		}
		return nil
	})
	if err == nil {
		err = t.confirmGone(ctx, found, began)
	}
	t.c.metrics.syncs.WithLabelValues(status(err)).Inc()
	if err != nil {
		return fmt.Errorf("cannot list index table %s in %s: %w", t.name, t.bucket().Name(), err)
	}
	var gone []*remoteFile
	t.mu.Lock()
	for object, f := range t.files {
		if !found[object] {
			delete(t.files, object)
			gone = append(gone, f)
			t.compared = nil
		}
	}
	for object := range found {
		if t.files[object] == nil {
			if !t.continuesLineageLocked(object) {
				t.c.lineages.end(t.key.day)
			}
			t.compared = nil
			t.files[object] = &remoteFile{object: object, path: t.localPath(object, sizes[object])}
		}
		t.files[object].size.Store(sizes[object])
	}
	t.listed = later(began, t.listed)
	t.mu.Unlock()
	for _, f := range gone {
		t.c.forget(f.path)
	}
	t.c.local.dropCompacted(t.key, found, began)
	return nil
}

// later returns the later time.
func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

// confirmGone checks by key each known or recently uploaded file that was not listed, and adds the existing ones to
// found: a stale listing would leave a gap in every result until the next one. began is when the listing began.
func (t *remoteTable) confirmGone(ctx context.Context, found map[schema.IndexFile]bool, began time.Time) error {
	var recent map[schema.IndexFile]time.Time
	err := t.c.recent.withNotes(ctx, t.key.period, func(ctx context.Context) (err error) {
		recent, err = t.c.recent.of(ctx, t.key)
		return err
	})
	if err != nil {
		return err
	}
	var missing []schema.IndexFile
	for f := range recent {
		if !found[f] {
			missing = append(missing, f)
		}
	}
	t.mu.Lock()
	for object := range t.files {
		if !found[object] && !slices.Contains(missing, object) {
			missing = append(missing, object)
		}
	}
	t.mu.Unlock()
	there := make([]bool, len(missing))
	err = forEach(ctx, len(missing), t.c.cfg.Parallelism, func(ctx context.Context, i int) error {
		_, err := t.bucket().Stat(ctx, missing[i].Key(t.keyPrefix()))
		there[i] = err == nil
		if errors.Is(err, objstore.ErrNotFound) {
			t.c.recent.forget(t.key, missing[i])
			return nil
		}
		return err
	})
	if err != nil {
		return err
	}
	for i, object := range missing {
		if there[i] {
			found[object] = true
			// A file that was uploaded during the listing does not make it stale.
			if at, ok := recent[object]; !ok || at.Add(time.Second).Before(began) {
				t.c.recent.lags(object.Key(t.keyPrefix()))
			}
		}
	}
	return nil
}

func (t *remoteTable) localPath(object schema.IndexFile, size int64) string {
	path := filepath.Join(t.c.cfg.CacheLocation, t.name, filepath.FromSlash(object.LocalName()))
	if t.c.store == schema.StoreBoltDB && !tsdb.IsFile(object.Name) && isShortened(size) {
		return path + shortSuffix
	}
	return path
}

// filesOf returns the files that wanted accepts.
func (t *remoteTable) filesOf(wanted func(schema.IndexFile) bool) []*remoteFile {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.used = t.c.now()
	var out []*remoteFile
	for object, f := range t.files {
		if wanted(object) {
			out = append(out, f)
		}
	}
	return out
}

// open downloads and opens the files that wanted accepts. release releases them.
func (t *remoteTable) open(ctx context.Context, wanted func(schema.IndexFile) bool) (files []openFile, release func(), err error) {
	maxAge := t.c.cfg.ResyncInterval
	for attempt := 0; ; attempt++ {
		if err := t.refresh(ctx, maxAge); err != nil {
			return nil, nil, err
		}
		files, release, err = t.openAll(ctx, t.filesOf(wanted), attempt == 2)
		// A listed file that no longer exists was compacted. A new listing has the merged file.
		if err == nil || attempt == 2 || !(errors.Is(err, objstore.ErrNotFound) || errors.Is(err, fs.ErrNotExist)) {
			return files, release, err
		}
		maxAge = 0
	}
}

// openAll opens files. The last attempt continues without files that are listed but missing.
func (t *remoteTable) openAll(ctx context.Context, remote []*remoteFile, last bool) ([]openFile, func(), error) {
	files := make([]openFile, len(remote))
	releases := make([]func(), len(remote))
	release := func() {
		for _, r := range releases {
			if r != nil {
				r()
			}
		}
	}
	parallelism := 1 // Files that are open already are not worth a goroutine.
	if slices.ContainsFunc(remote, func(f *remoteFile) bool { return !t.c.pool.isOpen(f.path) }) {
		parallelism = t.c.cfg.Parallelism
	}
	err := forEach(ctx, len(remote), parallelism, func(ctx context.Context, i int) error {
		f := remote[i]
		if t.isLost(ctx, f) {
			return nil
		}
		file, r, err := t.openFile(ctx, f)
		if err != nil && (t.skipUnavailable(ctx, err) || t.lose(ctx, f, err, last)) {
			return nil
		}
		files[i], releases[i] = openFile{object: f.object, path: f.path, file: file}, r
		return err
	})
	if err != nil {
		release()
		return nil, nil, err
	}
	return slices.DeleteFunc(files, func(f openFile) bool { return f.path == "" }), release, nil
}

// openFile opens the copy of a file, which is not evicted until release is called.
func (t *remoteTable) openFile(ctx context.Context, f *remoteFile) (file io.Closer, release func(), err error) {
	file, letGo, err := t.c.pool.acquire(ctx, f.path, func(ctx context.Context) (openedFile, error) { return t.openCopy(ctx, f) })
	if err != nil {
		return nil, nil, err
	}
	t.c.used(f.path)
	return file, func() { letGo(); t.c.evict() }, nil
}

// openCopy opens the copy of a file, and downloads it if there is none. A damaged copy is quarantined and downloaded
// again.
func (t *remoteTable) openCopy(ctx context.Context, f *remoteFile) (openedFile, error) {
	done, err := acquire(ctx, t.c.opening)
	if err != nil {
		return openedFile{}, err
	}
	defer done()
	if f.adopted.Swap(false) {
		err = checkTSDB(f.object, f.path)
	}
	var file io.Closer
	if err == nil {
		file, err = openIndex(f.path)
	}
	switch {
	case err == nil:
		return openedFile{file: file}, nil
	case isCorrupt(err):
		t.c.metrics.corruptFiles.Inc()
		quarantine(f.path, err, t.c.logger)
		t.c.swept.Store(false)
	}
	t.c.removed(f.path)
	return t.download(ctx, f)
}

// errBody is wrapped by errors in the body of a response. The retries of objstore do not cover these.
var errBody = errors.New("downloading or unpacking the file failed")

// downloadAttempts bounds the downloads of an object that arrives damaged.
const downloadAttempts = 3

// download fetches a file and opens it.
func (t *remoteTable) download(ctx context.Context, f *remoteFile) (file openedFile, err error) {
	t.mu.Lock()
	lastErr := t.outage.lasts(t.bucket(), t.c.now(), outageRest)
	t.mu.Unlock()
	if lastErr != nil && t.isRecent() {
		return file, fmt.Errorf("%w: %w", errUnavailable, lastErr)
	}
	release, err := t.c.inFlight.acquire(ctx, f.size.Load())
	if err != nil {
		return file, err
	}
	defer release()
	for range downloadAttempts {
		file, err = t.fetchAnywhere(ctx, f)
		t.c.metrics.downloads.WithLabelValues(status(err)).Inc()
		if !isCorrupt(err) && !errors.Is(err, errBody) || isFull(err) || ctx.Err() != nil {
			break
		}
		t.c.metrics.corruptFiles.Inc()
		t.c.logger.Error("index file damaged in transfer", "key", f.object.Key(t.keyPrefix()), "err", err)
	}
	if errors.Is(err, errUnavailable) {
		t.c.failed(ctx, &t.bucketListing, t.name, err)
	}
	if err != nil {
		return file, fmt.Errorf("cannot fetch index file %s: %w", f.object.Key(t.keyPrefix()), err)
	}
	return file, nil
}

// fetch downloads a file to the disk and opens it. room has the bytes of the file until it is in the cache.
func (t *remoteTable) fetch(ctx context.Context, f *remoteFile, room *reservation) (openedFile, error) {
	defer room.release()
	if err := os.MkdirAll(filepath.Dir(f.path), 0o777); err != nil {
		return openedFile{}, fmt.Errorf("cannot create a directory for an index table: %w", err)
	}
	temp := f.path + tempSuffix
	if err := t.receive(ctx, f, temp, room.admit); err != nil {
		return openedFile{}, err
	}
	info, err := os.Stat(temp)
	if err == nil {
		err = os.Rename(temp, f.path)
	}
	if err != nil {
		return openedFile{}, err
	}
	file, err := openIndex(f.path)
	if err != nil {
		return openedFile{}, errors.Join(err, os.Remove(f.path))
	}
	t.c.arrived(f.path, info)
	t.mu.Lock()
	dropped := t.files[f.object] != f
	t.mu.Unlock()
	if dropped {
		t.c.forget(f.path) // No listing would remove it. The open file stays readable.
	}
	return openedFile{file: file}, nil
}

// receive downloads an object, or its short form, to a path.
func (t *remoteTable) receive(ctx context.Context, f *remoteFile, path string, admit func(int) error) error {
	if t.receiveShort(ctx, f, path, admit) {
		return nil
	}
	return retryLonger(ctx, true, t.isRecent(), false, func(ctx context.Context) error {
		r, err := objstore.NewReader(ctx, t.bucket(), f.object.Key(t.keyPrefix()))
		if objstore.IsTemporary(err) {
			return fmt.Errorf("%w: %w", errUnavailable, err)
		}
		if err != nil {
			return err
		}
		err = t.c.unpack(f.object, path, r, admit)
		if errors.Is(err, objstore.ErrUnavailable) {
			return fmt.Errorf("%w: %w", errUnavailable, err)
		}
		if err != nil {
			return fmt.Errorf("%w: %w", errBody, err)
		}
		return nil
	})
}
