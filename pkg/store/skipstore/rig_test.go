package skipstore

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"logstore/internal/background"
	"logstore/pkg/format/schema"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// These are exported for the tests of queries, which are in a package of their own.
const (
	NegativeFor, FailedFor = negativeFor, failedFor
	// Midnight is the beginning of 2026-01-11 in nanoseconds.
	Midnight = 20464 * int64(24*time.Hour)
)

var SortRefs = sortRefs

// SetNow sets the clock.
func (s *Store) SetNow(now func() time.Time) { s.now = now }

// SiftFrom replaces minSiftedBytes.
func (s *Store) SiftFrom(bytes int) { s.minSifted = bytes }

// DescribeNothing disables building skip indexes in the background.
func (s *Store) DescribeNothing() { s.undescribed = background.NewQueue(0) }

// AwaitListings waits for the goroutines of ListAhead.
func (s *Store) AwaitListings() { s.bundles.listingAhead.Wait() }

// Forget removes the skip index of a chunk from memory.
func (s *Store) Forget(ref model.ChunkRef) { s.cache.drop(&ref) }

// ListPacks lists the bundles that a chunk may be in.
func (s *Store) ListPacks(ctx context.Context, ref model.ChunkRef) error {
	_, err := s.bundlesOf(ctx, s.ownerOf(ref), []model.ChunkRef{ref})
	return err
}

// TableOf returns the table of the day on which a chunk begins.
func TableOf(ref model.ChunkRef) string { return schema.DefaultPeriod.Table(schema.Day(ref.From)) }

// Requests counts the requests to a bucket, and the bytes of chunks that it returns.
type Requests struct {
	objstore.Bucket
	mu                   sync.Mutex
	Whole, Ranges, Lists int
	ChunkBytes           int64
}

func (r *Requests) count(n *int, key string, b []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	*n++
	if !strings.HasPrefix(key, BundlePrefix) {
		r.ChunkBytes += int64(len(b))
	}
}

func (r *Requests) Get(ctx context.Context, key string) ([]byte, error) {
	b, err := r.Bucket.Get(ctx, key)
	r.count(&r.Whole, key, b)
	return b, err
}

func (r *Requests) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	b, err := r.Bucket.GetRange(ctx, key, offset, length)
	r.count(&r.Ranges, key, b)
	return b, err
}

func (r *Requests) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	r.mu.Lock()
	r.Lists++
	r.mu.Unlock()
	return r.Bucket.List(ctx, prefix, fn, opts...)
}

func (r *Requests) Unwrap() objstore.Bucket { return r.Bucket }

func (r *Requests) Reset() {
	r.mu.Lock() // The reads ahead of an earlier query may still run.
	defer r.mu.Unlock()
	r.Whole, r.Ranges, r.Lists, r.ChunkBytes = 0, 0, 0, 0
}

// MapCache is a cache that a test can inspect and damage.
type MapCache map[string][]byte

func (c MapCache) Get(_ context.Context, key string) ([]byte, bool) { b, ok := c[key]; return b, ok }
func (c MapCache) Put(_ context.Context, key string, object []byte) { c[key] = object }

// rig is a store of skip indexes over a bucket, without chunks.
type rig struct {
	*Requests
	t     *testing.T
	cfg   Config
	store *Store
}

func newRig(t *testing.T, cfg Config) *rig {
	t.Helper()
	r := &rig{Requests: &Requests{Bucket: objstoretest.NewMemory()}, t: t, cfg: cfg}
	r.open()
	return r
}

// open creates the store again, with nothing in memory.
func (r *rig) open() {
	r.t.Helper()
	var err error
	r.store, err = New(Deps{Bucket: func(model.ChunkRef) objstore.Bucket { return r.Requests }, Table: TableOf, Config: r.cfg, Registerer: prometheus.NewRegistry()})
	require.NoError(r.t, err)
	r.Reset()
}

func (r *rig) bundleRequests(part string) float64 {
	return testutil.ToFloat64(r.store.metrics.bundleRequests.WithLabelValues(part))
}

func (r *rig) results(result string) float64 {
	return testutil.ToFloat64(r.store.metrics.read.WithLabelValues(result))
}
