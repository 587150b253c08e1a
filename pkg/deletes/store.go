package deletes

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/failpoint"
	"logstore/internal/membudget"
	"logstore/internal/monotime"
	"logstore/internal/poller"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// Errors of requests. The HTTP API maps them to status codes. Errors that wrap ErrInvalid have their own text.
var (
	ErrNotFound = errors.New("could not find delete request with given id")
	ErrInvalid  = errors.New("")
	ErrDisabled = errors.New("deletion is not available for this tenant")
	// ErrStarted is returned when a request that may have begun is cancelled without force.
	ErrStarted = errors.New("the delete request is past its cancel period or is already being processed; use " +
		"force=true to cancel the remainder")
)

var (
	pointAdded = failpoint.New("deletes/added",
		"a delete request is stored, but not yet confirmed to the client")
	pointTable = failpoint.New("deletes/table",
		"the delete request table is written, but the merged change records are not yet removed")
	pointEventsMerged = failpoint.New("deletes/folded",
		"only some change records merged into the delete request table are removed")
)

// Config holds the settings of compactor.delete_*.
type Config struct {
	// KeyPrefix precedes delete_requests/ in the table's key.
	KeyPrefix string
	// Directory is for temporary files and the snapshot.
	Directory string
	// CancelPeriod is how long a request waits before it is processed.
	CancelPeriod time.Duration
	// MaxInterval is the length of the parts of a request with line filters (splitSpan); 0 does not split.
	MaxInterval time.Duration
	// PollInterval is how often requests of other members are read while queries use them.
	PollInterval time.Duration
	// Linger is how long a request is still applied to queries after it was processed: as long as lookups may use an
	// older index.
	Linger time.Duration
	// PurgeAfter is the time from a processed request to the call of Deps.Purge.
	PurgeAfter time.Duration
	// Frozen is set if no member creates, cancels or processes requests. The stored ones still hide their lines.
	Frozen bool
	// BeforeV13 are the periods whose plain lines are stored without a level.
	BeforeV13 model.Intervals
}

// DefaultConfig holds Loki's defaults where Loki has the setting.
var DefaultConfig = Config{
	KeyPrefix: "index/", Directory: "compactor/deletes", CancelPeriod: 24 * time.Hour, MaxInterval: 24 * time.Hour,
	PollInterval: 10 * time.Second, Linger: 10 * time.Minute,
}

// Validate reports the first setting that cannot work.
func (c *Config) Validate() error {
	switch {
	case c.Directory == "":
		return errors.New("compactor.working_directory is empty")
	case c.CancelPeriod < 0 || c.MaxInterval < 0 || c.Linger < 0:
		return errors.New("compactor.delete_request_cancel_period and delete_max_interval must not be negative")
	case c.PollInterval <= 0:
		return errors.New("the polling interval for delete requests must be positive")
	}
	return nil
}

// Deps are the dependencies of a Store.
type Deps struct {
	// Bucket is the home of the requests, where Loki looks for them.
	Bucket objstore.Bucket
	// Unsettled returns an error while Bucket may not be that home; may be nil.
	Unsettled func() error
	Limits    *limits.Overrides
	// Broadcast sends a message to the other members, which call OnBroadcast; nil if there are none.
	Broadcast func(message []byte)
	// PeersAway reports whether a member does not answer, so that its broadcasts may be missed; may be nil.
	PeersAway func() bool
	// Processed is called whenever parts may have been processed; may be nil.
	Processed func()
	// Purge empties the caches that may have values of deleted lines (purge.go); may be nil.
	Purge      func()
	Logger     *slog.Logger
	Registerer prometheus.Registerer
	// Now is the clock; nil means time.Now.
	Now func() time.Time
}

// Store holds all requests. It is safe for concurrent use.
type Store struct {
	cfg       Config
	limits    *limits.Overrides
	broadcast func(message []byte)
	logger    *slog.Logger
	metrics   *metrics
	now       func() time.Time
	poller    *poller.Poller
	purge     func()
	unsettled func() error
	// onProcessed is Deps.Processed.
	onProcessed func()
	// maxMemory bounds the memory of the pending requests.
	maxMemory membudget.Quota
	// purgeWanted holds a value if a part was processed since the last wait for a purge began.
	purgeWanted chan struct{}
	// spared is shared by the histories of all tenants.
	spared *sparedChunks

	// polling is set once Run has begun.
	polling atomic.Bool
	// doubts counts the calls of Doubt, and settled those after which the bucket was read.
	doubts, settled atomic.Int64

	// refreshing holds a value while the bucket is read or written.
	refreshing chan struct{}
	// Guarded by refreshing: the contents of the bucket.
	*place
	// asked is true after the first read of the bucket, dirty if the snapshot is out of date.
	asked, dirty bool

	mu sync.RWMutex
	// current is the table with the events applied, views are derived from it for each tenant.
	current *requestTable
	views   map[string]*view
	// processed is when a part that was waiting before was first read as processed, for parts without a rewrite.
	processed map[string]time.Time
	compiled  compiledParts
	// unread is the error of the last read, if it failed.
	unread error
	// readAt is when the last successful read began.
	readAt time.Time
	// remote are the requests that this store knows only from other members (unshared.go).
	remote remoteRequests
}

