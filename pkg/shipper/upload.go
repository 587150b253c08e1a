package shipper

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/internal/atomicfile"
	"logstore/internal/backoff"
	"logstore/internal/failpoint"
	"logstore/internal/truncate"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
)

const (
	uploaderDirectory = "uploader"
	uploaderFile      = "name"
	// tempSuffix is that of incomplete files.
	tempSuffix = ".temp"
	// packSuffix is that of files that are merged for an upload.
	packSuffix = ".pack" + tempSuffix
	// snapshotSuffix is that of copies that Loki made for its queries.
	snapshotSuffix = ".snapshot"
	// corruptSuffix is that of quarantined files.
	corruptSuffix = ".corrupt"

	minBackoff = time.Second
	maxBackoff = 5 * time.Minute
)

// Failpoints for crashes between the write of index rows and the end of their upload.
var (
	pointWritten  = failpoint.New("shipper/written", "index rows are on the disk, the writer has no result yet")
	pointPacked   = failpoint.New("shipper/packed", "an index file is packed, its upload has not begun")
	pointUploaded = failpoint.New("shipper/uploaded", "an index file is in the bucket, this process has not recorded it")
	pointDropping = failpoint.New("shipper/dropping", "an index file was uploaded, its local file is about to be removed")
)

// openActiveDirectories reads the uploader's name and adopts the files of earlier runs.
func (s *Shipper) openActiveDirectories() error {
	for _, dir := range s.dirs {
		if err := os.MkdirAll(dir, 0o777); err != nil {
			return fmt.Errorf("cannot open active index directory: %w", err)
		}
	}
	// Only queries need the cache, but a wrong directory should stop the start.
	if err := errors.Join(s.copies.openCache(), s.tsdb.openCache()); err != nil {
		return err
	}
	if err := s.readUploader(filepath.Join(s.dirs[0], uploaderDirectory, uploaderFile)); err != nil {
		return fmt.Errorf("cannot keep the uploader's name: %w", err)
	}
	s.dropRecorded()
	for _, dir := range s.dirs {
		if err := s.adoptTables(dir); err != nil {
			return err
		}
		sweepCorrupt(dir, maxCorruptFiles, s.logger)
	}
	s.findLosses()
	return nil
}

// adoptTables adopts the tables in a directory.
func (s *Shipper) adoptTables(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("cannot open active index directory: %w", err)
	}
	for _, e := range entries {
		if e.Name() == uploaderDirectory || slices.Contains(lokiDirectories, e.Name()) {
			continue
		}
		if err := s.adoptTable(dir, e); err != nil {
			return fmt.Errorf("cannot open active table %s: %w", e.Name(), err)
		}
	}
	return nil
}

// lokiDirectories are left by Loki in its tsdb_shipper.active_index_directory. It uploads their contents at shutdown.
var lokiDirectories = []string{"wal", "scratch", "multitenant", "per_tenant"}

// tableDir returns the directory of a table's local files.
func (s *Shipper) tableDir(table string) string {
	dir := s.cfg.ActiveIndexDirectory
	if period, _, ok := s.periods.FindTable(table); ok {
		dir = s.cfg.activeDir(&s.periods[period])
	}
	return filepath.Join(dir, table)
}

// readUploader reads the uploader's name, or creates it. The name is kept over restarts, so that a repeated upload
// replaces the same object.
func (s *Shipper) readUploader(path string) error {
	ok := atomicfile.Load(path, s.logger, func(text []byte) error {
		s.uploader = strings.TrimSpace(string(text))
		if !isPlainName(s.uploader) {
			return fmt.Errorf("%s is no name of an uploader", truncate.Short(string(text)))
		}
		return nil
	})
	if ok {
		return nil
	}
	s.uploader = shortName(s.cfg.IngesterID) + "-" + strconv.FormatInt(s.now().UnixNano(), 10)
	return atomicfile.Replace(path, []byte(s.uploader), 0o644)
}

