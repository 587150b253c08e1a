package leader

import (
	"context"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"logstore/internal/poller"
	"logstore/pkg/objstore"
)

// FilePrefix begins the names of compacted index files of store boltdb-shipper, and is a part of those of store tsdb.
// No writer's file has it.
const FilePrefix = "compactor"

// watchInterval returns how old the notices may be with which a member chooses the key of a new chunk.
func (c *Config) watchInterval() time.Duration {
	return max(min(c.Grace/4, c.LockTTL/12), 500*time.Millisecond)
}

// Watch reads the notices of the leader on each member, whether it is the leader or not. It is safe for concurrent use.
type Watch struct {
	cfg Config
	// index has the bucket of each period, and buckets has each of them once.
	index   []objstore.Bucket
	buckets []objstore.Bucket
	logger  *slog.Logger
	poller  *poller.Poller

	mu   sync.Mutex
	view *watchView
}

// watchView is the result of one reading of the notices. It is immutable.
type watchView struct {
	// began is when the reading began; zero before the first.
	began   time.Time
	notices Notices
	revoked map[string]bool
	horizon *Horizon
}

// youngerThan reports whether the reading began less than the given time ago, by the monotonic and the wall clock.
func (v *watchView) youngerThan(age time.Duration) bool {
	return !v.began.IsZero() && poller.Age(v.began) < age
}

// NewWatch returns a watch over the buckets of the index that has not read them yet.
func NewWatch(cfg Config, index []objstore.Bucket, logger *slog.Logger) *Watch {
	w := &Watch{cfg: cfg, index: index, logger: logger, view: &watchView{horizon: &Horizon{}}}
	// Without new chunks only the horizon counts: it is read several times before a published change is seen.
	w.poller = poller.New(poller.Config{Interval: cfg.watchInterval(), IdleInterval: cfg.Grace / 4})
	for _, b := range index {
		if !slices.Contains(w.buckets, b) {
			w.buckets = append(w.buckets, b)
		}
	}
	return w
}

// Run reads the notices periodically until the context ends.
func (w *Watch) Run(ctx context.Context) error {
	failing := false
	w.poller.Run(ctx, func(ctx context.Context) error {
		_, err := w.read(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			w.logger.Warn("cannot read the compactor's records of changes in progress, retrying", "err", err)
		}
		failing = err != nil
		return err
	})
	return nil
}

func (w *Watch) current() *watchView {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.view
}

// read reads the notices. Several readings may run at the same time; the one that began last is kept.
func (w *Watch) read(ctx context.Context) (*watchView, error) {
	began := time.Now()
	if len(w.buckets) > 1 {
		// The store of one period must not hold up those who wait for the reading because of another period.
		ctx = objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout)
	}
	all, err := readNotices(ctx, w.buckets, w.current().notices)
	if err != nil {
		return nil, err
	}
	v := &watchView{began: began, notices: all, revoked: all.revoked(), horizon: all.horizon()}
	w.mu.Lock()
	defer w.mu.Unlock()
	v.horizon.Raise(w.view.horizon)
	if !began.Before(w.view.began) {
		w.view = v
	}
	return v, nil
}

// Horizon returns the time in nanoseconds before which retention may have removed lines of a tenant, so that results
// must neither be cached nor taken from a cache. It is math.MinInt64 if nothing was removed, and math.MaxInt64 if the
// notices were not read for so long that lookups may see a removal that the watch does not know.
func (w *Watch) Horizon(tenant string) int64 {
	v := w.current()
	if !v.youngerThan(max(w.cfg.Grace, 4*w.cfg.watchInterval())) {
		return math.MaxInt64
	}
	return v.horizon.of(tenant)
}

// Condemned reports whether a chunk with this content key may be removed at any moment. A new chunk must not get it.
// Condemned waits for a reading of the notices if the last one is too old. Without a recent reading it returns true for
// every key, because the leader may have announced and begun a sweep since (Term.Condemn).
func (w *Watch) Condemned(contentKey string) bool {
	w.poller.Use(0)
	v := w.current()
	return !v.youngerThan(2*w.cfg.watchInterval()) || v.notices.Condemned(contentKey)
}

// WithoutRevoked returns buckets whose listings lack the revoked index files, for lookups. Equal buckets stay equal.
func (w *Watch) WithoutRevoked(buckets ...objstore.Bucket) []objstore.Bucket {
	out := make([]objstore.Bucket, len(buckets))
	for i, b := range buckets {
		out[i] = watchedBucket{Bucket: b, watch: w}
	}
	return out
}

type watchedBucket struct {
	objstore.Bucket
	watch *Watch
}

// Unwrap returns the bucket inside.
func (b watchedBucket) Unwrap() objstore.Bucket { return b.Bucket }

// List implements objstore.Bucket. A file is revoked before it appears, so the notices count that were read after the
// listing. A recent reading without an upload will do as well: an upload is announced for at least half of the lock's
// TTL before a successor revokes it.
func (b watchedBucket) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	var listed []objstore.ObjectInfo
	compacted := false
	err := b.Bucket.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		listed = append(listed, o)
		compacted = compacted || strings.Contains(o.Key[strings.LastIndexByte(o.Key, '/')+1:], FilePrefix)
		return nil
	}, opts...)
	if err != nil {
		return err
	}
	if compacted {
		b.watch.poller.Use(0) // Concurrent listings share this reading.
	}
	v := b.watch.current()
	revoked := v.revoked
	if compacted && (!v.youngerThan(b.watch.cfg.LockTTL/4) || len(v.notices.of(kindUpload)) > 0) {
		// The notices on index files are in the bucket of these files, so no other bucket has to answer.
		own, err := readNotices(ctx, []objstore.Bucket{b.Bucket}, v.notices)
		if err != nil {
			return err
		}
		revoked = own.revoked()
	}
	for _, o := range listed {
		if revoked[o.Key] {
			continue
		}
		if err := fn(o); err != nil {
			return err
		}
	}
	return nil
}
