package skipstore

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// newFreshRig returns a store that bundles what it writes, on a day that is not over.
func newFreshRig(t *testing.T) *rig {
	t.Helper()
	r := &rig{Requests: &Requests{Bucket: objstoretest.NewMemory()}, t: t, cfg: Config{Enabled: true, FilterBits: 6, MaxShare: 1, MinChunk: 1, CacheBytes: 1 << 20}}
	r.reopen()
	return r
}

// reopen starts a new process.
func (r *rig) reopen() {
	r.open()
	r.store.SetNow(func() time.Time { return time.Unix(0, Midnight).Add(12 * time.Hour) })
}

func freshRef(i int) model.ChunkRef {
	return model.ChunkRef{Tenant: "acme", Fingerprint: uint64(i), From: Midnight/1e6 + int64(i), Through: Midnight/1e6 + int64(i) + 9, Checksum: 7}
}

func (r *rig) keep(i int) {
	r.t.Helper()
	ref := freshRef(i)
	_, o := shelved(i)
	o.Ref = ref
	r.store.put(ref, o)
	require.NoError(r.t, r.store.addToBuffer(r.t.Context(), ref, o.Append(nil)))
}

func (r *rig) readAll(n int) (found int) {
	r.t.Helper()
	for i := range n {
		o, err := r.store.Read(r.t.Context(), nil, freshRef(i), skipindex.Whole, nil)
		require.NoError(r.t, err)
		if o != nil {
			require.Equal(r.t, freshRef(i), o.Ref)
			found++
		}
	}
	return found
}

// TestFreshPacks writes one object for the skip indexes of many chunks, which another process reads on the same day.
func TestFreshPacks(t *testing.T) {
	const n = 50
	r := newFreshRig(t)
	for i := range n {
		r.keep(i)
	}
	count := func() (bundles, others int) {
		require.NoError(t, r.Bucket.List(t.Context(), "", func(o objstore.ObjectInfo) error {
			name, ok := ParseBundleKey(o.Key)
			if !ok {
				others++
				return nil
			}
			require.Len(t, name.State, 36)
			bundles++
			return nil
		}))
		return bundles, others
	}
	bundles, others := count()
	require.Zero(t, bundles+others)
	require.Equal(t, n, r.readAll(n), "they are at hand")
	require.NoError(t, r.store.FlushBuffer(t.Context()))
	bundles, others = count()
	require.Equal(t, []int{1, 0}, []int{bundles, others})
	require.NoError(t, r.store.FlushBuffer(t.Context()), "nothing is left")
	r.reopen()
	require.Equal(t, n, r.readAll(n))
	require.Equal(t, []int{1, 1}, []int{r.Lists, r.Ranges}, "the list and the bundle")

	// Bundles of another process are found after ListAgain.
	other := &rig{Requests: r.Requests, t: t, cfg: r.cfg}
	other.reopen()
	other.keep(n)
	require.NoError(t, other.store.FlushBuffer(t.Context()))
	r.store.ListAgain()
	require.Equal(t, n+1, r.readAll(n+1))
}

// failing is a bucket that rejects objects while it is ill.
type failing struct {
	objstore.Bucket
	ill bool
}

func (f *failing) Put(ctx context.Context, key string, data []byte, opts ...objstore.WriteOption) error {
	if f.ill {
		return errors.New("no")
	}
	return f.Bucket.Put(ctx, key, data, opts...)
}

// TestFreshPacksAreTriedAgain checks that skip indexes that the bucket rejects are kept for the next attempt.
func TestFreshPacksAreTriedAgain(t *testing.T) {
	r := newFreshRig(t)
	ill := &failing{Bucket: r.Requests.Bucket, ill: true}
	r.Requests.Bucket = ill
	r.keep(1)
	require.Error(t, r.store.FlushBuffer(t.Context()))
	r.keep(2)
	ill.ill = false
	require.NoError(t, r.store.FlushBuffer(t.Context()))
	r.reopen()
	require.Equal(t, 2, r.readAll(3))
}

// TestFullBufferIsOneBundle checks that the skip index which fills the buffer gets no bundle of its own.
func TestFullBufferIsOneBundle(t *testing.T) {
	r := newFreshRig(t)
	for i := range 9 {
		require.NoError(t, r.store.addToBuffer(t.Context(), freshRef(i), make([]byte, maxBuffered/8)))
	}
	batch := []model.ChunkRef{freshRef(0)}
	bundles, err := r.store.bundlesOf(t.Context(), r.store.ownerOf(batch[0]), batch)
	require.NoError(t, err)
	require.Len(t, bundles.list, 1)
}

// TestFreshSkipIndexesAreBounded has many workers add more than there is room for, whether the bucket accepts it or not.
func TestFreshSkipIndexesAreBounded(t *testing.T) {
	const workers, each, size = 8, 6, 1 << 20
	for _, ill := range []bool{false, true} {
		r := newFreshRig(t)
		r.Requests.Bucket = &failing{Bucket: r.Requests.Bucket, ill: ill}
		data := make([]byte, size)
		var all sync.WaitGroup
		for w := range workers {
			all.Go(func() {
				for i := range each {
					err := r.store.addToBuffer(t.Context(), freshRef(w*each+i), data)
					assert.True(t, err == nil || ill)
					r.store.buffer.mu.Lock()
					assert.LessOrEqual(t, r.store.buffer.bytes, maxBuffered+workers*size)
					r.store.buffer.mu.Unlock()
				}
			})
		}
		all.Wait()
		err := r.store.FlushBuffer(t.Context())
		require.Equal(t, ill, err != nil)
		require.LessOrEqual(t, r.store.buffer.bytes, maxRetained)
		require.Equal(t, ill, r.store.buffer.bytes > 0)
		require.Equal(t, ill, testutil.ToFloat64(r.store.metrics.dropped) > 0)
	}
}
