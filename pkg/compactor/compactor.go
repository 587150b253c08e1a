package compactor

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/diskbudget"
	"logstore/pkg/compactor/leader"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
	"logstore/pkg/store/skipstore"
)

// Chunks reads and writes chunk objects; *store.Store implements it.
type Chunks interface {
	// OpenChunk reads a chunk. The error wraps objstore.ErrNotFound if there is none, chunk.ErrCorrupt if it is
	// damaged, and chunk.ErrForeign if it does not match its key.
	OpenChunk(ctx context.Context, name schema.ChunkName) (*chunk.Chunk, error)
	// StatChunk returns the size of a chunk's object, and when it was written last.
	StatChunk(ctx context.Context, name schema.ChunkName) (objstore.ObjectInfo, error)
	// ObjectSizes returns the sizes of those chunks that have a skip index, without a request for each.
	ObjectSizes(ctx context.Context, refs []model.ChunkRef) (map[model.ChunkRef]int, error)
	// PutObject writes a chunk, and reports whether it did not exist before.
	PutObject(ctx context.Context, ref model.ChunkRef, object []byte) (written bool, err error)
	// CopyChunk writes the object of a chunk under the key that chunks of its time have now. The error wraps
	// objstore.ErrNotFound if there is none.
	CopyChunk(ctx context.Context, name schema.ChunkName) error
	// SyncObjects makes the writes and removals of objects durable.
	SyncObjects(ctx context.Context) error
	DeleteChunk(ctx context.Context, name schema.ChunkName) error
	// EachChunk walks through the chunks of directories.
	EachChunk(ctx context.Context, fn func(name schema.ChunkName, size int64) error, opts ...objstore.ListOption) error
	// InDirectory reports whether the chunks of a period are in a directory.
	InDirectory(period int) bool
	// EachChunkOf lists the chunk objects of some tenants, which are in ascending order, in all stores.
	EachChunkOf(
		ctx context.Context, tenants []string, fn func(schema.ChunkName, objstore.ObjectInfo) error,
		opts ...objstore.ListOption,
	) error
	// EraseSkipIndexes removes skip indexes from the bundles in all stores.
	EraseSkipIndexes(ctx context.Context, e *skipstore.Erasure) error
}

