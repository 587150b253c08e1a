package shipper

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"math/rand/v2"
	"time"

	"logstore/internal/monotime"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper/deliveries"
)

// ErrClosed is returned by Put after Run has ended.
var ErrClosed = errors.New("the index is closed")

// Shipper is the index of all periods. It runs the lookups, and leaves writes to its uploader. It has no mutable state
// beside that of its parts (doc.go), and is safe for concurrent use.
type Shipper struct {
	cfg     Config
	periods schema.Periods
	bucket  func(period int) objstore.Bucket
	logger  *slog.Logger
	metrics *metrics
	// pool holds the open bbolt files: the local ones, and those of copies.
	pool    *pool
	decoded *decodedFiles

	local    *localFiles
	remote   *remoteIndex
	marker   *bucketMarker
	uploader *uploader
	// deliveries knows of lines in other buckets. The uploader keeps it up to date. It is nil for tools.
	deliveries *deliveries.Tracker
}

// tableKey identifies a table.
type tableKey struct {
	period int
	day    int64
}

// New opens the local directories, removes incomplete files, and adopts the files that were not uploaded.
func New(cfg Config, deps Deps) (*Shipper, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if err := deps.Periods.Validate(); err != nil {
		return nil, err
	}
	if deps.Logger == nil {
		deps.Logger = slog.New(slog.DiscardHandler)
	}
	s := newShipper(cfg, deps)

	unmarked := s.marker.wasUnmarked()
	if err := s.local.dirs.create(); err != nil {
		return nil, err
	}
	// Only queries need the cache, but a wrong directory should stop the start.
	if err := s.remote.openCaches(); err != nil {
		return nil, err
	}
	if err := s.local.adopt(); err != nil {
		return nil, err
	}
	s.uploader.trackDeliveries(unmarked)
	s.deliveries = s.uploader.deliveries
	return s, nil
}

// newShipper builds the parts. Each part uses only those that are built before it.
func newShipper(cfg Config, deps Deps) *Shipper {
	m := newMetrics(deps.Registerer)
	s := &Shipper{
		cfg:     cfg,
		periods: deps.Periods,
		bucket:  deps.Bucket,
		logger:  deps.Logger,
		metrics: m,
		pool:    newPool(cfg.MaxOpenFiles, m.openFiles),
		decoded: newDecodedFiles(&cfg, m),
	}
	dirs := &activeDirs{
		cfg:     &cfg,
		periods: deps.Periods,
		paths:   cfg.activeDirs(deps.Periods),
		pool:    s.pool,
		decoded: s.decoded,
		logger:  deps.Logger,
		metrics: m,
		now:     time.Now,
	}
	s.local = &localFiles{
		cfg:       &cfg,
		periods:   deps.Periods,
		dirs:      dirs,
		logger:    deps.Logger,
		metrics:   m,
		now:       time.Now,
		started:   time.Now(),
		noting:    make(chan struct{}, 1),
		announced: Position{Run: rand.Uint64()},
	}
	newWaitingFiles(deps.Registerer, s.local)
	s.remote = newRemoteIndex(&cfg, deps, m, s.pool, s.decoded, s.local)
	s.marker = &bucketMarker{
		dir:      dirs.uploaderDir(),
		readOnly: cfg.ReadOnly,
		periods:  deps.Periods,
		bucket:   deps.Bucket,
		newest:   s.remote.recent.bucket,
		remote:   s.remote,
		logger:   deps.Logger,
		now:      time.Now,
	}
	s.uploader = newUploader(&cfg, deps, m, s.local, s.remote, s.marker)
	return s
}

// Run uploads finished files and refreshes the tables in use until the context ends. Then it uploads or transfers all
// files within Config.ShutdownTimeout, and closes the index. The next start uploads the rest.
func (s *Shipper) Run(ctx context.Context) error {
	s.uploader.uploadLogged(ctx, true)
	preparing := make(chan struct{})
	go func() {
		defer close(preparing)
		s.deliveries.Maintain(ctx)
		s.uploader.publishLosses(ctx)
		s.marker.checkAtStart(ctx)
		s.remote.copies.findShortForms(ctx)
		s.remote.becomeReady(ctx)
	}()
	defer func() { <-preparing }()
	ticker := time.NewTicker(s.cfg.UploadInterval)
	defer ticker.Stop()
	resync := time.NewTicker(min(s.cfg.ResyncInterval, s.cfg.TSDB.ResyncInterval))
	defer resync.Stop()
	for {
		select {
		case <-ctx.Done():
			return s.shutdown(context.WithoutCancel(ctx))
		case <-ticker.C:
			s.uploader.maintain(ctx)
		case <-resync.C:
			s.remote.resync(ctx)
			s.local.dirs.sweepCorrupt()
		}
	}
}

// Ready returns an error until the tables of QueryReadyDays are downloaded.
func (s *Shipper) Ready() error { return cmp.Or(s.remote.copies.Ready(), s.remote.tsdb.Ready()) }

// Flush uploads all files now. The rows written before the call are in the bucket when it returns nil.
func (s *Shipper) Flush(ctx context.Context) error {
	return s.uploader.flushBefore(ctx, math.MaxInt64)
}

// FlushBefore is Flush for the files that may have rows from before a time. It costs nothing if there are none.
func (s *Shipper) FlushBefore(ctx context.Context, before time.Time) error {
	return s.uploader.flushBefore(ctx, monotime.Of(before))
}

// Put writes the index rows of chunks to the tables of all days that they overlap. Rows are on disk and visible to
// lookups when it returns nil. Many chunks in one call cost far less than many calls. If it returns an error, some rows
// may have been written. Put is idempotent.
func (s *Shipper) Put(ctx context.Context, entries []schema.IndexEntry) (err error) {
	defer func(begin time.Time) { s.metrics.observe(opWrite, begin, err) }(time.Now())
	return s.uploader.put(ctx, entries)
}

// shutdown uploads or transfers the remaining files and closes the index. Files that stay on the disk are no failure.
func (s *Shipper) shutdown(ctx context.Context) error {
	return errors.Join(s.uploader.shutdown(ctx), s.pool.close(), s.remote.tsdb.pool.close())
}