// view has the filters of a tenant's requests.
type view struct {
	// waiting are applied to all chunks.
	waiting *filterIndex
	// replaced are applied only to the chunks that were replaced.
	replaced []*rewrite
	// emptied are the rewrites with emptied chunks. They count once their parts are processed, because only then does
	// the generation change under which labels are cached.
	emptied []*rewrite
	// history is nil if no part is processed.
	history *History
	// digest is the sum of the digests of all parts, lingering the names of the processed parts that are still applied.
	digest    uint64
	lingering []string
}

// New returns a store that has not read the bucket yet.
func New(cfg Config, deps Deps) (*Store, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	s := &Store{
		cfg: cfg, limits: deps.Limits, broadcast: deps.Broadcast, logger: deps.Logger, now: deps.Now,
		refreshing: make(chan struct{}, 1), current: newTable(),
		views: map[string]*view{}, processed: map[string]time.Time{}, compiled: newCompiledParts(),
	}
	s.remote, s.spared = remoteRequests{}, newSparedChunks()
	s.purge, s.purgeWanted = deps.Purge, make(chan struct{}, 1)
	s.unsettled, s.maxMemory = deps.Unsettled, membudget.NewQuota()
	if s.now == nil {
		s.now = time.Now
	}
	s.poller = poller.New(poller.Config{
		Interval:     cfg.PollInterval,
		IdleInterval: idlePolls * cfg.PollInterval,
		Busy:         deps.PeersAway,
	})
	s.metrics = newMetrics(deps.Registerer, s.waiting)
	if s.onProcessed = deps.Processed; s.onProcessed == nil {
		s.onProcessed = func() {}
	}
	if s.broadcast == nil {
		s.broadcast = func([]byte) {}
	}
	if s.logger == nil {
		s.logger = slog.New(slog.DiscardHandler)
	}
	s.place = newPlace(deps.Bucket, &s.cfg, s.logger, s.now)
	s.place.levels = s.Levels
	return s, nil
}

// saveSnapshotLogged writes the snapshot if it is out of date.
func (s *Store) saveSnapshotLogged(ctx context.Context) {
	release, err := s.turn(ctx)
	if err != nil {
		return
	}
	defer release()
	if !s.dirty {
		return
	}
	if err := s.saveSnapshot(); err != nil {
		s.logger.Warn("cannot save the local copy of the delete requests, which is used if this member starts "+
			"while the bucket is unavailable", "err", err)
		return
	}
	s.dirty = false
}

// Refresh reads the requests from the bucket.
func (s *Store) Refresh(ctx context.Context) error {
	release, err := s.turn(ctx)
	if err != nil {
		return err
	}
	defer release()
	return s.refresh(ctx)
}

// OnBroadcast handles a message of another member's store: an event, or an empty message if the bucket has changed.
func (s *Store) OnBroadcast(ctx context.Context, message []byte) error {
	if len(message) == 0 {
		return s.Refresh(ctx)
	}
	key, body, _ := bytes.Cut(message, []byte("\n"))
	e, err := parseEvent(string(key), body)
	if err != nil {
		return err
	}
	release, err := s.turn(ctx)
	if err != nil {
		return err
	}
	defer release()
	if s.events[e.key()] == nil {
		s.noteBroadcast(e)
		s.note(e)
	}
	return nil
}