// maxName bounds a member's name within file names, which are limited to 255 bytes.
const maxName = 150

// shortName returns a name of at most maxName bytes. It replaces the rest of a longer one by a hash.
func shortName(name string) string {
	if len(name) <= maxName {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return strings.ToValidUTF8(name[:maxName-17], "") + "-" + hex.EncodeToString(sum[:8])
}

// adoptTable adopts the files in a table's directory. Directories that are not a table of any period are ignored.
func (s *Shipper) adoptTable(parent string, e fs.DirEntry) error {
	name := e.Name()
	period, day, ok := s.periods.FindTable(name)
	if !ok {
		s.logger.Warn("unknown entry in active index directory, ignoring", "name", name)
		return nil
	}
	dir := filepath.Join(parent, name)
	if !e.IsDir() {
		// Loki 1 wrote a table as one file.
		if err := moveIntoDirectory(dir); err != nil {
			return err
		}
	}
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, f := range files {
		path := filepath.Join(dir, f.Name())
		switch {
		case f.IsDir() || strings.HasSuffix(f.Name(), corruptSuffix):
		case strings.HasSuffix(f.Name(), tempSuffix), strings.HasSuffix(f.Name(), snapshotSuffix):
			if err := os.Remove(path); err != nil {
				return err
			}
		default:
			s.adoptFile(period, day, name, f.Name(), path)
		}
	}
	_ = os.Remove(dir) // It succeeds if the directory is empty.
	return nil
}

// moveIntoDirectory replaces a file by a directory of the same name that contains it.
func moveIntoDirectory(path string) error {
	if err := os.Rename(path, path+tempSuffix); err != nil {
		return err
	}
	if err := os.Mkdir(path, 0o777); err != nil {
		return err
	}
	return os.Rename(path+tempSuffix, filepath.Join(path, filepath.Base(path)))
}

// adoptFile adds a file of an earlier run to the local files. A damaged one is quarantined, so that it does not prevent
// the start.
func (s *Shipper) adoptFile(period int, day int64, table, name, path string) {
	s.markPending(table, path)
	if err := boltindex.Check(path); errors.Is(err, boltindex.ErrCorrupt) {
		s.quarantine(path, err)
		return
	}
	f := newLocalFile(s, period, day, table, name)
	f.sealed, f.partial, f.justAdopted = true, true, true
	f.setSegments([]*segment{{path: path}})
	s.local.add(f)
}

// makeDirectory creates the directory of a table.
func (s *Shipper) makeDirectory(table string) error {
	if err := os.MkdirAll(s.tableDir(table), 0o777); err != nil {
		return fmt.Errorf("cannot make a directory for an index table: %w", err)
	}
	return nil
}

// quarantine renames a corrupt local file. There is no other copy of its rows, but their chunks are in the bucket.
func (s *Shipper) quarantine(path string, cause error) {
	s.metrics.corruptFiles.Inc()
	quarantine(path, cause, s.logger)
}

// forgetDecoded removes the decoded content of a file from the caches.
func (s *Shipper) forgetDecoded(path string) {
	s.sets.forget(path)
	s.rows.forget(path)
}

// forget removes a local file. It stays readable for lookups that have it open.
func (s *Shipper) forget(path string) {
	s.forgetDecoded(path)
	if err := s.pool.forget(path); err != nil {
		s.logger.Warn("cannot delete part of index file", "path", path, "err", err)
	}
}

// upload uploads all sealed files, with force also those in backoff. Files that fail are kept and retried.
func (s *Shipper) upload(ctx context.Context, force bool) error {
	// One upload at a time: Flush must not return before a running upload has finished.
	select {
	case s.uploadTurn <- struct{}{}:
		defer func() { <-s.uploadTurn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	var errs []error
	var done []*localFile
	s.sortAdoptedBeforeUpload(ctx)
	due := s.local.due(s.now(), force)
	s.announceAdopted(ctx, due)
	if len(due) > 0 && s.uploading != nil {
		s.uploading(ctx)
	}
	for _, f := range due {
		err := ctx.Err()
		if err == nil {
			err = s.uploadFile(ctx, f)
			s.metrics.uploads[s.periods[f.period].Store].WithLabelValues(status(err)).Inc()
		}
		if err != nil {
			errs = append(errs, err)
			s.logger.Error("cannot upload index file, retrying", "table", f.table, "file", f.name, "err", err)
		}
		s.local.uploadEnded(f, s.now(), err)
		if err == nil {
			f.delivered()
			s.recordUploaded()
			done = append(done, f)
		}
	}
	if len(done) > 0 {
		s.publish(ctx, done)
	}
	return errors.Join(errs...)
}

// publish tells the other members of uploads. The caller holds uploadTurn.
func (s *Shipper) publish(ctx context.Context, files []*localFile) {
	uploads := make([]upload, len(files))
	for i, f := range files {
		uploads[i] = upload{Table: f.table, Name: f.object().Name, At: f.uploaded.UnixMilli()}
	}
	s.mark(ctx)
	s.confirmDelivered(ctx, files)
	s.recent.addOwn(uploads)
	s.copies.clearOutages()
	s.tsdb.clearOutages()
	s.announce(files, uploads)
}

func (s *Shipper) uploadFile(ctx context.Context, f *localFile) error {
	if err := f.repair(); err != nil || len(*f.segments.Load()) == 0 {
		return err
	}
	p := &s.periods[f.period]
	marshal := f.marshalBolt
	if p.Store == schema.StoreTSDB {
		marshal = f.marshalTSDB
	}
	object, err := marshal()
	if isFull(err) && s.disk.Evacuate(s.tableDir(f.table)) {
		object, err = marshal()
	}
	if err != nil {
		return err
	}
	if len(object) == 0 {
		return nil // the file has no chunks
	}
	if err := pointPacked.Hit(); err != nil {
		return err
	}
	key := f.object().Key(p.TableKey(f.table))
	if err := s.bucket(f.period).Put(ctx, key, object); err != nil {
		return fmt.Errorf("cannot upload %s: %w", key, err)
	}
	if err := pointUploaded.Hit(); err != nil {
		return err
	}
	s.metrics.uploadedBytes.Add(float64(len(object)))
	s.logger.Info("index file uploaded", "key", key, "bytes", len(object))
	return nil
}

// uploadEnded records the result of an upload.
func (l *localFiles) uploadEnded(f *localFile, now time.Time, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		f.uploaded, f.failures = now, 0
		return
	}
	f.retryAt = now.Add(backoff.Delay(minBackoff, maxBackoff, f.failures))
	f.failures++
}

// dropUploaded removes local files after all members have had time to list their uploads.
func (s *Shipper) dropUploaded() {
	if err := s.drop(s.local.expired(s.now().Add(-s.cfg.retention()))); err != nil {
		s.logger.Error("cannot delete uploaded index files", "err", err)
	}
}

// dropAllUploaded removes all uploaded files at shutdown. The next start finds them in the bucket.
func (s *Shipper) dropAllUploaded() error {
	files := s.local.expired(s.now().Add(time.Hour))
	err := s.drop(files)
	for _, f := range files {
		_ = os.Remove(s.tableDir(f.table)) // It succeeds if the directory is empty.
	}
	return err
}

func (s *Shipper) drop(files []*localFile) error {
	if len(files) == 0 {
		return nil
	}
	var errs []error
	defer s.recordUploaded()
	for _, f := range files {
		if err := pointDropping.Hit(); err != nil {
			return err
		}
		// Lookups that have the file open can still read it. New lookups use the upload.
		s.local.remove(f)
		for _, p := range *f.segments.Load() {
			s.forgetDecoded(p.path)
			errs = append(errs, s.pool.forget(p.path))
			s.unmarkUploaded(f.table, p.path)
		}
	}
	return errors.Join(errs...)
}
