package home

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/iolock"
	"logstore/pkg/objstore"
)

const (
	// trustFor is how long a member of a cluster reads the state without reading the record again.
	trustFor = 10 * time.Second
	// retryAfter is how long the result of a survey counts while the state is unsettled.
	retryAfter = time.Second
)

// ErrUnsettled refuses a change of the state during a move, and in some cases of doubt.
var ErrUnsettled = errors.New("changes cannot be saved right now")

// Config describes a kind of state and its stores.
type Config struct {
	// Name names the kind in keys and messages.
	Name string
	// Noun is what a sentence calls the kind, such as "delete requests". It may be empty.
	Noun  string
	Items Items
	// Transient is set for state that its writers soon replace anyway. A move may miss a write of such state, and
	// it is never unsettled.
	Transient bool
	// MarkerFile is set for the rules, whose loss is reported. Watches selects their keys (emptied.go).
	MarkerFile string
	Watches    func(key string) bool

	// Stores are the stores that the configuration names. The first one is the configured home.
	Stores []Store
	// Index is the name of the index store of the last period, whose record must agree with the home. It may be empty.
	Index string
	// Open returns a store that the configuration defines but does not use, by its name, or nil.
	Open func(name string) objstore.Bucket
	// Directories returns the directories among those stores, by their names in the configuration. It is nil unless
	// members may each have a part of the state in such a directory (directories.go).
	Directories func() map[string]objstore.Bucket

	// Cluster and Member are the cluster label and the name of this member.
	Cluster, Member string
	// LabelsInUse returns the labels of the clusters that use the stores of the index. It may be nil.
	LabelsInUse func(context.Context) ([]string, error)
}

// Store is a store that the configuration names.
type Store struct {
	objstore.Bucket
	// Private is set for a directory that is only for this state, so that each member may have its own.
	Private bool
}

// position says where the state is read. Its fields do not change, except for checked.
type position struct {
	bucket objstore.Bucket
	// record is the record of that bucket.
	record
	// moving is set while the items are on their way from there.
	moving bool
	// readOnly is set if the doubt forbids changes.
	readOnly bool
	// doubt is set if the state is unsettled, and unread if the record of the bucket could not be read.
	doubt, unread error
	// checked is when the record was read last, or nil if it is known to have changed.
	checked atomic.Pointer[time.Time]
}

func (p *position) checkedWithin(d time.Duration) bool {
	checked := p.checked.Load()
	return checked != nil && time.Since(*checked) < d
}

// Home is a bucket that stands for the store in which the state lives. Without Start it moves nothing and writes no
// record. It is safe for concurrent use.
type Home struct {
	cfg    Config
	logger *slog.Logger
	wake   chan struct{}
	// cluster is set by Start.
	cluster atomic.Pointer[Cluster]
	// at is nil until the first survey. It is replaced while deciding is held.
	at       atomic.Pointer[position]
	deciding iolock.Mutex
	// remainderAdded is set once the items of this member's directory are in the home.
	remainderAdded atomic.Bool
	// lastSeen is the text that the last listing had for the marker file, or seenLoss.
	lastSeen atomic.Value

	acting iolock.Mutex
	// settled is the position in which nothing was left to do, and introduced is set once the peers have been asked.
	settled    *position
	introduced bool
}

// New returns the home of a kind of state. It sends no request.
func New(cfg Config, logger *slog.Logger) *Home {
	return &Home{cfg: cfg, logger: logger.With("state", cfg.Name), wake: make(chan struct{}, 1)}
}

// Kind returns Config.Name.
func (h *Home) Kind() string { return h.cfg.Name }

func (h *Home) configured() Store { return h.cfg.Stores[0] }

// Unsettled returns an error if it is in doubt where the state lives. The error says why, and what ends the doubt.
func (h *Home) Unsettled() error {
	if at := h.at.Load(); at != nil {
		return at.doubt
	}
	return nil
}

