package bundler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/semaphore"

	"logstore/pkg/compactor"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/skipstore"
)

// Bundler builds missing skip indexes of past days, and merges their bundles. Skip indexes are missing if Loki wrote
// the chunks, if skip indexes were disabled, if one was lost, or if its version is no longer supported.
//
// Register must be called first. Merge, RunBuild and Changed may be called concurrently with the other methods.
type Bundler struct {
	// Bucket has the tables and chunks. Index files are downloaded to its Dir, which is created if necessary.
	Bucket *fsck.Bucket
	// Build returns the encoded skip index of a chunk, and Write stores some of them as bundles. Both are called
	// concurrently.
	Build func(ctx context.Context, name schema.ChunkName) ([]byte, error)
	Write func(ctx context.Context, encoded map[model.ChunkRef][]byte) error
	// ReadTiny reads a tiny chunk, and Copies stores and merges their copies. With a Copies of nil, all are removed.
	ReadTiny func(ctx context.Context, name schema.ChunkName) ([]byte, error)
	Copies   *skipstore.Store
	// CopiesDropped is called when the copies of missing chunks have left the bucket. It may be nil.
	CopiesDropped func(ctx context.Context)
	// PerPass bounds the chunks that a pass reads. With 0, a pass only removes the bundles of deleted tables, and the
	// copies of removed chunks.
	PerPass int
	// Memory bounds the bytes of bundles that all merges of this process hold together. It is at least MinMemory.
	Memory int64
	// PassTime is how long a pass starts new work; 0: no bound.
	PassTime time.Duration
	// Helpers returns the other members that may run merges; nil: there are none. They get merges when the lag has
	// reached SpreadAfter.
	Helpers     func() []Helper
	SpreadAfter time.Duration
	// BuildHelpers is the same for builds, which they get at once.
	BuildHelpers func() []BuildHelper
	// Logger may be nil.
	Logger *slog.Logger
	// Now is the clock; nil means time.Now.
	Now func() time.Time

	metrics *metrics
	backlog *compactor.Backlog
	memory  *semaphore.Weighted
	// builds bounds the chunks that all tasks read together.
	builds *semaphore.Weighted
	left   leftCounts
	// changed is set when the index of a past day has changed.
	changed atomic.Bool
	// openChanged is the same for the days that are not past. removeOpenAt is when the next replaced bundle may be
	// removed; zero if there are none.
	openChanged  atomic.Bool
	removeOpenAt time.Time
	// idleUntil is when tables are listed again after a pass that left nothing to do.
	idleUntil time.Time
	// unreadable has the unreadable chunks of tables without a note, as keys.
	unreadable sync.Map
	// outcomes has the results of jobs, by table and tenant, for the tables without a note.
	outcomes map[string]map[string]*outcome
	// awaitsCopies has the tables that need nothing but copies, with the key of the note that they would get.
	awaitsCopies map[string]string
	// purged has the keys of the notes that the tables would get in which purgeCopies has left nothing to do.
	purged map[string]bool
	// probed has the tenants whose copies were checked since probesBegan. allProbed is set if none is left.
	probed      map[tenantBucket]bool
	probesBegan time.Time
	allProbed   bool
	// lacksLock has the buckets whose locks the last pass lacked.
	lacksLock map[objstore.Bucket]bool
	refused   refusals
}

const (
	// settled is the delay after the end of a day before its tables are processed. Until then ingesters still flush
	// chunks, with their skip indexes.
	settled = time.Hour
	// unnamed is how long a bundle may exist before an index file has its chunks, because members upload these files
	// less often.
	unnamed = time.Hour
	// quiet is how long a tenant's index of a day must be unchanged before the skip indexes of removed chunks go.
	quiet = time.Hour
	// idle is the pause after a pass that found all skip indexes.
	idle = time.Hour
	// maxBundle bounds the size of a bundle. While it is written, it is in memory twice.
	maxBundle = 16 << 20
	// MinMemory is the smallest budget of merges: two sources and one new bundle.
	MinMemory = 4 * maxBundle
)

// Register completes the bundler and registers its metrics.
func (s *Bundler) Register(r prometheus.Registerer) {
	if s.Now == nil {
		s.Now = time.Now
	}
	s.Logger = cmp.Or(s.Logger, slog.New(slog.DiscardHandler))
	s.Memory = max(s.Memory, MinMemory)
	s.memory = semaphore.NewWeighted(s.Memory)
	s.builds = semaphore.NewWeighted(buildsAtOnce)
	s.backlog = compactor.NewBacklog("skip_indexes", s.Now, r)
	s.metrics = newMetrics(r, s.backlog, s.Left)
	s.lacksLock = map[objstore.Bucket]bool{}
	s.refused.at = map[objstore.Bucket]map[string]time.Time{}
	s.openChanged.Store(true)
}

// Changed tells the bundler that the index of a day has new files, so that the next pass does not stay idle.
func (s *Bundler) Changed(day int64) {
	if pastDays(s.Now()).Contains(day) {
		s.changed.Store(true)
	} else {
		s.openChanged.Store(true)
	}
}

