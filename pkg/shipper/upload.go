package shipper

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/failpoint"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
)

const (
	minBackoff = time.Second
	maxBackoff = 5 * time.Minute
)

// Failpoints for crashes between the write of index rows and the end of their upload.
var (
	pointWritten  = failpoint.New("shipper/written", "index rows are on disk, but the write is not yet confirmed")
	pointPacked   = failpoint.New("shipper/packed", "an index file is compressed, but not yet uploaded")
	pointUploaded = failpoint.New("shipper/uploaded", "an index file is uploaded, but the upload is not yet recorded")
	pointDropping = failpoint.New("shipper/dropping",
		"an index file is uploaded, but its local copy is not yet removed")
)

// upload uploads all sealed files, with force also those in backoff. Files that fail are kept and retried.
func (u *uploader) upload(ctx context.Context, force bool) error {
	// One upload at a time: Flush must not return before a running upload has finished.
	select {
	case u.uploadTurn <- struct{}{}:
		defer func() { <-u.uploadTurn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	var errs []error
	var done []*localFile
	u.sortAdoptedBeforeUpload(ctx)
	due := u.local.due(u.now(), force)
	u.announceAdopted(ctx, due)
	if len(due) > 0 && u.uploading != nil {
		u.uploading(ctx)
	}
	for _, f := range due {
		err := ctx.Err()
		if err == nil {
			err = u.uploadFile(ctx, f)
			u.metrics.uploads[u.periods[f.period].Store].WithLabelValues(status(err)).Inc()
		}
		if err != nil {
			errs = append(errs, err)
			u.logger.Error("cannot upload index file, retrying", "table", f.table, "file", f.name, "err", err)
		}
		u.local.uploadEnded(f, u.now(), err)
		if err == nil {
			f.delivered()
			u.local.recordUploaded()
			done = append(done, f)
		}
	}
	if len(done) > 0 {
		u.publish(ctx, done)
	}
	return errors.Join(errs...)
}

// publish tells the other members of uploads. The caller holds uploadTurn.
func (u *uploader) publish(ctx context.Context, files []*localFile) {
	uploads := make([]upload, len(files))
	for i, f := range files {
		uploads[i] = upload{Table: f.table, Name: f.object().Name, At: f.uploaded.UnixMilli()}
	}
	u.marker.mark(ctx)
	u.confirmDelivered(ctx, files)
	u.remote.recent.addOwn(uploads)
	u.remote.clearOutages()
	u.announce(files, uploads)
}

func (u *uploader) uploadFile(ctx context.Context, f *localFile) error {
	if err := u.repair(f); err != nil || len(*f.segments.Load()) == 0 {
		return err
	}
	p := &u.periods[f.period]
	key := f.object().Key(p.TableKey(f.table))
	var short ShortForm
	marshal := func() ([]byte, error) {
		return f.marshalBolt(func(path string) ([]byte, error) {
			object, err := boltindex.Compress(path)
			short = Shorten(path, p, f.day, key, len(object))
			return object, err
		})
	}
	if p.Store == schema.StoreTSDB {
		marshal = f.marshalTSDB
	}
	object, err := marshal()
	if isFull(err) && u.disk.Evacuate(u.dirs.tableDir(f.table)) {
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
	if err := u.bucket(f.period).Put(ctx, key, object); err != nil {
		return fmt.Errorf("cannot upload %s: %w", key, err)
	}
	if err := pointUploaded.Hit(); err != nil {
		return err
	}
	short.Put(ctx, u.bucket(f.period), u.logger)
	u.metrics.uploadedBytes.Add(float64(len(object)))
	u.logger.Info("index file uploaded", "key", key, "bytes", len(object))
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
func (l *localFiles) dropUploaded() {
	if err := l.drop(l.expired(l.now().Add(-l.cfg.retention()))); err != nil {
		l.logger.Error("cannot delete uploaded index files from the local disk; they keep using disk space", "err", err)
	}
}

// dropAllUploaded removes all uploaded files at shutdown. The next start finds them in the bucket.
func (l *localFiles) dropAllUploaded() error {
	files := l.expired(l.now().Add(time.Hour))
	err := l.drop(files)
	for _, f := range files {
		_ = os.Remove(l.dirs.tableDir(f.table)) // It succeeds if the directory is empty.
	}
	return err
}

func (l *localFiles) drop(files []*localFile) error {
	if len(files) == 0 {
		return nil
	}
	var errs []error
	defer l.recordUploaded()
	for _, f := range files {
		if err := pointDropping.Hit(); err != nil {
			return err
		}
		// Lookups that have the file open can still read it. New lookups use the upload.
		l.remove(f)
		for _, p := range *f.segments.Load() {
			l.dirs.decoded.forget(p.path)
			errs = append(errs, l.dirs.pool.forget(p.path))
			l.dirs.unmarkUploaded(f.table, p.path)
		}
	}
	return errors.Join(errs...)
}