// turn waits until no other goroutine reads or writes the bucket.
func (s *Store) turn(ctx context.Context) (release func(), err error) {
	select {
	case s.refreshing <- struct{}{}:
		return func() { <-s.refreshing }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// refresh reads the bucket. If that fails, its last contents count, or those of the snapshot.
func (s *Store) refresh(ctx context.Context) error {
	began := time.Now()
	changed, err := s.read(ctx, !s.asked)
	if err != nil && !s.asked {
		s.loadSnapshot()
	}
	if changed || !s.asked {
		s.markMissing()
		s.rebuildViews()
	}
	if err != nil && !s.asked {
		s.dirty = false // The snapshot may be all that is known.
	}
	// An error because the client disconnected does not count as a failed read.
	counts := ctx.Err() == nil || !s.asked
	s.asked = true
	s.mu.Lock()
	defer s.mu.Unlock()
	if counts || err == nil {
		s.unread = err
	}
	if err == nil {
		s.readAt = began
		s.forgetFoundLocked()
	}
	return err
}

// rebuildViews rebuilds the current table and the views from what was read.
func (s *Store) rebuildViews() {
	defer s.onProcessed()
	s.dirty = true
	next := s.eventsMerged()
	now := s.now()
	noted := map[string]bool{}
	for _, r := range s.replaced {
		for i := range r.Parts {
			noted[r.Parts[i].Name()] = true
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, p := range next.parts {
		before, ok := s.current.parts[name]
		switch {
		case ok && before.State != Processed && p.State == Processed:
			s.processed[name] = s.processedAtLocked(p.Tenant, now)
		case !ok && p.State != Processed:
			s.compileLocked(name, p)
		}
	}
	for name, at := range s.processed {
		if _, ok := next.parts[name]; !ok || noted[name] || now.Sub(at) > s.cfg.Linger {
			delete(s.processed, name)
		}
	}
	for name := range s.compiled.parts {
		p, ok := next.parts[name]
		_, lingers := s.processed[name]
		if isApplied := ok && (p.State != Processed || lingers); !isApplied {
			s.compiled.forget(name)
		}
	}
	s.wantPurgeLocked(next)
	s.current, s.views = next, map[string]*view{}
	for tenant := range next.generations {
		s.viewLocked(tenant)
	}
	// In the order of time, each filter is appended to its index and moves no others.
	byStart := func(a, b Part) int { return cmp.Compare(a.Start, b.Start) }
	for _, p := range slices.SortedFunc(maps.Values(next.parts), byStart) {
		s.viewPartLocked(p)
		if p.State == Processed {
			s.addToHistoryLocked(p)
		}
	}
	for _, r := range s.replaced {
		v := s.viewLocked(r.Tenant)
		v.replaced = append(v.replaced, r)
		if p, ok := next.parts[r.Parts[0].Name()]; len(r.emptied) > 0 && (!ok || p.State == Processed) {
			v.emptied = append(v.emptied, r)
		}
	}
}

// processedAtLocked returns the latest time at which a part can have been processed that is read as processed for the
// first time. That is now, unless the polls have paused for longer than Config.Linger. Then the part's rewrite may have
// come and gone, and the time of the tenant's last change in the table counts, although it is by the leader's clock.
func (s *Store) processedAtLocked(tenant string, now time.Time) time.Time {
	last, changed := s.poller.Last(), s.stored.generations[tenant]
	if last.IsZero() || time.Since(last) <= s.cfg.Linger || changed <= s.current.generations[tenant] {
		return now
	}
	return time.Unix(0, min(changed, now.UnixNano()))
}

// note adds an event to the current state. Its cost does not depend on the number of requests.
func (s *Store) note(e *event) {
	s.dirty = true
	s.events[e.key()] = e
	cancel := event{Tenant: e.Tenant, ID: e.ID, cancel: true}
	if !e.cancel && s.events[cancel.key()] != nil {
		s.rebuildViews() // The cancel arrived first and must be applied after the add.
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.cancel {
		s.cancelLocked(e)
		return
	}
	known := len(s.current.named(e.Tenant, e.ID)) > 0
	s.current.apply(e)
	s.viewLocked(e.Tenant)
	if known {
		return
	}
	for _, name := range s.current.named(e.Tenant, e.ID) {
		s.viewPartLocked(s.current.parts[name])
		s.compileLocked(name, s.current.parts[name])
	}
}

// cancelLocked removes the parts that an event cancels from the current state.
func (s *Store) cancelLocked(e *event) {
	v, names := s.viewLocked(e.Tenant), s.current.named(e.Tenant, e.ID)
	parts := make([]Part, 0, len(names))
	for _, name := range names {
		parts = append(parts, s.current.parts[name])
	}
	s.current.apply(e)
	cancelled := map[*Filter]bool{}
	for i, name := range names {
		if _, left := s.current.parts[name]; left {
			continue
		}
		v.digest -= parts[i].digest()
		if f := s.compiled.forget(name); f != nil {
			cancelled[f] = true
		}
		delete(s.processed, name)
	}
	v.waiting.remove(cancelled)
}

func (s *Store) viewLocked(tenant string) *view {
	v := s.views[tenant]
	if v == nil {
		v = &view{waiting: newFilterIndex()}
		s.views[tenant] = v
	}
	return v
}

// viewPartLocked adds a part to the view of its tenant.
func (s *Store) viewPartLocked(p Part) {
	v, name := s.viewLocked(p.Tenant), p.Name()
	v.digest += p.digest() // a sum, because the parts have no order
	until := int64(0)
	if p.State == Processed {
		at, lingers := s.processed[name]
		if !lingers {
			return
		}
		v.lingering = append(v.lingering, name)
		until = at.Add(s.cfg.Linger).UnixNano()
	}
	if f := s.compileLocked(name, p); f != nil {
		v.waiting.add(f, until)
	}
}

// Requests returns the requests of a tenant, or of all tenants for "", by creation time.
func (s *Store) Requests(tenant string) []Request {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.current.requests(tenant)
}

// Generation returns a text that is equal on all members that apply the same requests to the tenant's queries. It
// changes to a new value whenever a request of the tenant is created, cancelled or processed, or is no longer applied.
func (s *Store) Generation(tenant string) string {
	s.Use()
	now := s.now()
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.Unsettled() != nil && s.mayLackRequestsLocked() {
		return "unsettled" // No result is cached under it, so that each answer has the warning.
	}
	prefix := ""
	if s.remote.isMissing(tenant) {
		prefix = "unshared" // Results from before the missing request must not come from the cache.
	}
	v := s.views[tenant]
	if v == nil {
		return prefix
	}
	digest := v.digest + xxhash.Sum64String(strconv.FormatInt(s.current.generations[tenant], 10))
	for _, name := range v.lingering {
		if now.Sub(s.processed[name]) <= s.cfg.Linger {
			digest += xxhash.Sum64String(name)
		}
	}
	return prefix + strconv.FormatUint(digest, 10)
}

// Filters returns the filters for queries of a tenant: all parts that are not processed, and processed ones for the old
// chunks that readers may still find.
func (s *Store) Filters(tenant string) Filters {
	s.Use()
	return s.KnownFilters(tenant)
}

// KnownFilters is Filters for the write path. It never waits for a poll, and causes none.
func (s *Store) KnownFilters(tenant string) Filters {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.limits.For(tenant).DeletionMode == limits.DeletionDisabled {
		return Filters{}
	}
	f := Filters{now: s.now(), Unread: s.mayLackRequestsLocked() || s.remote.isMissing(tenant)}
	if v := s.views[tenant]; v != nil {
		f.waiting, f.replaced = v.waiting, v.replaced
		f.emptied = v.emptied
	}
	return f
}

// compileLocked returns a part's filter. A query that cannot be parsed was written by another version; it is logged
// once.
func (s *Store) compileLocked(name string, p Part) *Filter {
	f, err := s.compiled.get(name, p, s.Levels)
	if err != nil {
		s.logger.Error("cannot apply delete request, because its query cannot be compiled",
			"tenant", p.Tenant, "request", name, "err", err)
	}
	return f
}

// Due returns the filters of the parts that must be processed now, oldest first, of at most limit requests (0: all).
// If more are due, the tenants share the limit.
func (s *Store) Due(limit int) []*Filter {
	now := s.now()
	due := slices.DeleteFunc(s.Requests(""), func(r Request) bool {
		mayBeCancelled := !monotime.Passed(time.UnixMilli(r.Created), s.cfg.CancelPeriod, now)
		paused := s.limits.For(r.Tenant).DeletionMode != limits.DeletionFilterAndDelete
		return mayBeCancelled || paused || r.Status() == Processed
	})
	if limit > 0 && len(due) > limit {
		due = inTurns(due)[:limit]
	}
	var out []*Filter
	for _, r := range due {
		s.mu.Lock()
		for i := range r.Parts {
			if p := r.Parts[i]; p.State != Processed {
				if f := s.compileLocked(p.Name(), p); f != nil {
					out = append(out, f)
				}
			}
		}
		s.mu.Unlock()
	}
	return out
}

// LastProcessed returns the creation time of the newest request of which a part is processed, or the zero time.
func (s *Store) LastProcessed() (created time.Time) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, p := range s.current.parts {
		if at := time.UnixMilli(p.Created); p.State == Processed && at.After(created) {
			created = at
		}
	}
	return created
}

// NextDue returns when the next request must be processed; ok is false if none is waiting.
func (s *Store) NextDue() (at time.Time, ok bool) {
	for _, r := range s.Requests("") {
		if r.Status() == Processed || s.limits.For(r.Tenant).DeletionMode != limits.DeletionFilterAndDelete {
			continue
		}
		due := time.UnixMilli(r.Created).Add(s.cfg.CancelPeriod)
		if !ok || due.Before(at) {
			at, ok = due, true
		}
	}
	return at, ok
}