// locateLocked surveys the stores, and makes the position that follows the current one. It writes nothing.
func (h *Home) locateLocked(ctx context.Context) (*survey, action) {
	began := time.Now()
	s := h.survey(ctx)
	todo, reason := s.decide()
	from := s.source()
	if todo == halt && h.cfg.Transient && s.configured.err == nil {
		todo, reason = stay, nil
	}
	if todo == stay {
		from = s.configured
	}
	at := &position{bucket: from.Bucket, record: from.record, unread: from.err}
	at.readOnly = todo == halt && !s.takesChanges()
	at.moving = todo == add || (todo == move && from.State == stateLeft)
	switch {
	case reason == nil:
	case s.configured.err != nil:
		at.doubt = fmt.Errorf("the location of the %s is unknown: %w", h.noun(), reason)
	default:
		// The advice comes first, because responses redact everything from a store's address to the next colon.
		at.doubt = fmt.Errorf("the location of the %s is in doubt (run %s to see how to resolve this): %w",
			h.noun(), SettleCommand, reason)
	}
	at.checked.Store(&began)
	if ctx.Err() == nil { // A caller that has gone says nothing about the stores.
		h.enterLocked(at)
	}
	return s, todo
}

func (h *Home) enterLocked(at *position) {
	before := h.at.Swap(at)
	changed := before != nil && (before.bucket.Name() != at.bucket.Name() || before.doubt != nil && at.doubt == nil)
	if c := h.cluster.Load(); changed && c != nil && c.Moved != nil {
		c.Moved()
	}
}

// relocate returns a position that is newer than an outdated one.
func (h *Home) relocate(ctx context.Context, outdated *position) (*position, error) {
	h.deciding.Lock()
	defer h.deciding.Unlock()
	if h.at.Load() == outdated {
		h.locateLocked(ctx)
		h.wakeUp()
	}
	return h.at.Load(), ctx.Err()
}

// isCurrent reads the record of a position again, and reports whether it has stayed the same.
func (h *Home) isCurrent(ctx context.Context, at *position) (bool, error) {
	began := time.Now()
	r, err := h.readRecord(ctx, at.bucket)
	switch {
	case objstore.IsDenied(err) && objstore.IsDenied(at.unread):
	case err != nil:
		return false, err
	case r.State == "" && at.State == stateHome && h.cluster.Load() != nil:
		// No move removes a record, so the bucket has lost it. After a failure the next reading tries again.
		_, _ = h.createRecord(ctx, at.bucket, at.record)
	case !r.same(&at.record) || at.unread != nil:
		return false, nil
	case r.State == stateHome && r.hadLabel(h.cfg.Cluster) && h.cluster.Load() != nil:
		_ = h.relabel(ctx, at.bucket, &r) // After a failure the next reading tries again.
	}
	at.checked.Store(&began)
	return true, nil
}

// current returns the position from which the state is read.
func (h *Home) current(ctx context.Context) (at *position, err error) {
	at, c := h.at.Load(), h.cluster.Load()
	trusted := at != nil
	switch {
	case !trusted:
	case at.doubt != nil:
		// Run surveys the other stores in the background, so that a reader does not wait for one that is down.
		trusted = at.checkedWithin(retryAfter) || c != nil && at.unread == nil
	case !at.checkedWithin(trustFor) && (c != nil && c.Ask != nil || at.unread != nil):
		trusted, err = h.isCurrent(ctx, at)
	}
	if err == nil && !trusted {
		at, err = h.relocate(ctx, at)
	}
	if err == nil && objstore.IsTemporary(at.unread) {
		err = at.doubt
	}
	return at, err
}

// write makes a change in the home, and repeats it if the state has moved meanwhile. During a move it waits for a few
// seconds.
func (h *Home) write(ctx context.Context, change func(objstore.Bucket) error) error {
	return h.writeUnless(ctx, func(at *position) bool { return at.readOnly }, change)
}

