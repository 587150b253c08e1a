package home

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"logstore/internal/backoff"
	"logstore/internal/iolock"
	"logstore/pkg/objstore"
)

// Config describes a kind of state and its stores.
type Config struct {
	// Name names the kind in keys and messages.
	Name  string
	Items Items
	// Transient is set for state that its writers soon replace anyway. A move may miss a write of such state.
	Transient bool

	// Stores are the stores that the configuration names. The first one is the configured home.
	Stores []Store
	// Markers are beginnings of keys which show that Loki or an earlier release has used the configured home. A member
	// without a note searches the other stores for the state only if there are no such keys. Nil forbids the search.
	Markers []string
	// Open returns a store that the configuration defines but does not use, by its name, or nil.
	Open func(name string) objstore.Bucket
	// Disk holds the note, and the copy if KeepsCopy is set. It may be nil.
	Disk      objstore.Bucket
	KeepsCopy bool

	// Cluster and Member are the cluster label and the name of this member.
	Cluster, Member string
}

// Store is a store that the configuration names.
type Store struct {
	objstore.Bucket
	// Private is set for a directory that is only for this state, so that each member may have its own.
	Private bool
}

// position says where the state lives. It is immutable.
type position struct {
	note
	// bucket is the store that the note names; nil if it cannot be opened.
	bucket objstore.Bucket
	// left is set while the record there says that the state has left.
	left bool
	// guessed is set while the ID comes neither from the note nor from a record.
	guessed bool
}

func (p *position) usable() bool { return p != nil && p.bucket != nil && !p.left }

// Home is a bucket that stands for the store in which the state lives. Without Start it moves nothing and writes no
// record. It is safe for concurrent use.
type Home struct {
	cfg    Config
	logger *slog.Logger
	wake   chan struct{}
	// cluster is set by Start.
	cluster atomic.Pointer[Cluster]
	// moving is set during a move, and asked once the peers have been asked.
	moving, asked atomic.Bool
	// stranded is the last peer that has called without reaching the state.
	stranded atomic.Pointer[strandedPeer]

	settling iolock.Mutex
	// blindSince is when the first attempt to find the state failed.
	blindSince time.Time
	// saved is the note on the disk, and announced the position that the peers were told.
	saved     note
	announced *position

	copying iolock.Mutex

	mu sync.Mutex
	// at is nil until the state has been found.
	at *position
}

// New returns the home of a kind of state. It sends no request.
func New(cfg Config, logger *slog.Logger) *Home {
	return &Home{cfg: cfg, logger: logger.With("state", cfg.Name), wake: make(chan struct{}, 1)}
}

// Kind returns Config.Name.
func (h *Home) Kind() string { return h.cfg.Name }

func (h *Home) position() *position {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.at
}

// update changes a copy of the position, and makes it the current one.
func (h *Home) update(change func(*position)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var next position
	if h.at != nil {
		next = *h.at
	}
	change(&next)
	h.at = &next
}

// enter makes a store the one in which the state lives, unless a later move is known already.
func (h *Home) enter(b objstore.Bucket, id string, epoch int64) {
	h.update(func(p *position) {
		if p.ID == id && p.Epoch > epoch {
			return
		}
		if p.ID == id && p.Store != b.Name() {
			p.Origin = "" // Who moves the state owns it.
		}
		p.Copied = p.Copied && p.ID == id
		p.bucket, p.Store, p.ID, p.Epoch = b, b.Name(), id, epoch
		p.left, p.guessed = false, false
	})
}

func (h *Home) configured() Store { return h.cfg.Stores[0] }

// named returns the store of the configuration that has a name, or nil.
func (h *Home) named(name string) objstore.Bucket {
	if i := slices.Index(h.storeNames(), name); i >= 0 {
		return h.cfg.Stores[i].Bucket
	}
	return nil
}

func (h *Home) isPrivate(name string) bool {
	return slices.ContainsFunc(h.cfg.Stores, func(s Store) bool { return s.Private && s.Name() == name })
}

func (h *Home) storeNames() (names []string) {
	for _, s := range h.cfg.Stores {
		names = append(names, s.Name())
	}
	return names
}

// current returns a usable position. During a move it waits for a few seconds.
func (h *Home) current(ctx context.Context) (*position, error) {
	for deadline := time.Now().Add(objstore.UnavailableTimeout); ; {
		if at := h.position(); at.usable() && !h.moving.Load() {
			return at, nil
		}
		err := h.settle(ctx)
		if at := h.position(); at.usable() {
			return at, nil
		}
		if err = cmp.Or(err, errWaiting); errors.Is(err, errWaiting) && time.Now().Before(deadline) {
			err = backoff.Sleep(ctx, 100*time.Millisecond)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot find the home of %s: %w", h.cfg.Name, err)
		}
	}
}

// write makes a change in the home, and repeats it if the state has moved meanwhile.
func (h *Home) write(ctx context.Context, change func(objstore.Bucket) error) error {
	for {
		at, err := h.current(ctx)
		if err != nil {
			return err
		}
		if err := change(at.bucket); err != nil {
			return err
		}
		switch moved, err := h.movedSince(ctx, at); {
		case err != nil:
			return err
		case !moved:
			h.changeCopy(change)
			return nil
		}
	}
}

// movedSince reports whether a move may have read the items before a write in a position ended.
func (h *Home) movedSince(ctx context.Context, at *position) (bool, error) {
	if h.moving.Load() || h.position().Store != at.Store {
		return true, nil
	}
	if c := h.cluster.Load(); c == nil || c.Ask == nil || h.cfg.Transient {
		return false, nil
	}
	r, err := h.readRecord(ctx, at.bucket)
	if err != nil && objstore.IsTemporary(err) {
		return false, err
	}
	// Where the record may not be read, no peer can have written one.
	if !r.succeeds(&at.note) {
		return false, nil
	}
	h.update(func(p *position) { p.left = p.left || p.Epoch == at.Epoch })
	return true, nil
}

func read[T any](ctx context.Context, h *Home, get func(objstore.Bucket) (T, error)) (result T, err error) {
	at := h.position()
	if !at.usable() {
		if at, err = h.current(ctx); err != nil {
			return result, err
		}
	}
	return get(at.bucket)
}

// Put implements objstore.Bucket.
func (h *Home) Put(ctx context.Context, key string, body []byte) error {
	return h.write(ctx, func(b objstore.Bucket) error { return b.Put(ctx, key, body) })
}

// Create implements objstore.Bucket.
func (h *Home) Create(ctx context.Context, key string, body []byte) error {
	return h.write(ctx, func(b objstore.Bucket) error { return b.Create(ctx, key, body) })
}

// Delete implements objstore.Bucket.
func (h *Home) Delete(ctx context.Context, key string) error {
	return h.write(ctx, func(b objstore.Bucket) error { return b.Delete(ctx, key) })
}

// Get implements objstore.Bucket.
func (h *Home) Get(ctx context.Context, key string) ([]byte, error) {
	return read(ctx, h, func(b objstore.Bucket) ([]byte, error) { return b.Get(ctx, key) })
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
func (h *Home) List(ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error) error {
	_, err := read(ctx, h, func(b objstore.Bucket) (any, error) { return nil, b.List(ctx, prefix, fn) })
	return err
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
	if at := h.position(); at.usable() {
		return at.bucket
	}
	return h.configured().Bucket
}
