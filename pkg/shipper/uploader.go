package shipper

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/diskbudget"
	"logstore/internal/monotime"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper/deliveries"
)

// uploader gets the rows of this process into the bucket. It writes them to the local files, repairs these files
// (repair.go), uploads and announces them (upload.go), and transfers them to or from peers (transfer.go). It is safe
// for concurrent use.
type uploader struct {
	cfg     *Config
	periods schema.Periods
	// bucket, adopting, uploading, uploaded, transfer and disk are those of Deps.
	bucket    func(period int) objstore.Bucket
	adopting  func(context.Context, []schema.ChunkName)
	uploading func(context.Context)
	uploaded  func(Change)
	transfer  func(context.Context, Transferred) error
	disk      *diskbudget.Budget
	logger    *slog.Logger
	metrics   *metrics
	now       func() time.Time

	dirs  *activeDirs
	local *localFiles
	// remote is told of uploads, so that lookups find their rows when the local files are gone.
	remote *remoteIndex
	marker *bucketMarker
	// deliveries knows of lines in other buckets, and adopted has the files of earlier runs, which may belong there.
	deliveries *deliveries.Tracker
	adopted    adoptedFiles
	// uploadTurn is a semaphore for uploads and announcements.
	uploadTurn chan struct{}
	// work counts running calls of put and transferIn.
	work sync.WaitGroup

	mu     sync.Mutex
	closed bool
	active map[tableKey]*headTable
}

func newUploader(
	cfg *Config, deps Deps, m *metrics, local *localFiles, remote *remoteIndex, marker *bucketMarker,
) *uploader {
	return &uploader{
		cfg:        cfg,
		periods:    deps.Periods,
		bucket:     deps.Bucket,
		adopting:   deps.Adopting,
		uploading:  deps.Uploading,
		uploaded:   deps.Uploaded,
		transfer:   deps.Transfer,
		disk:       deps.Disk,
		logger:     deps.Logger,
		metrics:    m,
		now:        time.Now,
		dirs:       local.dirs,
		local:      local,
		remote:     remote,
		marker:     marker,
		uploadTurn: make(chan struct{}, 1),
		active:     map[tableKey]*headTable{},
	}
}

// put implements Shipper.Put.
func (u *uploader) put(ctx context.Context, entries []schema.IndexEntry) error {
	if err := u.begin(); err != nil {
		return err
	}
	defer u.work.Done()

	tables, err := u.split(entries)
	if err != nil {
		return err
	}
	u.addDelivered(ctx, tables)
	errs := make([]error, 0, len(tables))
	var wait errgroup.Group
	wait.SetLimit(maxWriting)
	var mu sync.Mutex
	for key, list := range tables {
		t := u.headTable(key)
		wait.Go(func() error {
			if err := u.putAnywhere(ctx, t, list); err != nil {
				mu.Lock()
				defer mu.Unlock()
				errs = append(errs, err)
			}
			return nil
		})
	}
	_ = wait.Wait() // errs has the errors.
	return errors.Join(errs...)
}

// split groups chunks by table.
func (u *uploader) split(entries []schema.IndexEntry) (map[tableKey][]headEntry, error) {
	tables := make(map[tableKey][]headEntry)
	for i := range entries {
		e := &entries[i]
		if e.Ref.Through < e.Ref.From || e.Ref.Tenant == "" {
			key := schema.ChunkKey(e.Ref, schema.Nested)
			return nil, fmt.Errorf("cannot index chunk %s: invalid time range or tenant", key)
		}
		series := schema.Series{ID: schema.SeriesIDOf(e.Labels), Labels: e.Labels}
		chunk := schema.ChunkName{
			ChunkRef: e.Ref,
			Layout:   u.periods.LayoutOf(e.Ref.From),
			Sized:    e.Entries > 0,
			KB:       e.KB,
			Entries:  e.Entries,
		}
		for _, span := range u.periods.DayRanges(e.Ref.From, e.Ref.Through) {
			key := tableKey{span.Period, span.Day}
			tables[key] = append(tables[key], headEntry{series: series, chunk: chunk, span: span})
		}
	}
	return tables, nil
}