// writeUnless is write for a caller that chooses which positions in doubt refuse the change.
func (h *Home) writeUnless(
	ctx context.Context, refuses func(*position) bool, change func(objstore.Bucket) error,
) error {
	at, err := h.current(ctx)
	for deadline := time.Now().Add(objstore.UnavailableTimeout); err == nil; at, err = h.relocate(ctx, at) {
		switch {
		case refuses(at) && (at.checkedWithin(retryAfter) || time.Now().After(deadline)):
			return fmt.Errorf("%w: %w", ErrUnsettled, at.doubt)
		case refuses(at):
			deadline = time.Time{} // One more survey decides.
		case at.moving && time.Now().After(deadline):
			return fmt.Errorf("%w: still moving the %s to another bucket; try again shortly", ErrUnsettled, h.noun())
		case at.moving:
			_ = backoff.Sleep(ctx, 100*time.Millisecond) // relocate returns the error of the context.
		default:
			// Only a store with the record "home" is ever the source of a move.
			if err := change(at.bucket); err != nil || h.cfg.Transient || at.State != stateHome {
				return err
			}
			if stayed, err := h.isCurrent(ctx, at); stayed || err != nil {
				return err
			}
		}
	}
	return err
}

func read[T any](ctx context.Context, h *Home, get func(objstore.Bucket) (T, error)) (result T, err error) {
	at, err := h.current(ctx)
	if err != nil {
		return result, err
	}
	return get(at.bucket)
}

// Put implements objstore.Bucket.
func (h *Home) Put(ctx context.Context, key string, body []byte, opts ...objstore.WriteOption) error {
	return h.write(ctx, func(b objstore.Bucket) error { return b.Put(ctx, key, body, opts...) })
}

// Create implements objstore.Bucket.
func (h *Home) Create(ctx context.Context, key string, body []byte) error {
	return h.write(ctx, func(b objstore.Bucket) error { return b.Create(ctx, key, body) })
}

// Delete implements objstore.Bucket.
func (h *Home) Delete(ctx context.Context, key string, opts ...objstore.WriteOption) error {
	if h.isWatched() {
		if err := h.prepareRemoval(ctx); err != nil {
			return err
		}
	}
	return h.write(ctx, func(b objstore.Bucket) error { return b.Delete(ctx, key, opts...) })
}

// Get implements objstore.Bucket.
func (h *Home) Get(ctx context.Context, key string) ([]byte, error) {
	body, err := read(ctx, h, func(b objstore.Bucket) ([]byte, error) { return b.Get(ctx, key) })
	if h.isWatched() && errors.Is(err, objstore.ErrNotFound) {
		if lost, err := h.lostKeys(ctx, func(k string) bool { return k == key }); len(lost) > 0 || err != nil {
			return nil, cmp.Or(err, errEmptied)
		}
	}
	return body, err
}

// GetRange implements objstore.Bucket.
func (h *Home) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	return read(ctx, h, func(b objstore.Bucket) ([]byte, error) { return b.GetRange(ctx, key, offset, length) })
}

// Stat implements objstore.Bucket.
func (h *Home) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	return read(ctx, h, func(b objstore.Bucket) (objstore.ObjectInfo, error) { return b.Stat(ctx, key) })
}

// List implements objstore.Bucket.
func (h *Home) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	list := func(fn visitor) error {
		_, err := read(ctx, h, func(b objstore.Bucket) (any, error) { return nil, b.List(ctx, prefix, fn, opts...) })
		return err
	}
	if h.isWatched() {
		return h.listWithLost(ctx, prefix, list, fn)
	}
	return list(fn)
}

// ListDirs implements objstore.Bucket.
func (h *Home) ListDirs(ctx context.Context, prefix string, fn func(dir string) error) error {
	_, err := read(ctx, h, func(b objstore.Bucket) (any, error) { return nil, b.ListDirs(ctx, prefix, fn) })
	return err
}

// Name implements objstore.Bucket.
func (h *Home) Name() string { return h.Unwrap().Name() }

// Unwrap returns the store in which the state lives, or the configured home while that store is unknown.
func (h *Home) Unwrap() objstore.Bucket {
	if at := h.at.Load(); at != nil {
		return at.bucket
	}
	return h.configured().Bucket
}