// Resign drops the backlog, because another member is the leader.
func (s *Bundler) Resign() {
	s.backlog.Set()
	s.left.keepOnly()
	s.outcomes, s.awaitsCopies, s.idleUntil = nil, nil, time.Time{}
}

// pastDays returns the days whose tables are processed.
func pastDays(now time.Time) fsck.Days {
	return fsck.Days{From: fsck.AllDays.From, Through: schema.Day(now.Add(-settled).UnixMilli()) - 1}
}

// pass is the state of one call of Pass.
type pass struct {
	*Bundler
	*inventory
	began    time.Time
	workers  *compactor.Workers[Task, Result]
	builders *compactor.Workers[BuildTask, BuildResult]
	// room is the number of chunks that the pass may still read.
	room atomic.Int64
	// next is when an outcome of this pass needs another pass.
	next time.Time
}

// outOfTime reports whether the pass must not start more work.
func (p *pass) outOfTime() bool { return p.PassTime > 0 && p.Now().Sub(p.began) >= p.PassTime }

// Pass builds missing skip indexes of some chunks, and merges bundles, those of the newest days first. The failure of
// one table does not stop the others.
func (s *Bundler) Pass(ctx context.Context) error {
	if s.regainsBucket(ctx) {
		s.changed.Store(true)
		s.openChanged.Store(true)
	}
	return errors.Join(s.dropCopiesOfMissingChunks(ctx), s.mergeOpenDays(ctx, s.Now()), s.passOverPastDays(ctx))
}

func (s *Bundler) passOverPastDays(ctx context.Context) error {
	now := s.Now()
	if !s.changed.Swap(false) && now.Before(s.idleUntil) {
		return nil
	}
	s.idleUntil = time.Time{}
	found, err := s.survey(ctx, now)
	if err != nil {
		return err
	}
	p := &pass{Bundler: s, inventory: found, began: s.Now(), next: now.Add(idle)}
	p.workers, p.builders = newWorkers(s), newBuilders(s)
	p.room.Store(int64(s.PerPass))
	var onlyPurged []*pastTable
	isReadOnly, open := p.findReadOnly(ctx), p.open
	p.open = nil
	for _, t := range open {
		if s.PerPass == 0 || isReadOnly(t) {
			onlyPurged = append(onlyPurged, t)
		} else {
			p.open = append(p.open, t)
		}
	}
	err = errors.Join(p.tables(ctx), p.purgeCopies(ctx, onlyPurged))
	if err = errors.Join(err, p.removeReleased(ctx)); err != nil || s.backlog.Len() > 0 {
		return err
	}
	s.unreadable.Clear()
	some, err := s.removeSingle(ctx)
	if !some && err == nil {
		s.idleUntil = p.next
	}
	return err
}

// tables processes the tables without a note, until the pass has used up its time or its chunks. It first merges bundles
// and counts the chunks that need a skip index, and then builds these.
func (p *pass) tables(ctx context.Context) error {
	names := make([]string, len(p.open))
	outcomes, awaitsCopies := map[string]map[string]*outcome{}, map[string]string{}
	for i, t := range p.open {
		names[i], outcomes[t.Name] = t.Name, p.outcomes[t.Name]
	}
	p.backlog.Set(names...)
	p.left.keepOnly(names...)
	for _, t := range p.open {
		if note := t.noteKey(t.hash); p.awaitsCopies[t.Name] == note && p.lacksCopies(t) {
			awaitsCopies[t.Name] = note
			p.backlog.Done(t.Name)
		}
	}
	p.awaitsCopies = awaitsCopies
	if p.outcomes = outcomes; len(p.open) == 0 {
		return nil
	}
	if err := os.MkdirAll(p.Bucket.Dir, 0o777); err != nil {
		return fmt.Errorf("cannot create a working directory for index files: %w", err)
	}
	var errs []error
	for _, t := range slices.Backward(p.open) {
		if p.outOfTime() || ctx.Err() != nil {
			break
		}
		if p.left.waits(t) || p.awaitsCopies[t.Name] != "" {
			continue
		}
		if err := p.table(ctx, t); err != nil {
			errs = append(errs, fmt.Errorf("cannot build the skip indexes of table %s: %w", t.Name, err))
		}
	}
	errs = append(errs, p.buildAll(ctx), p.copyAll(ctx))
	if limit := p.limitReached(); limit != "" && p.backlog.Len() > 0 {
		p.Logger.Info("skip indexes of past days not finished, continuing in the next pass",
			"limit", limit, "tables", p.backlog.Len(), "lag", p.backlog.Lag(), "missing", p.Left().Missing)
	}
	return errors.Join(append(errs, ctx.Err())...)
}

// limitReached returns the setting that has ended the pass, or the empty string.
func (p *pass) limitReached() string {
	switch {
	case p.room.Load() == 0:
		return "logstore.skip_index.build_per_pass"
	case p.outOfTime():
		return "compactor.compaction_interval"
	}
	return ""
}

// wake makes the bundler end its idle time at the given time, unless that is zero.
func (p *pass) wake(at time.Time) {
	if !at.IsZero() && at.Before(p.next) {
		p.next = at
	}
}
