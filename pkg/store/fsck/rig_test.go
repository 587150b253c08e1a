package fsck

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/compactor"
	"logstore/pkg/deletes"
	"logstore/pkg/format/chunk"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
	"logstore/pkg/shipper"
	"logstore/pkg/store"
)

var firstDay = time.Date(2026, 1, 10, 12, 0, 0, 0, time.UTC)

// watched is a bucket that calls before ahead of each read. An error of before fails the read.
type watched struct {
	objstore.Bucket
	name   string
	before func(method, key string) error
}

func (w *watched) Name() string { return w.name }

func (w *watched) Get(ctx context.Context, key string) ([]byte, error) {
	if err := w.before("get", key); err != nil {
		return nil, err
	}
	return w.Bucket.Get(ctx, key)
}

func (w *watched) GetRange(ctx context.Context, key string, offset, length int64) ([]byte, error) {
	if err := w.before("get", key); err != nil {
		return nil, err
	}
	return w.Bucket.GetRange(ctx, key, offset, length)
}

func (w *watched) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, opts ...objstore.ListOption,
) error {
	if err := w.before("list", prefix); err != nil {
		return err
	}
	return w.Bucket.List(ctx, prefix, fn, opts...)
}

// rig is a bucket in memory. Only the requests of its Bucket are watched.
type rig struct {
	*Bucket
	t       *testing.T
	objects *watched
}

func newRig(t *testing.T) *rig {
	objects := &watched{objstoretest.NewMemory(), t.TempDir(), func(string, string) error { return nil }}
	return &rig{t: t, objects: objects, Bucket: &Bucket{
		Periods:    schema.Periods{schema.DefaultPeriod},
		Index:      []objstore.Bucket{objects},
		Chunks:     map[string]store.ObjectStore{schema.DefaultPeriod.ObjectStore: {Bucket: objects}},
		Superseded: compactor.Superseded,
		Dir:        t.TempDir(),
	}}
}

// flush stores a chunk with one line, and an index file for it.
func (r *rig) flush(at time.Time, line string) schema.ChunkName {
	stream, b := labels.FromStrings("app", "api"), chunk.NewBuilder(chunk.Version4)
	require.NoError(r.t, b.Append(at.UnixNano(), []byte(line), nil))
	c := b.Chunk()
	c.Tenant, c.Labels, c.Fingerprint = "acme", stream, schema.Fingerprint(stream)
	object, ref, err := chunk.Marshal(c, chunk.Options{Encoding: compress.Snappy})
	require.NoError(r.t, err)
	name := r.NameOf(ref)
	require.NoError(r.t, r.objects.Put(r.t.Context(), name.Key(), object))
	require.NoError(r.t, r.WithIndex(r.t.Context(), "ingester", func(ix Index) error {
		return ix.Put(r.t.Context(), []schema.IndexEntry{{Ref: ref, Labels: stream}})
	}))
	return name
}

// compactor returns a function that runs a pass. The first pass deletes the lines with "ann" and supersedes index
// files, and the second one removes these files.
func (r *rig) compactor() (pass func()) {
	t, objects := r.t, r.objects.Bucket
	index, logger := func(int) objstore.Bucket { return objects }, slog.New(slog.DiscardHandler)
	sc := shipper.DefaultConfig
	sc.ActiveIndexDirectory, sc.CacheLocation, sc.TSDB.CacheLocation = t.TempDir(), t.TempDir(), t.TempDir()
	sc.TSDBActiveDirectory = sc.ActiveIndexDirectory
	ship, err := shipper.New(sc, shipper.Deps{Periods: r.Periods, Bucket: index, Logger: logger})
	require.NoError(t, err)
	stores := map[string]store.ObjectStore{schema.DefaultPeriod.ObjectStore: {Bucket: objects}}
	chunks, err := store.New(store.Deps{Periods: r.Periods, Stores: stores, Index: ship})
	require.NoError(t, err)
	overrides, err := limits.New(limits.DefaultLimits())
	require.NoError(t, err)
	dc := deletes.DefaultConfig
	dc.Directory, dc.CancelPeriod = t.TempDir(), 0
	requests, err := deletes.New(dc, deletes.Deps{Bucket: objects, Limits: overrides})
	require.NoError(t, err)
	_, err = requests.Add(t.Context(), "acme", deletes.Params{
		Query: `{app="api"} |= "ann"`,
		Start: firstDay.UnixNano(),
		End:   firstDay.Add(time.Hour).UnixNano(),
	})
	require.NoError(t, err)
	cfg := compactor.DefaultConfig
	cfg.Directory, cfg.RetentionEnabled, cfg.MergeAfter = t.TempDir(), true, 0
	cfg.Grace, cfg.Staleness, cfg.DeleteDelay = 0, 0, time.Hour
	c, err := compactor.New(cfg, compactor.Deps{
		Periods: r.Periods,
		Bucket:  index,
		Chunks:  chunks,
		Limits:  overrides,
		Deletes: requests,
		Logger:  logger,
	})
	require.NoError(t, err)
	return func() { require.NoError(t, c.RunOnce(t.Context())) }
}

func (r *rig) indexed() []schema.ChunkName {
	chunks, err := r.Indexed(r.t.Context(), AllDays, nil)
	require.NoError(r.t, err)
	return chunks
}

func names(chunks []schema.ChunkName, name schema.ChunkName) bool {
	return slices.ContainsFunc(chunks, func(c schema.ChunkName) bool { return c.ChunkRef == name.ChunkRef })
}
