package skipstore

import (
	"context"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/skipindex"
	"logstore/pkg/model"
	"logstore/pkg/objstore"
)

// smallChunk returns the object of a chunk of one line.
func smallChunk(t *testing.T) (object []byte, ref model.ChunkRef) {
	t.Helper()
	lbls := labels.FromStrings("app", "a")
	b := chunk.NewBuilder(chunk.Version3)
	require.NoError(t, b.Append(Midnight, []byte("a line"), nil))
	c := b.Chunk()
	c.Labels, c.Tenant, c.Fingerprint = lbls, "acme", schema.Fingerprint(lbls)
	object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy})
	require.NoError(t, err)
	return object, ref
}

// awayBucket fails all reads.
type awayBucket struct{ objstore.Bucket }

func (awayBucket) Get(context.Context, string) ([]byte, error) { return nil, objstore.ErrGaveUp }
func (awayBucket) GetRange(context.Context, string, int64, int64) ([]byte, error) {
	return nil, objstore.ErrGaveUp
}
func (awayBucket) List(context.Context, string, func(objstore.ObjectInfo) error, ...objstore.ListOption) error {
	return objstore.ErrGaveUp
}

// TestBucketAway checks that an unavailable bucket only gets a request now and then, and that the skip index is found later.
func TestBucketAway(t *testing.T) {
	object, ref := smallChunk(t)
	r := newRig(t, Config{Enabled: true, MaxShare: 1, CacheBytes: 1 << 20})
	require.NoError(t, r.store.PutDescribed(t.Context(), ref, object, nil))
	require.NoError(t, r.store.FlushBuffer(t.Context()))
	r.open()
	now := time.Unix(0, Midnight)
	r.store.SetNow(func() time.Time { return now })
	here := r.Requests.Bucket
	r.Requests.Bucket = awayBucket{here}
	for range 5 {
		o, err := r.store.Read(t.Context(), nil, ref, skipindex.Whole, nil)
		require.NoError(t, err)
		require.Nil(t, o)
	}
	require.Equal(t, 1, r.Lists+r.Whole+r.Ranges)
	r.Requests.Bucket = here
	now = now.Add(failedFor + time.Second)
	o, err := r.store.Read(t.Context(), nil, ref, skipindex.Whole, nil)
	require.NoError(t, err)
	require.NotNil(t, o)
}