// Deps holds the dependencies of a Compactor. All buckets that they write must be objstore.Guarded.
type Deps struct {
	Periods schema.Periods
	// Bucket returns the bucket with the index objects of a period. Each of these buckets has a lock.
	Bucket func(period int) objstore.Bucket
	Chunks Chunks
	Limits *limits.Overrides
	// MayLabel spares a warning to the selectors that wait for the labels of ingest rules. It may be nil.
	MayLabel retention.MayLabel
	// Retention is the home of the retention in force; nil means the bucket of the newest period.
	Retention objstore.Bucket
	// Unsettled returns an error while Retention may not be that home; it may be nil.
	Unsettled func() error
	// Deletes may be nil.
	Deletes *deletes.Store
	// Owner reports whether the ring selects this member as the compactor; nil means always.
	Owner func() bool
	// Alone reports on shutdown whether no other member reads the bucket; nil means there may be one.
	Alone func() bool
	// Flush flushes the entries in the memory of all members to the bucket, before delete requests are processed; it
	// may be nil. Its error wraps ErrUnresponsive if a member is unresponsive.
	Flush func(ctx context.Context) error
	// UploadIndexes makes all members upload the index rows that are older than an age, before chunks are removed. It may
	// be nil.
	UploadIndexes func(ctx context.Context, age time.Duration) error
	// Disks returns the disks of the directories with chunks. It is called each second if there is a size bound. It may
	// be nil.
	Disks func() ([]retention.Disk, error)
	// Addrs returns the addresses of all members of the ring by their names. It may be nil.
	Addrs func() map[string]string
	// AfterPass is called at the end of each pass, while the lock is held; its context is cancelled when the lock is
	// lost. It may be nil. It is for work that only one member of the cluster should do, such as building missing skip
	// indexes.
	AfterPass func(ctx context.Context) error
	// Helpers returns the other members that may merge chunks during the current pass; nil: there are none.
	Helpers func() []MergeHelper
	// Compacted is called when new index files or merged chunks of a day were compacted. It may be nil.
	Compacted func(day int64)
	// NotLeader is called in place of a pass if another member is the leader. It may be nil.
	NotLeader  func()
	Logger     *slog.Logger
	Registerer prometheus.Registerer
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// ErrUnresponsive is wrapped by errors of Deps.Flush if a member is unresponsive. Its entries would reappear after a delete
// request was processed, so delete requests wait until it responds or is removed from the ring.
var ErrUnresponsive = errors.New("a member does not answer")

// Compactor runs compaction, retention and delete requests. It holds the lock and decides when a pass runs and in which
// order its steps run (pass.go). The caches and schedules that outlast a pass belong to its parts (doc.go). Only
// Status, Report, OnBehalfOf, MergeFor and MergeRequests may be called concurrently.
type Compactor struct {
	// cfg is shared with the parts, and is immutable.
	cfg     *Config
	deps    Deps
	buckets indexBuckets
	metrics *metrics
	status  *status
	lock    *leader.Lock
	next    *nextPass
	turns   turns
	writers *writerDeps
	// merges carries the calls of MergeRequests to Run.
	merges chan chan struct{}

	tables     *tableStore
	marks      *markStore
	superseded *supersededFiles
	retention  *retentionState
	deletes    *deleteState
	compaction *tableCompactor
	garbage    *garbageCollector
}

// New returns a compactor. Working directories of earlier runs are removed.
func New(cfg Config, deps Deps) (*Compactor, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	deps.setDefaults()
	m := newMetrics(deps.Registerer)
	c := &Compactor{
		cfg:     &cfg,
		deps:    deps,
		buckets: indexBuckets{periods: deps.Periods, of: deps.Bucket},
		metrics: m,
		status:  &status{metrics: m},
		next:    &nextPass{},
		turns:   turns{cfg: &cfg},
		merges:  make(chan chan struct{}),
	}
	c.buildParts()
	c.lock = leader.NewLock(cfg.Leader(), leader.Deps{
		Bucket:     c.buckets.newest(),
		Older:      c.buckets.older(),
		Shared:     c.retention.claims.isShared,
		CheckClock: c.checkClock,
		Quarantine: func(ctx context.Context, b objstore.Bucket, key string, why error) error {
			return quarantine(ctx, deps.Logger, b, key, why)
		},
		Logger: deps.Logger,
		Now:    deps.Now,
	})
	return c, c.tables.removeWork()
}

// setDefaults fills in the optional dependencies that the parts use without a check.
func (d *Deps) setDefaults() {
	if d.Retention == nil {
		d.Retention = d.Bucket(len(d.Periods) - 1)
	}
	if d.Unsettled == nil {
		d.Unsettled = func() error { return nil }
	}
	if d.Now == nil {
		d.Now = time.Now
	}
	if d.Logger == nil {
		d.Logger = slog.New(slog.DiscardHandler)
	}
}

// firstRun is the longest time before the first pass.
const firstRun = 15 * time.Second

// Run starts a pass whenever the interval has passed or something is due, until the context is cancelled. It returns
// after the current pass has stopped and the lock is released.
func (c *Compactor) Run(ctx context.Context) error {
	timer := time.NewTimer(min(firstRun, c.cfg.Interval))
	defer timer.Stop()
	disks := newDiskWatch(c.cfg, c.deps.Disks, &c.retention.room.meter, c.deps.Now)
	defer disks.stop()
	for {
		select {
		case <-ctx.Done():
			last, cancel := context.WithTimeout(objstore.WithUnavailableTimeout(context.WithoutCancel(ctx), objstore.UnavailableTimeout), stopTime)
			defer cancel()
			if c.deps.Alone != nil && c.deps.Alone() {
				if err := c.leave(last); err != nil {
					c.deps.Logger.Warn("cannot remove index files that compaction has replaced; Loki would still "+
						"read them if started on this bucket", "err", err)
				}
			}
			c.foldLast(last)
			c.metrics.holdsLock(0)
			if err := c.lock.Release(last); err != nil {
				c.deps.Logger.Warn("cannot release the compactor's lock, the next leader waits until it expires", "err", err)
			}
			return nil
		case <-timer.C:
		case done := <-c.merges:
			c.mergeBetweenPasses(ctx)
			close(done)
			continue
		case <-disks.ticks:
			if !disks.needsPass() {
				continue
			}
			c.turns.hurry(c.deps.Now())
		}
		if err := c.RunOnce(ctx); err != nil && ctx.Err() == nil {
			c.deps.Logger.Error("compaction partly failed, retrying", "err", err)
		}
		timer.Reset(c.pause())
	}
}

// stopTime bounds the work on shutdown.
const stopTime = 15 * time.Second

// leave removes all superseded files, even if they are not due yet. It is called on shutdown of the last member, when
// there are no readers: a Loki that is started on the bucket would count their lines twice, and return deleted lines.
func (c *Compactor) leave(ctx context.Context) (err error) {
	for _, b := range c.buckets.all() {
		err = errors.Join(err, c.leaveBucket(ctx, b))
	}
	return err
}

func (c *Compactor) leaveBucket(ctx context.Context, b objstore.Bucket) error {
	all, err := readManifests(ctx, b)
	if err != nil {
		return err
	}
	files := 0
	for _, m := range all {
		if m.Removed == 0 {
			m.Due = min(m.Due, c.deps.Now().UnixMilli())
			files++
		}
	}
	term, err := c.lock.Observe(ctx, b)
	if err != nil || files+len(term.Revoked) == 0 {
		return err
	}
	if held, err := c.lock.Acquire(ctx); err != nil || !held {
		return errors.Join(err, leader.ErrLost)
	}
	if b != c.buckets.newest() {
		c.lock.AcquireOlder(ctx) // Without the bucket's lock, the guard refuses the removals.
	}
	work := c.lock.Guard(ctx)
	_, err = c.superseded.removeFrom(work, term, b, all)
	return errors.Join(err, term.RemoveRevoked(work))
}

// foldLast merges the events of delete requests into their table before the process ends, unless another member does
// so: Loki may be the next to read the table, and does not read events. The second merge removes the events.
func (c *Compactor) foldLast(ctx context.Context) {
	if c.deps.Deletes == nil || !c.deps.Deletes.UnmergedEvents(ctx) {
		return
	}
	if err := c.lockAndMergeEvents(ctx, 2); err != nil {
		c.deps.Logger.Warn("cannot merge recent changes into the delete request table, retrying at the next start",
			"err", err)
	}
}

// pause returns how long to wait for the next pass.
func (c *Compactor) pause() time.Duration {
	d := c.cfg.Interval
	if c.deps.Deletes != nil {
		if at, ok := c.deps.Deletes.NextDue(); ok && at.After(c.deps.Now()) {
			d = min(d, at.Sub(c.deps.Now()))
		}
	}
	if !c.next.at.IsZero() {
		d = min(d, c.next.at.Sub(c.deps.Now()))
	}
	d = max(d, min(time.Second, c.cfg.Interval))
	return c.turns.pause(d, slices.ContainsFunc(c.buckets.all(), c.retention.claims.isShared))
}

// RunOnce runs one pass if the ring selects this member and it gets the lock.
func (c *Compactor) RunOnce(ctx context.Context) error {
	c.turns.waiting = false
	if c.deps.Owner != nil && !c.deps.Owner() {
		c.follow()
		c.retention.claims.resign(ctx)
		return c.lock.Release(ctx)
	}
	if err := c.askClock(ctx); err != nil {
		c.metrics.holdsLock(0)
		c.status.update(func(s *Status) { s.LastError = err.Error() })
		return err
	}
	others := c.retention.exchangeClaims(ctx)
	err := c.lead(ctx, others)
	if diskbudget.IsFull(err) && c.freeRoomWithoutLock(ctx, others) {
		err = c.lead(ctx, others)
	}
	if ctx.Err() != nil {
		return err // The shutdown releases the locks.
	}
	return errors.Join(err, c.lock.ReleaseShared(ctx))
}

// freeRoomWithoutLock frees room when the disk is too full for the writes of a pass. No other member can take or renew
// the lock on that disk either, and any leader would remove the same chunks.
func (c *Compactor) freeRoomWithoutLock(ctx context.Context, others otherClaims) (freed bool) {
	term, err := c.lock.Observe(ctx, c.buckets.all()...)
	if err != nil {
		return false // The error of the pass is reported.
	}
	return c.retention.freeRoom(ctx, term, others)
}

// lead runs one pass if this member gets the lock.
func (c *Compactor) lead(ctx context.Context, others otherClaims) error {
	held, err := c.lock.Acquire(ctx)
	if err != nil {
		c.metrics.holdsLock(0)
		return err
	}
	if !held {
		c.turns.waiting = c.retention.claims.isShared(c.buckets.newest())
		c.follow()
		return nil
	}
	c.metrics.holdsLock(1)
	busy := c.lock.AcquireOlder(ctx)
	if c.turns.putOff(busy, c.deps.Now()) {
		return nil
	}
	work, stop := c.lock.Keep(ctx)
	began := c.deps.Now()
	err = c.runPass(work, others)
	stop()
	if cause := context.Cause(work); errors.Is(cause, leader.ErrLost) {
		err = errors.Join(leader.ErrLost, err)
	}
	c.metrics.duration.Set(c.deps.Now().Sub(began).Seconds())
	c.metrics.runs.WithLabelValues(statusOf(err)).Inc()
	if err == nil {
		c.metrics.lastSuccess.Set(float64(c.deps.Now().Unix()))
	}
	c.status.update(func(s *Status) {
		s.LastRun, s.LastError = began, ""
		if err != nil {
			s.LastError = err.Error()
		} else {
			s.LastSuccess = c.deps.Now()
		}
	})
	return err
}

// follow resets what only the leader reports.
func (c *Compactor) follow() {
	c.metrics.holdsLock(0)
	c.compaction.follow()
	c.deletes.follow()
	c.retention.follow()
	if c.deps.NotLeader != nil {
		c.deps.NotLeader()
	}
}

func statusOf(err error) string {
	if err != nil {
		return "failure"
	}
	return "success"
}