func (u *uploader) headTable(key tableKey) *headTable {
	u.mu.Lock()
	defer u.mu.Unlock()
	t := u.active[key]
	if t == nil {
		t = &headTable{
			local:  u.local,
			period: key.period,
			day:    key.day,
			name:   u.periods[key.period].Table(key.day),
			turn:   make(chan struct{}, 1),
		}
		u.active[key] = t
	}
	return t
}

// maintain does the work of each Config.UploadInterval.
func (u *uploader) maintain(ctx context.Context) {
	if err := u.sealBefore(ctx, monotime.Of(u.now().Add(-time.Minute-fileSpan))); err != nil {
		u.logger.Error("cannot finalize local index files for upload, retrying", "err", err)
	}
	u.repairMissing()
	u.uploadLogged(ctx, false)
	u.local.dropUploaded()
	u.publishLosses(ctx)
	u.deliveries.Maintain(ctx)
}

// flushBefore seals the files whose quarter of an hour had begun by a time of monotime.Now, and uploads all sealed
// files.
func (u *uploader) flushBefore(ctx context.Context, before int64) error {
	if err := u.sealBefore(ctx, before); err != nil {
		return err
	}
	return u.upload(ctx, true)
}

// sealBefore seals the active files whose quarter of an hour had begun by a time of monotime.Now.
func (u *uploader) sealBefore(ctx context.Context, before int64) error {
	u.mu.Lock()
	tables := slices.Collect(maps.Values(u.active))
	u.mu.Unlock()
	for _, t := range tables {
		if err := t.seal(ctx, before); err != nil {
			return err
		}
	}
	return nil
}

// uploadLogged calls upload and logs its error at level debug: upload has logged the error of each file, and is
// retried.
func (u *uploader) uploadLogged(ctx context.Context, force bool) {
	if err := u.upload(ctx, force); err != nil {
		u.logger.Debug("index files not uploaded yet", "err", err)
	}
}

// begin registers a call that shutdown waits for. It returns ErrClosed after the shutdown has begun. The caller must
// call work.Done.
func (u *uploader) begin() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.closed {
		return ErrClosed
	}
	u.work.Add(1)
	return nil
}

// closing reports whether the shutdown has begun.
func (u *uploader) closing() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.closed
}

var errLostAtShutdown = errors.New("index files were lost before their upload: run logstore rebuild-index -write")

// shutdown uploads or transfers the remaining files and accepts no more. Files that stay on the disk are no failure.
func (u *uploader) shutdown(ctx context.Context) error {
	ctx = objstore.WithUnavailableTimeout(ctx, objstore.UnavailableTimeout)
	ctx, cancel := context.WithTimeout(ctx, u.cfg.ShutdownTimeout)
	defer cancel()
	u.mu.Lock()
	u.closed = true
	u.mu.Unlock()
	u.work.Wait()

	lost := len(u.local.losses.all())
	err := u.lastUpload(ctx)
	if err == nil {
		u.remote.recent.noteUploads(ctx, u.lossesToPublish)
		err = u.local.dropAllUploaded()
	} else {
		u.logger.Error("index files not uploaded, kept for the next start", "files", u.local.waiting(), "err", err)
		err = nil
		for _, f := range u.local.filter(func(f *localFile) bool { return f.uploaded.IsZero() }) {
			err = errors.Join(err, u.repair(f))
		}
	}
	if len(u.local.losses.all()) > lost {
		err = errors.Join(err, errLostAtShutdown)
	}
	return err
}

// lastUpload uploads the remaining files, and transfers them to peers if that fails. If the peers do not accept them
// either, it continues to wait for the bucket.
func (u *uploader) lastUpload(ctx context.Context) error {
	if u.transfer == nil {
		return u.flushBefore(ctx, math.MaxInt64)
	}
	short, cancel := context.WithTimeout(ctx, maxUploadWait)
	defer cancel()
	err := u.flushBefore(short, math.MaxInt64)
	if err == nil {
		return nil
	}
	u.transferOut(ctx)
	if u.local.waiting() == 0 {
		return nil
	}
	return u.flushBefore(ctx, math.MaxInt64)
}
