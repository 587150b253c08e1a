package mirror

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"logstore/internal/iolock"
	"logstore/pkg/objstore"
)

// Config describes a kind of state.
type Config struct {
	// Name is the name of the journals, and names the state in messages.
	Name string
	// Prefix is the beginning of the keys of the objects. Owns selects among these keys; nil selects all but
	// the files of other programs.
	Prefix string
	Owns   func(key string) bool
	// Rewritten is set for objects that their writers replace every few seconds. Put writes them to all places without
	// a Sync.
	Rewritten bool
	// ReadsAnywhere lets List and Get use another place while the home cannot be read.
	ReadsAnywhere bool
	// KeepsOwn keeps CopyTo from replacing objects of the destination.
	KeepsOwn bool
	// RemovedAfter is asked about a key that a place knows nothing of. If an earlier release has noted there that the
	// object was removed, it returns the time at which that object was written, and else the zero time. It may be nil.
	RemovedAfter func(ctx context.Context, b objstore.Bucket, key string) (time.Time, error)
}

// Mirror is the home as a bucket whose changes reach the other places, and whose listings have their changes. With one
// place it adds no request. It is safe for concurrent use.
type Mirror struct {
	objstore.Bucket
	cfg    Config
	logger *slog.Logger
	// unread has the error of the places that the last Sync could not read.
	unread atomic.Pointer[error]
	// standIn is the place that the last List has used for the home; nil if it has used the home.
	standIn atomic.Pointer[place]

	syncing iolock.Mutex
	places  []*place
	// failing is set after a failed Sync was logged.
	failing bool
}

// New returns the mirror of a home and its other places. It sends no request.
func New(cfg Config, logger *slog.Logger, home objstore.Bucket, others ...objstore.Bucket) *Mirror {
	m := &Mirror{Bucket: home, cfg: cfg, logger: logger, places: []*place{{bucket: home}}}
	for _, b := range others {
		m.places = append(m.places, &place{bucket: b})
	}
	return m
}

// Kind returns Config.Name.
func (m *Mirror) Kind() string { return m.cfg.Name }

// Unwrap returns the home.
func (m *Mirror) Unwrap() objstore.Bucket { return m.Bucket }

// Unread returns an error if the last Sync could not read all places, so that objects may be missing or out of date.
func (m *Mirror) Unread() error {
	if err := m.unread.Load(); err != nil {
		return *err
	}
	return nil
}

// Put implements objstore.Bucket. It succeeds if the home has stored the object.
func (m *Mirror) Put(ctx context.Context, key string, body []byte) error {
	if m.cfg.Rewritten && len(m.places) > 1 {
		ctx = bounded(ctx)
		for _, p := range m.places[1:] {
			_ = p.bucket.Put(ctx, key, body) // The next Put or Sync makes up for a failure.
		}
		return m.Bucket.Put(ctx, key, body)
	}
	return m.spread(ctx, key, m.Bucket.Put(ctx, key, body))
}

// Create implements objstore.Bucket. The home alone decides whether the key is free.
func (m *Mirror) Create(ctx context.Context, key string, body []byte) error {
	return m.spread(ctx, key, m.Bucket.Create(ctx, key, body))
}

// Delete implements objstore.Bucket. It succeeds if the home has removed the object.
func (m *Mirror) Delete(ctx context.Context, key string) error {
	if m.standIn.Load() != nil {
		ctx = bounded(ctx)
	}
	_, _ = m.sync(ctx) // Only an object that is in the journal leaves a tombstone. Sync logs its errors.
	return m.spread(ctx, key, m.Bucket.Delete(ctx, key))
}

// spread brings a change of the home to the other places, unless the change has failed with err.
func (m *Mirror) spread(ctx context.Context, key string, err error) error {
	if err == nil && m.owns(key) {
		_, _ = m.sync(ctx, key) // Sync logs its errors, and the next one makes up for them.
	}
	return err
}

// List implements objstore.Bucket.
func (m *Mirror) List(ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error) error {
	read, _ := m.sync(ctx) // Sync logs its errors, and Unread returns them.
	if m.cfg.ReadsAnywhere && len(read) > 0 && read[0].place != m.places[0] {
		m.standIn.Store(read[0].place)
		return read[0].bucket.List(ctx, prefix, fn)
	}
	m.standIn.Store(nil)
	return m.Bucket.List(ctx, prefix, fn)
}

// Get implements objstore.Bucket. It returns the objects of the last List.
func (m *Mirror) Get(ctx context.Context, key string) ([]byte, error) {
	standIn := m.standIn.Load()
	if standIn == nil {
		return m.Bucket.Get(ctx, key)
	}
	body, err := m.Bucket.Get(bounded(ctx), key)
	if err != nil && !errors.Is(err, objstore.ErrNotFound) {
		return standIn.bucket.Get(ctx, key)
	}
	return body, err
}

// Stat implements objstore.Bucket.
func (m *Mirror) Stat(ctx context.Context, key string) (objstore.ObjectInfo, error) {
	_, _ = m.sync(ctx) // The object may be in another place only. Sync logs its errors.
	return m.Bucket.Stat(ctx, key)
}

func (p *place) put(ctx context.Context, key string, body []byte) error {
	if err := p.bucket.Put(ctx, key, body); err != nil {
		return err
	}
	return objstore.Sync(ctx, p.bucket)
}
